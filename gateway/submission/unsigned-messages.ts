/** Turns a judged file into the messages that its bank signs. */

import { randomInt } from "node:crypto";
import type { Work } from "../../lib/async/slices.ts";
import { andThen } from "../../lib/async/slices.ts";
import { formerInForce, referencePauseMs } from "../../protocol/ledger/state/institutions/second-reference.ts";
import { dateAt } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { InstitutionKey } from "../chain/institution-keys.ts";
import type { UnsignedMessage } from "../chain/signed-message-builder.ts";
import { buildFileRefusal, buildMessages } from "../chain/signed-message-builder.ts";
import { parseDateTime } from "../iso20022/field-validation.ts";
import type { JudgedFile, Sender, SubmissionAttempt } from "./attempt.ts";

/** How long a message without any payment may wait for its block, ms. */
const REFUSAL_LIFETIME_MS = 60_000;

/** Each round shortens the expiry by up to this, ms. Validators do not order the same bytes twice. */
const MAX_JITTER_MS = 16;

export const NOT_ATOMIC: JudgedFile = {
  kind: "refused",
  findings: [
    {
      code: "AM18",
      element: "GrpHdr/NbOfTxs",
      message: "settling all payments or none is only possible if the file fits into one message",
    },
  ],
};

/** Returns the expiry of a refusal, ms since the Unix epoch. */
export const refusalExpiryOf = ({ options, directory }: Sender): number =>
  Math.max(options.now(), options.recent.time) + Math.min(REFUSAL_LIFETIME_MS, directory.maxLifetime);

/** Returns the latest expiry of a file's messages, ms since the Unix epoch. */
export function expiryOf(attempt: SubmissionAttempt, file: JudgedFile): number {
  const { options, directory, transfer } = attempt;
  if (file.kind === "refused" || file.payments.length === 0) return refusalExpiryOf(attempt);
  const deadline = transfer.group.expiry === undefined ? undefined : parseDateTime(transfer.group.expiry);
  const end = options.now() + Math.min(options.messageLifetimeMs, directory.maxLifetime);
  // A copy under the next second reference must not race this message.
  const former = formerInForce(directory.institutions.get(attempt.institution) ?? {}, attempt.judgedAt);
  const change = former ? former.until + referencePauseMs : end;
  return Math.min(end, deadline ?? end, change);
}

type Terms = { readonly expiry: number; readonly fencingToken?: number | undefined };

export function buildUnsignedMessages(
  attempt: SubmissionAttempt,
  file: JudgedFile,
  { salts }: InstitutionKey,
  { expiry, fencingToken }: Terms,
): Work<readonly UnsignedMessage[]> {
  const { options, client: bank, directory, institution, transfer, lastDate, screened, span, round } = attempt;
  const today = dateAt(Math.max(options.now(), options.recent.time));
  const earlierByMs = round === 0 ? 0 : 1 + randomInt(MAX_JITTER_MS * round);
  const { atomic } = attempt.file;
  // biome-ignore format: the header, then what goes into private items.
  const terms = { institution, directory, zone: bank.zone, atomic, expiry, earlierByMs, today, fencingToken,
    bank, salts, screened, enteredBy: attempt.file.entry?.by, entererSince: attempt.file.entry?.since,
    traceparent: span?.traceparent };
  if (file.kind === "checked") return buildMessages(transfer, file, terms);
  return andThen(buildFileRefusal(transfer, file.findings, lastDate, terms), (message) => [message]);
}
