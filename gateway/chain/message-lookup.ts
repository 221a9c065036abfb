/** Quorum reads of messages that another gateway of the institution submitted, to replay their outcome. */

import { oncePerValidator, quorumRead } from "../../client/quorum-read.ts";
import type { Validator } from "../../client/validator-pool.ts";
import { bytesEqual, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { readRecord } from "../../protocol/codec/payment-message.ts";
import {
  type MessageOutcome,
  GetMessageResponse_State as State,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import { leavesIdFree } from "./message-outcome.ts";
import type { Directory } from "./participant-directory.ts";
import { fetchMessage } from "./private-payload-fetcher.ts";
import { paymentsDigest, type UnsignedMessage } from "./signed-message-builder.ts";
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

export const payloadSources = ({ validators, archives = [] }: Pick<LookupScope, "validators" | "archives">) => [
  ...validators,
  ...archives,
];

/**
 * True if the archive has this message's payments under its id. Ids and references may be used again after the
 * duplicate window, so the settlement date must be the same too.
 */
export async function isArchived(scope: LookupScope, { key, paid, records }: UnsignedMessage): Promise<boolean> {
  const archive = archiveScope(scope);
  const prior = archive && (await findPriorSubmission(archive, { key, paid }));
  return prior?.kind === "settled" && prior.valueDate === readRecord(records, 0).valueDate;
}

/** State of a message id on the chain. */
type PriorSubmission =
  /** The same payments. */
  | { readonly kind: "settled"; readonly height: number; readonly outcome: MessageOutcome; readonly valueDate: number }
  | { readonly kind: "other" }
  /** Something settled under the id, and validators no longer serve it. */
  | { readonly kind: "forgotten" }
  /** The message has not settled yet, or too few validators agree on it. */
  | { readonly kind: "unknown" };

/**
 * Looks up a message that validators refuse as a duplicate id. `acceptedHash`: the message's hash, if a validator
 * accepted it as new.
 */
export async function findPriorSubmission(
  scope: LookupScope,
  { key, paid }: Pick<UnsignedMessage, "key" | "paid">,
  acceptedHash?: Uint8Array,
): Promise<PriorSubmission> {
  const agreed = await readSettledMessage(scope, key);
  if (agreed === undefined || !("outcome" in agreed)) return { kind: agreed ? "forgotten" : "unknown" };
  const { height, outcome } = agreed;
  // A fully rejected message leaves its id free for another, which may still settle.
  if (acceptedHash && leavesIdFree(outcome) && !bytesEqual(outcome.message, acceptedHash)) return { kind: "unknown" };
  const opened = await fetchMessage(payloadSources(scope), outcome, height, scope.timeoutMs);
  if (opened === undefined) return { kind: leavesIdFree(outcome) ? "unknown" : "forgotten" };
  const isSame = paymentsDigest(opened.message.records, opened.items) === paid;
  const { valueDate } = readRecord(opened.message.records, 0);
  return isSame ? { kind: "settled", height: Number(height), outcome, valueDate } : { kind: "other" };
}

/** Reads a settled message that validators know. If its block is gone, only the archive has its outcome. */
export async function readSettledMessage(scope: LookupScope, key: Uint8Array) {
  const known = (await readMessageOutcome(scope, key)) ?? (await readPrunedMessage(scope, key));
  const archive = known && !("outcome" in known) ? archiveScope(scope) : undefined;
  const archived = archive && (await readMessageOutcome(archive, key));
  return archived?.height === known?.height ? archived : known;
}

/** Quorum read of a message whose block is gone: `rejected` of its records moved no money there, and may be pending. */
function readPrunedMessage(
  { validators, directory, institution, timeoutMs }: LookupScope,
  messageKey: Uint8Array,
): Promise<{ readonly height: bigint; readonly rejected: number } | undefined> {
  const query = async ({ getMessage }: Validator["client"]) => {
    const { state, height, outcome, rejected } = await getMessage({ institution, messageKey }, { timeoutMs });
    return state === State.SETTLED && outcome === undefined ? { height, rejected } : undefined;
  };
  return quorumRead(validators, directory, query, ({ height, rejected }) => `${height}/${rejected}`);
}

/** Outcome of a message, and the height of its block. */
export interface SettledOutcome {
  readonly height: bigint;
  readonly outcome: MessageOutcome;
}

/** Quorum read of a message's outcome; undefined until it has settled. */
export async function readMessageOutcome(
  { validators, directory, institution, timeoutMs }: LookupScope,
  messageKey: Uint8Array,
): Promise<SettledOutcome | undefined> {
  const query = async ({ getMessage }: Validator["client"]): Promise<SettledOutcome | undefined> => {
    const { state, height, outcome } = await getMessage({ institution, messageKey }, { timeoutMs });
    return state === State.SETTLED && outcome !== undefined ? { height, outcome } : undefined;
  };
  const identityOf = ({ height, outcome: { message, reasons, settled, rejected } }: SettledOutcome) =>
    [height, toHex(message), toHex(reasons), settled, rejected].join("/");
  return quorumRead(validators, directory, query, identityOf);
}

/** Quorum read of whether validators have the message, in a block or not; undefined without a quorum. */
export async function isMessageKnown(
  { validators, directory, institution, timeoutMs }: LookupScope,
  messageKey: Uint8Array,
): Promise<boolean | undefined> {
  const ask = oncePerValidator(({ getMessage }) => getMessage({ institution, messageKey }, { timeoutMs }));
  const agreeThat = (isHeld: boolean): Promise<true | undefined> => {
    const query = async (client: Validator["client"]) =>
      ((await ask(client)).state !== State.UNKNOWN) === isHeld || undefined;
    return quorumRead(validators, directory, query, String);
  };
  if (await agreeThat(true)) return true;
  return (await agreeThat(false)) ? false : undefined;
}
