/** Signs one message, in its delegate's next bundle or with the bank's own key, and hands it to the courier. */

import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import type { UnsignedMessage } from "../chain/signed-message-builder.ts";
import { signMessage, toEntry } from "../chain/signed-message-builder.ts";
import type { SubmitResult } from "../chain/validator-client.ts";
import type { Payment } from "../iso20022/file-validation.ts";
import { MAX_TRACED_PAYMENTS } from "../iso20022/private-fields.ts";
import { SentMessage } from "../outcomes/sent-messages.ts";
import type { Task } from "../runtime/tasks.ts";
import { wait } from "../runtime/tasks.ts";
import type { Sender, Tries } from "./attempt.ts";
import { signingKeysOf, validatorsFor } from "./attempt.ts";
import type { AwaitedId, ParcelEnd } from "./courier.ts";
import { NO_KEY } from "./submission-results.ts";

/** Size of a message with its private payload, in bytes, above which it counts as large: thousands of payments. */
const LARGE_MESSAGE_BYTES = 1024 * 1024;

/** A message that validators have. */
export interface Posted {
  readonly kind: "posted";
  readonly awaited: AwaitedId;
  readonly ended: Promise<ParcelEnd>;
  readonly isBundled: boolean;
}

export type DispatchResult = Posted | Exclude<SubmitResult, { kind: "accepted" }>;

/** True if a single payment goes into a bundle. No payment: a refusal. */
export function isBundled(
  { options, client, directory, institution, signsItself }: Sender & Tries,
  payment?: Payment,
): boolean {
  if (!options.bundles.maySign(directory, institution, payment)) return false;
  // The ledger takes no request to a funder from a delegate.
  if (payment?.type === "liquidity-transfer") {
    const owners = [payment.debtorAccount, payment.creditorAccount].map(
      (at) => directory.accounts.get(at)?.institution,
    );
    if (owners[0] !== owners[1]) return false;
  }
  // Validators accept a bundle for the sake of its other banks, so only its own message tells this one of a full share.
  return !(signsItself || options.bundles.atShare.has(client.bic)) || !client.keys.usable();
}

/** A request's time counts from its first submission, or from the discovery of an earlier one. */
export function startDeadline(tries: Sender & Tries): void {
  tries.endsAt ||= performance.now() + tries.options.submitTimeoutMs;
}

/** Returns the time that is left to a request, ms. */
const timeLeft = ({ endsAt }: Tries): number => Math.max(MIN_TIMEOUT_MS, endsAt - performance.now());

/** What a last round gets even if less is left, ms. */
const MIN_TIMEOUT_MS = 500;

function awaitedOf(
  { institution }: Sender,
  { idHash, count, expiry, records, items }: UnsignedMessage,
  hash: Uint8Array,
): AwaitedId {
  const header = { institution, messageIdHash: idHash, expiry, count };
  const sent = new SentMessage({ message: { header, records }, items });
  return { institution, idHash, name: toHex(hash), sent, executed: undefined };
}

/** Submits a message of one record as an entry of the next bundle or, if that fails, by itself. */
export function* dispatchInBundle(sender: Sender & Tries, message: UnsignedMessage): Task<DispatchResult> {
  const { options, client, institution, turn, round, span } = sender;
  startDeadline(sender);
  const entry = toEntry(message);
  const awaited = awaitedOf(sender, message, entry.hash);
  const validators = validatorsFor(options.scopeOf(institution), client);
  const traces = span && [span.context];
  const pending = { zone: message.fields.zone, entry, awaited, validators, traces, first: turn + round, round };
  sender.slot?.releaseSlot();
  const result = (yield* wait(options.bundles.join(pending)))[0]!;
  if (result === "unbundled") return yield* wait(dispatchAlone(sender, message));
  return result.kind === "dispatched" ? { kind: "posted", awaited, ended: result.ended, isBundled: true } : result;
}

/** Submits a message under the bank's own signature. `part`: its number in its file, from 0. */
export async function dispatchAlone(
  sender: Sender & Tries,
  message: UnsignedMessage,
  part = 0,
): Promise<DispatchResult> {
  const { options, client, institution, turn, round, span } = sender;
  const { courier, bundles, metrics, withLargeMessageLock } = options;
  // The bank's key also signs its decisions, so only as many files may wait for it as there are slots.
  if (sender.slot?.takeFile(0) === false) return { kind: "busy", retryAfterMs: 1_000 };
  const [key] = signingKeysOf(sender);
  const signed = key && (await signMessage(message, key.signer));
  if (signed === undefined) return NO_KEY;
  const awaited = awaitedOf(sender, message, signed.hash);
  const send = () =>
    courier.send({
      ...signed,
      id: awaited,
      awaited: [awaited],
      round,
      validators: validatorsFor(options.scopeOf(institution), client),
      traces: span && part < MAX_TRACED_PAYMENTS ? [span.context] : undefined,
      first: turn + round + part,
      timeoutMs: round === 0 || part > 0 ? options.submitTimeoutMs : timeLeft(sender),
    });
  startDeadline(sender);
  const isLarge = signed.message.length + signed.privatePayload.length > LARGE_MESSAGE_BYTES;
  const result = await (isLarge ? withLargeMessageLock(institution, send) : send());
  if (result.kind === "unavailable" && result.isBankLimited) bundles.atShare.add(client.bic);
  if (result.kind !== "dispatched") return result;
  bundles.atShare.delete(client.bic);
  metrics.gateway_signed_messages_total.inc({ bic: client.bic, signer: "institution" });
  return { kind: "posted", awaited, ended: result.ended, isBundled: false };
}
