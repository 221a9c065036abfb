/**
 * Processes one file: duplicate check, validation, record, submission, answer. This order makes retries safe: the
 * hashes of a file's messages are recorded before the first is submitted, and a retry makes the same bytes again.
 */

import { createOneAtATime, type OneAtATime } from "../../lib/async/keyed-mutex.ts";
import { toHex } from "../../protocol/codec/bytes.ts";
import { merkleRoot } from "../../protocol/codec/merkle.ts";
import {
  buildUnsigned,
  creditSheet,
  messageHash,
  parseMessage,
  rowLength,
} from "../../protocol/codec/payment-message.ts";
import { decodePrivatePayload, encodePrivatePayload, privateLeaf } from "../../protocol/codec/private-payload.ts";
import { messageOf, rowName } from "../../protocol/codec/sheet.ts";
import type { Digest } from "../../protocol/consensus/types.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import type { Submission, SubmitOptions, Validator } from "../chain/client.ts";
import type { Directory } from "../chain/directory.ts";
import { takenBefore } from "../chain/message-lookup.ts";
import { paidBy, type SignedMessage, signMessage, type UnsignedMessage, zoneIndex } from "../chain/messages.ts";
import type { InstitutionKey } from "../chain/signing.ts";
import { isReasonCode } from "../iso20022/reasons.ts";
import { inTurns, turnOfOthers } from "../runtime/scheduler.ts";
import { withSpan } from "../runtime/telemetry.ts";
import { keyOf } from "../store/file-states.ts";
import type { SentMessage } from "../store/outbox.ts";
import type { FileRecord, Refusal } from "../store/records.ts";
import type { RowToSend } from "./bundles.ts";
import { dryRun } from "./dry-run.ts";
import { lookUp } from "./reconciliation.ts";
import { answerOf, count, duplicate, type FileAnswer, refuseAtomic } from "./responses.ts";
import type { Followed } from "./resubmission.ts";
import { reportOn } from "./status.ts";
import {
  type Attempt,
  begin,
  type Client,
  type FileOptions,
  isSame,
  keysOf,
  type Prepared,
  prepare,
  type ReceivedFile,
  recordOf,
  type Sender,
  type Told,
  toldBy,
  unsignedOf,
} from "./validate.ts";

/** Takes files of this gateway's institutions. */
export interface Files {
  receive(client: Client, file: ReceivedFile): Promise<FileAnswer>;
  /** Returns what `receive` would answer, and what the ledger would say now. Nothing is signed, sent or stored. */
  dryRun(client: Client, file: ReceivedFile): Promise<FileAnswer>;
  /** True while a file of this institution and message id has no answer yet. */
  isBeingSent(institution: number, messageId: string): boolean;
  /** Goes on with messages that had no outcome when the gateway stopped. `clients`: by BIC. */
  resume(clients: ReadonlyMap<string, Client>): Promise<void>;
  /** Returns true while a payment that a validator accepted has no outcome. */
  hasOpen(): boolean;
}

/** Messages of one file that are submitted at once. */
const PARALLEL = 4;
/** Size of a message with its private payload, in bytes, above which it counts as large: thousands of payments. */
const LARGE = 1024 * 1024;

export function createFiles(options: FileOptions): Files {
  /** Files being accepted now, by institution and MsgId: a retry that overtakes its first attempt shares the answer. */
  const running = new Map<string, Told & { readonly answer: Promise<FileAnswer> }>();
  /** Submits an institution's large messages one at a time, so that others can pay while validators check one. */
  const largeOnes = createOneAtATime();
  let turn = 0;

  const counted = async (given: FileAnswer | Promise<FileAnswer>): Promise<FileAnswer> => {
    const answer = await given;
    await inTurns(count(options.metrics, answer));
    return answer;
  };
  return {
    async receive(client, file) {
      const attempt = begin(options, client, file);
      if (attempt.kind !== "attempt") return counted(attempt);
      const key = keyOf(attempt.institution, attempt.messageId);
      const told = toldBy(attempt);
      const current = running.get(key);
      if (current !== undefined)
        return isSame(current, told) ? current.answer : counted(duplicate(options.now(), attempt.transfer));
      const answer = counted(accept(attempt, turn++, largeOnes));
      running.set(key, { ...told, answer });
      try {
        return await answer;
      } finally {
        running.delete(key);
      }
    },
    async dryRun(client, file) {
      const attempt = begin(options, client, file);
      return attempt.kind === "attempt" ? dryRun(attempt) : attempt;
    },
    isBeingSent: (institution, messageId) => running.has(keyOf(institution, messageId)),
    resume: (clients) => options.followUp.resume((sent) => contentsAgain(options, clients, sent)),
    hasOpen: options.followUp.hasOpen,
  };
}

