/** Finds out what the chain did with a message of this gateway's files, also in blocks that this gateway never got. */
import { pause } from "../../lib/async/sleep.ts";
import { toHex } from "../../protocol/codec/bytes.ts";
import {
  type SettledBlock,
  GetMessageResponse_State as State,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import type { Validator } from "../chain/client.ts";
import type { Directory } from "../chain/directory.ts";
import { type Settled, settledBefore } from "../chain/message-lookup.ts";
import { paidBy } from "../chain/messages.ts";
import { fetchMessage } from "../chain/private-payloads.ts";
import { askAlike } from "../chain/quorum-read.ts";
import type { SettlingOptions } from "../delivery/dispatcher.ts";
import { uuidToBytes } from "../iso20022/uetr.ts";
import { inTurns } from "../runtime/scheduler.ts";
import type { FileState, Part } from "../store/file-states.ts";
import type { Intake } from "../store/store.ts";
import { partOfFile } from "./rebuild.ts";

/** Pending messages that validators are asked about at once. */
const LOOKED_UP_AT_ONCE = 16;
/** Pause before validators are asked again, ms. */
const LOOK_UP_PAUSE = 250;
/** The log tells after this many rounds that no block is taken. */
const LOGGED_ROUND = 20;
/** Receipt code of payments that were rejected in a block that validators no longer keep. */
const FORGOTTEN = 255;

interface FateOptions {
  readonly validators: readonly Validator[];
  readonly directory: () => Directory | undefined;
  readonly intake: Intake;
  /** Milliseconds. */
  readonly submitTimeout: number;
}

type Fate =
  /** This message, or the same payments in other words, has an outcome, which the intake now has, too. */
  | "same"
  /** Other payments settled under the message's id. */
  | "others"
  /** Nothing settled under the message's id. */
  | "unsettled"
  /** Something settled under the message's id in a later block: the intake waits for that. */
  | "later"
  /** Too few validators tell. */
  | "unknown";

interface Outlived {
  /** Hashes of messages that may have settled so long ago that validators have forgotten it. */
  readonly untold: ReadonlySet<string>;
  /** Hashes of single payments that their senders gave up. */
  readonly givenUp: ReadonlySet<string>;
}

/**
 * Adopts the outcomes of messages that outlived their expiry and did settle: through another gateway, or in blocks
 * that this one never got. Silence is no outcome, so validators are asked until they have told of every message.
 * `isAfterGap`: this gateway lacks the blocks before this one, and messages may have settled there.
 */
export async function lookUpOutlived(
  options: FateOptions & Pick<SettlingOptions, "log" | "signal" | "files">,
  block: SettledBlock,
  isAfterGap: boolean,
): Promise<Outlived> {
  const { intake, log, signal } = options;
  const outlived = () => intake.outlived(Number(block.time), Number(block.height));
  const givenUp = new Set(isAfterGap ? [] : outlived().flatMap((part) => (isGivenUp(part, options) ? part.hash : [])));
  const told = new Set([...givenUp, ...block.messages.map(({ message }) => toHex(message))]);
  const untold = () => outlived().filter(({ hash }) => !told.has(hash));
  const forgotten = new Set<string>();
  let round = 0;
  for (let parts = untold(); parts.length > 0 && !signal.aborted; parts = untold()) {
    if (++round === LOGGED_ROUND)
      log.warn({ messages: parts.length }, "validators do not tell whether expired messages settled: all wait");
    for (let at = 0; at < parts.length; at += LOOKED_UP_AT_ONCE)
      await Promise.all(
        parts.slice(at, at + LOOKED_UP_AT_ONCE).map(async (part) => {
          const fate = await lookUp(options, part, block);
          if (fate !== "unknown") told.add(part.hash);
          if (fate === "unsettled" && isAfterGap && isForgotten(options, part, block)) forgotten.add(part.hash);
        }),
      );
    if (parts.some(({ hash }) => !told.has(hash))) await pause(LOOK_UP_PAUSE, signal);
  }
  if (forgotten.size > 0)
    log.error(
      { messages: forgotten.size },
      "nobody knows any more whether expired messages settled: see the audit trail",
    );
  return { untold: forgotten, givenUp };
}

/**
 * True for a single payment that nobody was told is accepted, and that is not on its way now. While a swarm is full or
 * stands still thousands of them expire, and outcomes of all banks would wait while validators are asked about each. So
 * these are asked only when somebody wants to know (`judged`), and nothing is said of the payment until then.
 */
const isGivenUp = ({ file, institution, messageId }: Part, { files }: Pick<SettlingOptions, "files">): boolean =>
  !file.answered && file.parts.length === 1 && !files().isBeingSent(institution, messageId);

/** True when validators may have forgotten the message: they remember it for the chain's expiry window, by their time. */
function isForgotten({ directory }: FateOptions, { file }: Part, { time }: SettledBlock): boolean {
  return Math.max(Date.now(), Number(time)) - file.received > 0.9 * (directory()?.expiryWindow ?? 0);
}

/** Looks up what became of a message up to this block, and adopts its outcome. */
export async function lookUp(
  options: FateOptions,
  part: Part,
  block: Pick<SettledBlock, "height" | "time">,
): Promise<Fate> {
  const { intake } = options;
  const directory = options.directory();
  const found = directory && (await settledUpTo(options, directory, part, block.height));
  if (directory === undefined || found === undefined) return "unknown";
  if (found === "unsettled") return found;
  if (found.height > block.height) {
    intake.postpone(part, Number(found.height));
    return "later";
  }
  const time = Number(block.time);
  const reasons = await reasonsIn(options, directory, part, found, time);
  if (typeof reasons === "string") return reasons;
  // A block that this gateway never got counts as the newest one that it has.
  const height = Math.min(Number(found.height), intake.taken);
  await intake.catchUp(height, time, [part.institution, part.key, reasons]);
  return "same";
}

/**
 * Makes sure of a single payment that expired before its sender was told that it is accepted. No validator was asked
 * then, and another gateway may have made it. Returns its file as it is known now; undefined if validators do not tell.
 */
export async function judged(options: FateOptions, file: FileState, now: number): Promise<FileState | undefined> {
  const { answered, parts, institution, messageId } = file;
  if (answered || parts.length > 1 || parts[0]?.kind !== "expired") return file;
  const { intake } = options;
  const [message] = (await intake.record(file))?.messages ?? [];
  if (message === undefined) return undefined;
  const newest = { height: BigInt(intake.taken), time: BigInt(now) };
  const fate = await lookUp(options, { file, institution, messageId, part: 0, ...message }, newest);
  return fate === "unknown" || fate === "later" ? undefined : intake.find(institution, messageId);
}

/** What settled under a message's id; without an outcome when validators no longer keep the block. */
type Found = Pick<Settled, "height"> & Partial<Settled>;

/**
 * Returns what settled up to the block at `last`; undefined unless more than the faulty power says the same. A greater
 * height is that of a later block that has it: a copy of the file that another gateway sends may expire later.
 */
function settledUpTo(
  { validators, submitTimeout: timeoutMs }: FateOptions,
  directory: Directory,
  { institution, key }: Part,
  last: bigint,
): Promise<Found | "unsettled" | undefined> {
  const messageKey = Buffer.from(key, "hex");
  const ask = async ({ getAccounts, getMessage }: Validator["client"]): Promise<Found | "unsettled" | undefined> => {
    // The order matters: a validator that has executed the last block knows all that settled up to there.
    const { height: executed } = await getAccounts({ institution }, { timeoutMs });
    const { state, height, outcome } = await getMessage({ institution, messageKey }, { timeoutMs });
    if (state === State.SETTLED) return outcome && height <= last ? { height, outcome } : { height };
    return executed < last || (state === State.ORDERED && height <= last) ? undefined : "unsettled";
  };
  return askAlike(validators, directory, ask, (found) => {
    if (found === "unsettled") return found;
    const { message = [], reasons = [] } = found.outcome ?? {};
    return [found.height, ...[message, reasons].map((bytes) => Buffer.from(bytes).toString("hex"))].join("/");
  });
}

/** Returns one reason byte for each payment of the message; empty when all settled. */
async function reasonsIn(
  options: FateOptions,
  directory: Directory,
  part: Part,
  { height, outcome }: Found,
  time: number,
): Promise<Uint8Array | Exclude<Fate, "same">> {
  if (outcome === undefined) return reasonsOfEach(options, directory, part, time);
  if (toHex(outcome.message) === part.hash) return outcome.reasons;
  const opened = await fetchMessage(options.validators, outcome, height, options.submitTimeout);
  if (opened === undefined) return outcome.settled === 0 ? "unsettled" : reasonsOfEach(options, directory, part, time);
  const { header, records } = opened.message;
  const { paid, expiry } = (await options.intake.record(part.file))?.messages[part.part] ?? {};
  const isSame = paid !== undefined && paidBy(records, opened.items).startsWith(paid);
  // The id stays free as long as no payment has settled under it, so a message of another gateway that was rejected
  // decides nothing. One with the same expiry is this one, signed by the bank's own key instead of its delegate's.
  if (outcome.settled === 0 && (!isSame || header.expiry !== expiry)) return "unsettled";
  return paid === undefined || isSame ? outcome.reasons : "others";
}

/** Looks up each payment by itself: validators remember that it settled for longer than they may keep its block. */
async function reasonsOfEach(
  { validators, intake, submitTimeout }: FateOptions,
  directory: Directory,
  { institution, file, part }: Part,
  time: number,
): Promise<Uint8Array | "unsettled" | "unknown"> {
  const record = await intake.record(file);
  if (record === undefined) return "unknown";
  const reasons: number[] = [];
  for (const { uetr = "" } of (await inTurns(partOfFile(record, part))).payments) {
    const id = uuidToBytes(uetr);
    const isSettled = await settledBefore(validators, directory, institution, id, time, submitTimeout);
    if (isSettled === undefined) return "unknown";
    reasons.push(isSettled ? 0 : FORGOTTEN);
  }
  return reasons.includes(0) ? Uint8Array.from(reasons) : "unsettled";
}
