/** Quorum reads of messages that another gateway of the institution submitted, to replay their outcome. */

import { identityOfReply, oncePerValidator, quorumRead } from "../../client/quorum-read.ts";
import type { Validator } from "../../client/validator-pool.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { readRecord } from "../../protocol/codec/payment-message.ts";
import type { PrivateItem } from "../../protocol/codec/private-payload.ts";
import { isReceived } from "../../protocol/ledger/state/receipt-codes.ts";
import {
  type GetMessageResponse,
  type MessageOutcome,
  GetMessageResponse_State as State,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import { endOfDate } from "../iso20022/field-validation.ts";
import { readPrivateFields } from "../iso20022/private-fields.ts";
import { checkHorizon } from "../iso20022/settlement-times.ts";
import type { StatusReason } from "../iso20022/writers/pacs002-status.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { REFUSED } from "./message-outcome.ts";
import type { Directory } from "./participant-directory.ts";
import { fetchMessage, type MessageWithPayload } from "./private-payload-fetcher.ts";
import { hasClosed } from "./settlement-date.ts";
import { isOfSameFile, type MessageSummary } from "./signed-message-builder.ts";
import type { Archive } from "./validator-client.ts";

/** The validators to query, and the institution whose messages are looked up. */
export interface LookupScope {
  readonly validators: readonly Validator[];
  readonly directory: Directory;
  readonly institution: number;
  readonly timeoutMs: number;
  /** Asked for what validators no longer keep. */
  readonly archives?: readonly Archive[];
}

/** Returns the scope in which the archive alone is a quorum: it has verified what it serves. Undefined without one. */
export function archiveScope(scope: LookupScope): LookupScope | undefined {
  const archive = scope.archives?.find(({ zone }) => zone === undefined);
  if (archive === undefined) return undefined;
  const directory = { ...scope.directory, powers: new Map([[archive.seat, 1]]), faultPower: 0 };
  return { ...scope, validators: [archive], directory, archives: scope.archives?.filter(({ zone }) => zone) ?? [] };
}

/** Quorum read of what `judge` makes of each validator's reply. A validator for which that is undefined abstains. */
export const agreeOn = <Reply, Answer>(
  { validators, directory }: LookupScope,
  ask: (client: Validator["client"]) => Promise<Reply>,
  judge: (reply: Reply) => Answer | undefined,
  identityOf: (answer: Answer) => string = identityOfReply,
) => quorumRead(validators, directory, (client) => ask(client).then(judge), identityOf);

const askForMessage = ({ institution, timeoutMs }: LookupScope, messageIdHash: Uint8Array) =>
  oncePerValidator(({ getMessage }) => getMessage({ institution, messageIdHash }, { timeoutMs }));

export const payloadSources = ({ validators, archives = [] }: Pick<LookupScope, "validators" | "archives">) => [
  ...validators,
  ...archives,
];

/** What the chain has under a message's id. `lastDate`: yyyymmdd, a date until whose close the id is remembered. */
export type PriorSubmission =
  /** A copy with the same payments. `refusals`: the reasons of its refused records, by position. */
  | {
      readonly kind: "settled";
      readonly height: number;
      readonly outcome: MessageOutcome;
      readonly refusals: Readonly<Record<number, StatusReason>>;
      readonly lastDate: number;
    }
  /** A gateway's refusal of all these payments. */
  | ({ readonly kind: "refused" } & StatusReason)
  /** Another file, or this one with another cut or earlier dates. A netted file may be this one. */
  | { readonly kind: "other"; readonly isSameFile: boolean; readonly lastDate: number; readonly isNetted?: true }
  /** Something settled under the id, and validators no longer serve it. */
  | { readonly kind: "forgotten" }
  /** The message has not settled yet, or too few validators agree on it. */
  | { readonly kind: "unknown" };

export const NETTED_FILE = { kind: "other", isSameFile: true, lastDate: 0, isNetted: true } as const;

interface Copy extends Pick<MessageSummary, "fingerprint"> {
  /** Of its whole file, yyyymmdd. */
  readonly lastDate: number | undefined;
}

/** Returns the fingerprint in a message's first private item, or "". */
export const fingerprintIn = (first: PrivateItem | undefined) =>
  (first && readPrivateFields(first.content)?.fingerprint) ?? "";

export async function findPriorSubmission(
  scope: LookupScope,
  copy: Copy & Pick<MessageSummary, "idHash">,
): Promise<PriorSubmission> {
  const agreed = await readSettledMessage(scope, copy.idHash);
  if (agreed === undefined || !("outcome" in agreed)) return { kind: agreed ? "forgotten" : "unknown" };
  return compareExecuted(scope, agreed, copy);
}

/** Fetches an executed message, and compares it with a copy. */
export async function compareExecuted(
  scope: Pick<LookupScope, "validators" | "archives" | "timeoutMs">,
  executed: SettledOutcome,
  copy: Copy,
): Promise<Exclude<PriorSubmission, { kind: "unknown" }>> {
  const opened = await fetchMessage(payloadSources(scope), executed.outcome, executed.height, scope.timeoutMs);
  return opened ? runCooperatively(compare(executed, opened, copy)) : { kind: "forgotten" };
}

function* compare({ height, outcome }: SettledOutcome, { message, items }: MessageWithPayload, copy: Copy) {
  const fieldsAt = (at: number) => items?.[at] && readPrivateFields(items[at].content);
  const { reason, standsFor, closed } = fieldsAt(0) ?? {};
  if (closed) return NETTED_FILE;
  const executed = fingerprintIn(items?.[0]);
  const isSameFile = isOfSameFile(executed, copy.fingerprint);
  const refusals: Record<number, StatusReason> = {};
  let lastDate = 0;
  for (let at = 0; at < message.header.count; at++) {
    lastDate = Math.max(lastDate, readRecord(message.records, at).valueDate);
    const refusal = outcome.reasons[at] === REFUSED && fieldsAt(at)?.reason;
    if (refusal) refusals[at] = refusal;
    yield;
  }
  // A copy with a later date would still be valid when the id is forgotten, so it must not inherit a rejection.
  const isKept = readRecord(message.records, 0).keep && !checkHorizon(copy.lastDate, message.header.expiry);
  const outlivesId = (copy.lastDate ?? 0) > lastDate && !isKept;
  if (outlivesId && !outcome.reasons.every(isReceived)) return { kind: "other", isSameFile, lastDate } as const;
  if (isSameFile && reason && standsFor !== undefined) return { kind: "refused", ...reason } as const;
  if (executed !== copy.fingerprint) return { kind: "other", isSameFile, lastDate } as const;
  return { kind: "settled", height: Number(height), outcome, refusals, lastDate } as const;
}

/** Reads a settled message that validators know. If its block is gone, only the archive has its outcome. */
export async function readSettledMessage(scope: LookupScope, idHash: Uint8Array) {
  const known = (await readMessageOutcome(scope, idHash)) ?? (await readPrunedMessage(scope, idHash));
  const archive = known && !("outcome" in known) ? archiveScope(scope) : undefined;
  const archived = archive && (await readMessageOutcome(archive, idHash));
  return archived?.height === known?.height ? archived : known;
}

/** Quorum read of a message whose block is gone: `rejected` of its records moved no money there, and may be pending. */
const readPrunedMessage = (scope: LookupScope, idHash: Uint8Array) =>
  agreeOn(scope, askForMessage(scope, idHash), ({ state, height, outcome, rejected }) =>
    state === State.SETTLED && outcome === undefined ? { height, rejected } : undefined,
  );

/**
 * Quorum read of whether the ledger may forget a used id while gateways still accept this date, yyyymmdd. A file that is
 * rejected for that id could then be sent again, and be paid. `time`: the chain's, ms. Undefined without a quorum.
 */
export async function mayOutliveId(scope: LookupScope, idHash: Uint8Array, lastDate: number | undefined, time: number) {
  if (lastDate === undefined || endOfDate(lastDate) < time) return false;
  return agreeOn(scope, askForMessage(scope, idHash), ({ state, keptFor }) =>
    state === State.SETTLED ? hasClosed(scope.directory, keptFor, endOfDate(lastDate)) : undefined,
  );
}

/** Outcome of a message, and the height of its block. */
export interface SettledOutcome {
  readonly height: bigint;
  readonly outcome: MessageOutcome;
}

/** What settled under a message's id; without an outcome when validators no longer keep the block. */
export type FoundSettlement = Pick<SettledOutcome, "height"> & Partial<SettledOutcome>;

export const identityOfSettlement = ({ height, outcome }: FoundSettlement): string =>
  [height, outcome && [toHex(outcome.message), toHex(outcome.reasons), outcome.settled, outcome.rejected]].join("/");

/** Quorum read of a message's outcome; undefined until it has settled. */
export function readMessageOutcome(scope: LookupScope, idHash: Uint8Array): Promise<SettledOutcome | undefined> {
  const judge = ({ state, height, outcome }: GetMessageResponse) =>
    state === State.SETTLED && outcome !== undefined ? { height, outcome } : undefined;
  return agreeOn(scope, askForMessage(scope, idHash), judge, identityOfSettlement);
}

/** Quorum read of whether validators have the message, in a block or not; undefined without a quorum. */
export async function isMessageKnown(scope: LookupScope, idHash: Uint8Array): Promise<boolean | undefined> {
  const ask = askForMessage(scope, idHash);
  const isHeld = await agreeOn(scope, ask, ({ state }) => (state === State.UNKNOWN ? undefined : true));
  return isHeld ?? agreeOn(scope, ask, ({ state }) => (state === State.UNKNOWN ? false : undefined));
}