/** Accepts a file. `turn` spreads the first submissions over the validators. */
async function accept(attempt: Attempt, turn: number, largeOnes: OneAtATime): Promise<FileAnswer> {
  const { options, transfer, file } = attempt;
  const prepared = await prepare(attempt);
  if (prepared.kind !== "prepared") return prepared;
  const { checked, record } = prepared;
  const messages = await sign(attempt, prepared);
  if (!messages) return { kind: "unavailable", reason: "the institution's key cannot be used now" };
  if (file.atomic && (messages.length > 1 || checked.refused.length > 0))
    return refuseAtomic(options.now(), transfer, checked.refused);
  if (record === undefined) {
    await options.intake.add(await inTurns(recordOf(attempt, prepared, messages)));
  } else if (!isLikeRecorded(record, messages)) {
    return {
      kind: "unavailable",
      reason:
        "the file differs from the first attempt, or the participants changed: send the first file again, or use a new message id",
    };
  }
  return withSpan(
    "gateway.file",
    { "payment.count": checked.payments.length, "message.count": messages.length },
    async (_span, traceparent) => {
      const started = performance.now();
      const answer = await submitAll(attempt, messages, traceparent, prepared, turn, largeOnes);
      if (answer.kind === "accepted") options.metrics.acceptance.observe((performance.now() - started) / 1000);
      return answer;
    },
  );
}

/**
 * Signs a file's messages; undefined when the key cannot be used. A repeated file becomes the same messages as at the
 * first attempt, also if the institution has changed its key since. They are others if its residency zone has changed.
 */
async function sign(attempt: Attempt, prepared: Prepared): Promise<readonly SignedMessage[] | undefined> {
  const { record } = prepared;
  let others: readonly SignedMessage[] | undefined;
  for (const [key, inSheet] of waysToSign(attempt, record !== undefined)) {
    const messages = await build(attempt, prepared, key, inSheet);
    if (!messages || record === undefined) return messages;
    if (messages.every(({ hash }, at) => toHex(hash) === record.messages[at]?.hash)) return messages;
    others ??= messages;
  }
  return others;
}

/**
 * Returns whether messages are the recorded ones, or make the same payments and expire with them. The latter may take
 * their place: of those under one id the chain executes one, and the gateway adopts its outcome.
 */
function isLikeRecorded({ messages: recorded }: FileRecord, messages: readonly SignedMessage[]): boolean {
  const isLike = ({ hash, paid, expiry }: SignedMessage, first: FileRecord["messages"][number] | undefined) =>
    first?.hash === toHex(hash) ||
    (first?.paid !== undefined && paid.startsWith(first.paid) && first.expiry === expiry);
  return recorded.length === messages.length && messages.every((one, at) => isLike(one, recorded[at]));
}

/** Prefers a sheet where one is possible. An earlier attempt may have been signed alone, so a retry tries both. */
function* waysToSign(attempt: Attempt, wasTried: boolean): Generator<readonly [key: InstitutionKey, inSheet: boolean]> {
  for (const key of keysOf(attempt)) {
    yield [key, true];
    if (wasTried) yield [key, false];
  }
}

/** Signs the messages of a file; undefined when the key cannot be used. */
async function build(
  attempt: Attempt,
  prepared: Prepared,
  key: InstitutionKey,
  inSheet: boolean,
): Promise<readonly SignedMessage[] | undefined> {
  const { options, institution, directory } = attempt;
  const messages: SignedMessage[] = [];
  for (const unsigned of await inTurns(unsignedOf(attempt, prepared, key))) {
    const row = inSheet ? options.sheets.rowFor(unsigned, institution, directory) : undefined;
    if (row) {
      messages.push({ ...unsigned, row, hash: rowName(row) });
      continue;
    }
    const signed = await signMessage(unsigned, key.signer);
    if (signed.kind === "failed") return undefined;
    messages.push(signed.message);
    // Payments with deadlines of their own are one message each, so there may be many to sign.
    await turnOfOthers();
  }
  return messages;
}

/** The answer that validators would give to a message that has settled. */
const REPEATED = { kind: "refused", code: "DU01", reason: "this message id was used before" } as const;

/** True when a block that this gateway has taken contains a message of this id. */
const isExecuted = (outcome: Submission, taken: number): boolean =>
  outcome.kind === "accepted"
    ? outcome.height > 0 && outcome.height <= taken
    : outcome.kind === "refused" && outcome.code === "DU01";

