/** The outcome of executing a block, as kept on disk for settlement streams. */

import {
  bytesEqual,
  createReader,
  createWriter,
  isZero,
  type Reader,
  toHex,
  type Writer,
} from "../codec/binary-reader-writer.ts";
import { type Decoded, decoded, refused } from "../codec/decode-result.ts";
import { type Digest, type Height, height as toHeight } from "../consensus/types.ts";
import { entryOutcomeLength, isUndecided } from "./payments/bundle-execution.ts";
import type { MessageOutcome } from "./payments/message-outcome.ts";
import {
  type ChainReceipts,
  chainReceiptsLength,
  readChainReceipts,
  type WantedResolutions,
  writeChainReceipts,
} from "./trees/chain-receipts.ts";

/** Results of one executed block. */
export interface BlockOutcome extends ChainReceipts {
  readonly height: Height;
  readonly root: Digest;
  /** 32 bytes. */
  readonly receiptsRoot: Uint8Array;
  readonly messages: readonly MessageOutcome[];
  /** True for each granted governance transaction of the block, in order. */
  readonly granted: readonly boolean[];
}

/** Returns the hashes, hexadecimal, of the messages whose outcome in this block stands. Clients ask only for these. */
export const decidedMessages = ({ messages }: Pick<BlockOutcome, "messages">): readonly string[] =>
  messages.filter((message) => !isUndecided(message)).map(({ messageHash }) => toHex(messageHash));

/**
 * Returns a function that has to be called with the hash of each message that the block ordered, in order. It returns
 * the message's outcome; undefined if the message was executed earlier, in this block or one before.
 */
export function createOutcomeMatcher(messages: readonly MessageOutcome[]) {
  let at = 0;
  return (hash: Uint8Array): MessageOutcome | undefined => {
    const next = messages[at];
    if (!next || !bytesEqual(next.messageHash, hash)) return undefined;
    at += 1;
    return next;
  };
}

const magic = 0x314f5356;

const hasCodes = 1;
const hasEntries = 2;
const hasAsked = 4;

/** Encodes an outcome. Codes are written only if one of them is not 0, so settled payments take no space. */
export function encodeOutcome(outcome: BlockOutcome): Uint8Array {
  const { messages, granted } = outcome;
  const out = createWriter(
    messages.reduce((sum, message) => sum + messageLength(message), 82 + granted.length + chainReceiptsLength(outcome)),
  );
  out.u32(magic);
  out.u64(outcome.height);
  out.digest(outcome.root);
  out.bytes(outcome.receiptsRoot);
  out.u16(granted.length);
  for (const each of granted) out.u8(each ? 1 : 0);
  out.u32(messages.length);
  for (const message of messages) writeMessage(out, message);
  writeChainReceipts(out, outcome);
  return out.finish();
}

const messageLength = ({ codes, entries, creditors, asked }: MessageOutcome): number =>
  81 +
  (isZero(codes) ? 0 : codes.length) +
  (entries?.length ?? 0) +
  4 * creditors.length +
  (asked ? 4 + 4 * asked.length : 0);

function writeMessage(out: Writer, message: MessageOutcome): void {
  out.u32(message.institution);
  out.bytes(message.messageIdHash);
  out.bytes(message.messageHash);
  out.u32(message.payments);
  out.u32(message.settled);
  const plain = isZero(message.codes);
  out.u8((plain ? 0 : hasCodes) | (message.entries ? hasEntries : 0) | (message.asked ? hasAsked : 0));
  if (!plain) out.bytes(message.codes);
  if (message.entries) out.bytes(message.entries);
  for (const institutions of message.asked ? [message.creditors, message.asked] : [message.creditors]) {
    out.u32(institutions.length);
    for (const institution of institutions) out.u32(institution);
  }
}

export function decodeOutcome(bytes: Uint8Array, wanted: WantedResolutions = "all"): Decoded<BlockOutcome> {
  const input = createReader(bytes);
  if (input.u32() !== magic) return refused("outcome: magic");
  const height = toHeight(input.u64());
  const root = input.digest();
  const receiptsRoot = input.bytes(32);
  const transactions = input.u16();
  const granted: boolean[] = [];
  for (let i = 0; i < transactions && !input.failed; i++) granted.push(input.u8() === 1);
  const count = input.u32();
  const messages: MessageOutcome[] = [];
  for (let i = 0; i < count && !input.failed; i++) messages.push(readMessage(input));
  const made = readChainReceipts(input, wanted);
  if (!made || input.remaining > 0) return refused("outcome: invalid layout");
  return decoded({ height, root, receiptsRoot, messages, granted, ...made });
}

function readMessage(input: Reader): MessageOutcome {
  const institution = input.u32();
  const messageIdHash = input.bytes(32);
  const messageHash = input.bytes(32);
  const payments = input.u32();
  const settled = input.u32();
  const has = input.u8();
  const plain = (has & hasCodes) === 0;
  // If the bytes cannot hold this many codes, the read below fails before anything of that size is allocated.
  const codes = plain ? new Uint8Array(input.failed || payments > maxPayments ? 0 : payments) : input.bytes(payments);
  const entries = has & hasEntries ? input.bytes(entryOutcomeLength * payments) : undefined;
  const creditors = readInstitutions(input);
  const optional = { ...(entries && { entries }), ...(has & hasAsked && { asked: readInstitutions(input) }) };
  return { institution, messageIdHash, messageHash, payments, settled, codes, creditors, ...optional };
}

function readInstitutions(input: Reader): number[] {
  const institutions: number[] = [];
  for (let left = input.u32(); left > 0 && !input.failed; left--) institutions.push(input.u32());
  return institutions;
}

const maxPayments = 8_000;
