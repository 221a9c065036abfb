/** Fetches settled messages with their private payloads from validators' vaults, and checks them. */
import { Code, ConnectError } from "@connectrpc/connect";
import { failOver, markUnresponsive } from "../../client/failover.ts";
import type { Validator } from "../../client/validator-pool.ts";
import { toHex, viewOf } from "../../protocol/codec/binary-reader-writer.ts";
import { hashEntry, readEntryFields } from "../../protocol/codec/payment-bundle.ts";
import {
  checkMessage,
  entryLength,
  type MessageHeader,
  messageHash,
  type PaymentMessage,
  readersOf,
  readRecord,
  recordLength,
} from "../../protocol/codec/payment-message.ts";
import {
  decodePrivatePayload,
  matchesMessage,
  type PrivateItem,
  privateLeaf,
} from "../../protocol/codec/private-payload.ts";
import { sha256 } from "../../protocol/crypto/hash.ts";
import type { GetPrivateResponse, MessageOutcome } from "../../protocol/proto/validator/v1/validator_pb.js";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import type { Directory } from "./participant-directory.ts";

/** A settled message with its private payload, checked against the hash that validators agreed on. */
export interface MessageWithPayload {
  readonly message: {
    readonly header: Pick<MessageHeader, "institution" | "messageIdHash" | "expiry" | "count">;
    readonly records: Uint8Array;
  };
  /** Undefined when the message commits to no private payload. For a recipient, other items than its own are unverified. */
  readonly items: readonly PrivateItem[] | undefined;
}

/** After this time the remaining seats of other sites are asked at once. */
const REMOTE_PATIENCE_MS = 1_000;

export interface FetchResult {
  /** Messages by their name in settlements, hexadecimal. */
  readonly opened: ReadonlyMap<string, MessageWithPayload>;
  /** Seats of which every validator says that it has none of the missing messages. */
  readonly absentAt: ReadonlySet<string>;
  /** Seats that say that they have not reached the block. */
  readonly behindAt: ReadonlySet<string>;
  /** True if fetching stopped at `maxBytes`. */
  readonly isTooLarge: boolean;
}

export interface FetchOptions {
  /** Fetches only the items of payments to this institution's accounts, as the directory has them. */
  readonly recipient?: { readonly institution: number; readonly directory: Directory } | undefined;
  readonly maxBytes?: number | undefined;
}

/** Fetches up to `maxPrivateQueries` messages, each from the first validator that serves it correctly. */
export async function fetchMessages(
  validators: readonly Validator[],
  wanted: readonly { readonly message: Uint8Array; readonly height: number | bigint }[],
  timeoutMs: number,
  { recipient, maxBytes = 0 }: FetchOptions = {},
): Promise<FetchResult> {
  const request = { maxBytes, ...(recipient && { creditor: recipient.institution }) };
  let bytes = 0;
  let isTooLarge = false;
  const opened = new Map<string, MessageWithPayload>();
  const absentAt = new Set<string>();
  const othersAt = new Set<string>();
  const behindAt = new Set<string>();
  const missing = new Map(wanted.map((one) => [toHex(one.message), one]));
  // What the own validators lack is usually of another zone, and each other site costs a round trip between regions.
  const rank = ({ seat, isRemote }: Validator) =>
    Number(isRemote === true && !recipient?.directory.zonesOf.get(seat)?.length);
  await failOver(
    validators.toSorted((a, b) => rank(a) - rank(b)),
    0,
    async (validator) => {
      const { seat, client } = validator;
      let isAbsent = false;
      const start = performance.now();
      try {
        // Messages that do not fit into one answer come with the next.
        for (let requested = Number.POSITIVE_INFINITY; missing.size > 0 && missing.size < requested;) {
          // Another site could otherwise take the whole timeout for each message.
          if (validator.isRemote && performance.now() - start > timeoutMs) break;
          requested = missing.size;
          const messages = Array.from(missing.values(), ({ message }) => message);
          const heights = Array.from(missing.values(), ({ height }) => BigInt(height));
          const answer = await client.getPrivate({ ...request, messages, heights }, { timeoutMs });
          for (const { length } of [...answer.signed, ...answer.contents]) bytes += length;
          if (maxBytes > 0 && bytes > maxBytes) throw new ConnectError("too large", Code.OutOfRange);
          const asked = [...missing.keys()];
          for (const one of await runCooperatively(verifyAnswer(answer, recipient)))
            if (missing.delete(one.name)) opened.set(one.name, one.opened);
          moveSkippedToEnd(missing, asked);
        }
      } catch (error) {
        const { code, metadata } = ConnectError.from(error);
        if (metadata.has("settled-height")) behindAt.add(seat);
        isAbsent = code === Code.NotFound || code === Code.FailedPrecondition;
        isTooLarge ||= maxBytes > 0 && code === Code.OutOfRange;
        if (code === Code.DeadlineExceeded) markUnresponsive(validator);
      }
      (isAbsent ? absentAt : othersAt).add(seat);
      return missing.size === 0 || isTooLarge ? opened : undefined;
    },
    REMOTE_PATIENCE_MS,
  );
  return { opened, absentAt: absentAt.difference(othersAt), behindAt, isTooLarge };
}