/** True when one validator takes a message as new, and another says that its id was used: one of them may lie. */
const isDisputed = (outcome: Submission): boolean => outcome.kind === "accepted" && outcome.isDisputed;

/** What identifies a message and its payments on the chain. */
type Sought = Pick<SignedMessage, "key" | "paid" | "hash">;

/**
 * Adopts the outcome of a message that is on the chain already, if its submission's outcome says so. `wasTried`: this
 * gateway submitted it before.
 */
async function learn(
  sender: Sender,
  validators: readonly Validator[],
  message: Sought,
  outcome: Submission,
  wasTried: boolean,
): Promise<"new" | "unknown" | "other" | "settled"> {
  if (isDisputed(outcome)) {
    const learned = await lookBack(sender, validators, message, wasTried, message.hash);
    return learned === "unknown" ? "new" : learned;
  }
  return isExecuted(outcome, sender.options.intake.taken) ? lookBack(sender, validators, message, wasTried) : "new";
}

/** `asNew`: hash of the message if a validator takes it as new. */
async function lookBack(
  { options, institution, directory }: Sender,
  validators: readonly Validator[],
  message: Sought,
  wasTried: boolean,
  asNew?: Uint8Array,
): Promise<"unknown" | "other" | "settled"> {
  const taken = await takenBefore(validators, directory, institution, message, options.submitTimeout, asNew);
  if (taken.kind === "forgotten") {
    const part = wasTried ? await options.intake.part(institution, toHex(message.key)) : undefined;
    // The payments of another file may differ from these, so that one's outcome is not told for them.
    if (part === undefined) return "other";
    const newest = { height: BigInt(options.intake.taken), time: BigInt(options.now()) };
    return (await lookUp(options, part, newest)) === "same" ? "settled" : "unknown";
  }
  if (taken.kind !== "settled") return taken.kind;
  await options.intake.catchUp(taken.height, options.now(), [institution, toHex(message.key), taken.reasons]);
  return "settled";
}

function submitOne(sender: Sender, one: SignedMessage, how: SubmitOptions): Promise<Submission> {
  const { row } = one;
  const { followUp, sheets } = sender.options;
  return row
    ? sheets.submit(rowToSend(sender, { ...one, row }, how))
    : followUp.submit(one, [followed(sender, one)], how);
}

/** Describes a message to its follow-up, which keeps neither the message nor its file in memory. */
function followed({ options, client, directory, institution }: Sender, { key, paid, hash }: Sought): Followed {
  const name = toHex(key);
  const validators = () => validatorsFor(options, client, options.directory() ?? directory);
  return {
    get validators() {
      return validators();
    },
    isPending: () => options.intake.isPending(institution, name),
    async adopt(answer) {
      const sender = { options, client, directory: options.directory() ?? directory, institution };
      // The intake may have closed meanwhile. After the restart, the follow-up goes on.
      const learned = await learn(sender, validators(), { key, paid, hash }, answer, true).catch(() => "unknown");
      return learned === "new" ? answer.kind === "accepted" || answer.kind === "refused" : learned !== "unknown";
    },
  };
}

function rowToSend(sender: Sender, one: UnsignedMessage & Pick<RowToSend, "row">, how: SubmitOptions): RowToSend {
  const { options, directory, client } = sender;
  const { row, message, privatePayload } = one;
  const described = followed(sender, { ...one, hash: rowName(row) });
  const alone = async (): Promise<Submission> => {
    const [own] = keysOf(sender);
    const signed = own && (await signMessage(one, own.signer));
    if (signed?.kind !== "signed") return { kind: "unavailable", reason: "the institution's key cannot be used now" };
    return options.followUp.submit(signed.message, [followed(sender, signed.message)], how);
  };
  return {
    row,
    message,
    privatePayload,
    get validators() {
      return described.validators;
    },
    zone: zoneIndex({ zone: client.zone, directory }),
    how,
    alone,
    isPending: described.isPending,
    adopt: described.adopt,
    resubmitAlone: async () => described.adopt(await alone()),
  };
}

/**
 * Describes what a message contains that was sent before this start; undefined for banks that are no clients any more.
 */