/** A validator answers within a time limit. Messages that it has passed over would use that up in each further call. */
function moveSkippedToEnd<Value>(missing: Map<string, Value>, asked: readonly string[]): void {
  const lastServed = asked.findLastIndex((name) => !missing.has(name));
  for (const name of asked.slice(0, lastServed + 1)) {
    const value = missing.get(name);
    if (missing.delete(name)) missing.set(name, value!);
  }
}

/** Fetches one message; undefined when no validator serves it now. */
export async function fetchMessage(
  validators: readonly Validator[],
  outcome: Pick<MessageOutcome, "message">,
  height: bigint,
  timeoutMs: number,
): Promise<MessageWithPayload | undefined> {
  const { opened } = await fetchMessages(validators, [{ message: outcome.message, height }], timeoutMs);
  return opened.get(toHex(outcome.message));
}

interface NamedMessage {
  /** Name of the message in settlements, hexadecimal. */
  readonly name: string;
  readonly opened: MessageWithPayload;
}

function* verifyAnswer({ signed, contents }: GetPrivateResponse, recipient: FetchOptions["recipient"]) {
  const verified: NamedMessage[] = [];
  for (const [at, bytes] of signed.entries()) {
    const one = yield* verifyServedMessage(bytes, contents[at] ?? new Uint8Array(), recipient);
    if (one !== undefined) verified.push(one);
    yield;
  }
  return verified;
}

/** Decodes a served message, computes its name from its bytes, and checks that the private payload belongs to it. */
function* verifyServedMessage(
  signed: Uint8Array,
  content: Uint8Array,
  recipient: FetchOptions["recipient"],
): Generator<void, NamedMessage | undefined> {
  if (signed.length === entryLength) return verifyServedEntry(signed, content);
  const checked = checkMessage(signed);
  if (checked.kind === "refused") return undefined;
  const message = checked.value;
  const name = toHex(messageHash(signed));
  if (message.header.privateRoot.every((byte) => byte === 0)) return { name, opened: { message, items: undefined } };
  yield;
  const items = decodePrivatePayload(content);
  if (items.kind === "refused") return undefined;
  const matches = recipient
    ? matchesPaymentsTo(recipient, message, items.value)
    : matchesMessage(message, items.value, sha256);
  return (yield* matches) ? { name, opened: { message, items: items.value } } : undefined;
}

function* matchesPaymentsTo(
  { institution, directory }: NonNullable<FetchOptions["recipient"]>,
  { header, records }: PaymentMessage,
  items: readonly PrivateItem[],
): Generator<void, boolean> {
  if (items.length !== header.count) return false;
  const view = viewOf(records);
  const isOwn = (account: number) => directory.accounts.get(account)?.institution === institution;
  for (const [at, item] of items.entries()) {
    if (readersOf(view, at * recordLength).some(isOwn) && !isCommitted(item, readRecord(records, at).commitment))
      return false;
    yield;
  }
  return true;
}

const isCommitted = (item: PrivateItem, commitment: Uint8Array): boolean =>
  Buffer.compare(privateLeaf(item, sha256).subarray(0, commitment.length), commitment) === 0;

/** Reads a bundle entry as a message of one payment. */
export function openEntry(entry: Uint8Array): MessageWithPayload["message"] {
  const { institution, messageIdHash, expiry } = readEntryFields(entry);
  return { header: { institution, messageIdHash, expiry, count: 1 }, records: entry.subarray(0, recordLength) };
}

/** Does the same for a bundle entry, whose name also comes from its bytes. */
function verifyServedEntry(entry: Uint8Array, content: Uint8Array): NamedMessage | undefined {
  const message = openEntry(entry);
  const { commitment } = readRecord(message.records, 0);
  const name = toHex(hashEntry(entry));
  if (commitment.every((byte) => byte === 0)) return { name, opened: { message, items: undefined } };
  const items = decodePrivatePayload(content);
  const [item, ...others] = items.kind === "ok" ? items.value : [];
  if (item === undefined || others.length > 0) return undefined;
  return isCommitted(item, commitment) ? { name, opened: { message, items: [item] } } : undefined;
}