function contentsAgain(
  options: FileOptions,
  clients: ReadonlyMap<string, Client>,
  { message, privatePayload }: SentMessage,
): readonly (Followed | undefined)[] {
  const directory = options.directory();
  const [parsed, items] = [parseMessage(message), decodePrivatePayload(privatePayload)];
  // The gateway may have died while it wrote the file, before the payments' sender had an answer.
  if (parsed.kind === "refused" || items.kind === "refused" || directory === undefined) return [];
  const { header, records } = parsed.value;
  // The message stays in the residency zone that it was made for, whatever zone its institution has now.
  const zone = directory.zones[header.zone - 1];
  const senderFor = (institution: number): Sender | undefined => {
    const client = clients.get(directory.institutions.get(institution)?.bic ?? "");
    return client && { options, client: { ...client, zone }, directory, institution };
  };
  if (header.kind !== creditSheet) {
    const sender = senderFor(header.institution);
    const sought = { key: header.messageKey.slice(), paid: paidBy(records, items.value), hash: messageHash(message) };
    return [sender && followed(sender, sought)];
  }
  return items.value.map((item, i) => {
    const row = records.slice(i * rowLength, (i + 1) * rowLength);
    const { header: own, records: record } = messageOf(row);
    const sender = senderFor(own.institution);
    const common = { zone: header.zone, chainId: toHex(header.chainId) as Digest };
    const unsigned = buildUnsigned({ ...own, ...common, privateRoot: merkleRoot(privateLeaf(item, sha256)) }, record);
    const { messageKey: key, count, expiry } = own;
    const one = {
      key,
      count,
      expiry,
      paid: paidBy(record, [item]),
      message: unsigned,
      privatePayload: encodePrivatePayload([item]),
      row,
    };
    return sender && rowToSend(sender, one, { traceparent: "", timeoutMs: options.submitTimeout, first: 0 });
  });
}

/** Returns the validators that may see the client's payments. */
function validatorsFor({ validators }: FileOptions, { zone }: Client, { zonesOf }: Directory): readonly Validator[] {
  return validators.filter(({ seat }) => zone === undefined || zonesOf.get(seat)?.includes(zone));
}

async function submitAll(
  attempt: Attempt,
  messages: readonly SignedMessage[],
  traceparent: string,
  { isRepeated, record }: Pick<Prepared, "isRepeated" | "record">,
  turn: number,
  largeOnes: OneAtATime,
): Promise<FileAnswer> {
  const { options, institution, messageId, client, directory } = attempt;
  const validators = validatorsFor(options, client, directory);
  if (validators.length === 0)
    return { kind: "unavailable", reason: `no validator of residency zone ${client.zone} is known` };
  const wasTried = record !== undefined;
  const outcomes: Submission[] = new Array(messages.length);
  const parts = (await options.intake.find(institution, messageId))?.parts;
  let next = 0;
  const worker = async (): Promise<void> => {
    for (let at = next++; at < messages.length; at = next++) {
      // The message has an outcome from an earlier attempt, or another gateway submitted it first.
      if ((parts?.[at]?.kind ?? "pending") !== "pending") continue;
      const one = messages[at]!;
      const how = { traceparent, timeoutMs: options.submitTimeout, first: turn + at };
      const isKnown = isRepeated || options.intake.isStranger(institution, toHex(one.key));
      const send = () => submitOne(attempt, one, how);
      const isLarge = one.message.length + one.privatePayload.length > LARGE;
      const outcome = isKnown ? REPEATED : await (isLarge ? largeOnes(institution, send) : send());
      options.metrics.submissions.inc({ outcome: outcome.kind });
      outcomes[at] = outcome;
      // Submitting the rest would only add to the overload.
      if (outcome.kind === "busy" || outcome.kind === "unavailable") next = messages.length;
    }
  };
  await Promise.all(Array.from({ length: Math.min(PARALLEL, messages.length) }, worker));

  let retryAfterMs: number | undefined;
  const refusals: Refusal[] = [];
  for (const [part, outcome] of outcomes.entries()) {
    if (outcome === undefined) continue;
    if (outcome.kind === "unavailable") return { kind: "unavailable", reason: outcome.reason };
    if (outcome.kind === "busy") retryAfterMs = Math.max(retryAfterMs ?? 0, outcome.retryAfterMs);
    const learned = await learn(attempt, validators, messages[part]!, outcome, wasTried);
    if (learned === "unknown")
      return {
        kind: "unavailable",
        reason: "another gateway has submitted this message id, and its outcome is not known yet",
      };
    if (learned === "settled") continue;
    const told = learned === "other" && isDisputed(outcome) ? REPEATED : outcome;
    if (told.kind === "refused")
      refusals.push({ part, code: isReasonCode(told.code) ? told.code : "NARR", message: told.reason });
  }
  if (retryAfterMs !== undefined) return { kind: "busy", retryAfterMs };
  await options.intake.answer(institution, messageId, refusals);
  const state = await options.intake.find(institution, messageId);
  const recorded = state && (await options.intake.record(state));
  if (state === undefined || recorded === undefined) throw new Error("a file just recorded is not in the intake");
  return answerOf(messageId, await inTurns(reportOn(recorded, state, "accepted")));
}
