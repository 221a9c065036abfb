/** Builds signed messages as request bodies, and bundle entries. */

import { randomFillSync, randomInt } from "node:crypto";
import { create, toBinary } from "@bufbuild/protobuf";
import { keyFileSigner } from "../../lib/keys/hybrid.ts";
import { viewOf, writeU64 } from "../../protocol/codec/binary-reader-writer.ts";
import { buildBundle, entryOffset } from "../../protocol/codec/payment-bundle.ts";
import {
  buildMessage,
  creditTransfer,
  entryLength,
  recordLength,
  recordOffset,
} from "../../protocol/codec/payment-message.ts";
import { digest } from "../../protocol/consensus/types.ts";
import { dateAt } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { SubmitRequestSchema } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { Workload } from "./generator-ipc-messages.ts";

/** A message that is ready to be sent to any validator, also repeatedly. */
export interface PreparedMessage {
  /** Counts this process's messages. The message contains it, so that its settlement is recognized. */
  readonly number: number;
  readonly payments: number;
  /**
   * The encoded request: a `SubmitRequest` for validators, the bare message for peers, or a payment's bundle entry.
   */
  readonly body: Uint8Array;
  /** Whether it is sent in a bundle, as by a gateway. */
  readonly inBundle?: boolean;
}

const toSubmitRequest = (message: Uint8Array): Uint8Array =>
  toBinary(SubmitRequestSchema, create(SubmitRequestSchema, { message }));

/** Follows the number in each message id of this process. The rest of an id is random. */
const processMarker = randomInt(1, 2 ** 32);

function writeNumber(view: DataView, at: number, number: number): void {
  view.setUint32(at, number);
  view.setUint32(at + 4, processMarker);
}

/** Returns the number of the message whose id begins here; −1 if another process made it. */
export const readNumber = (view: DataView, at: number): number =>
  view.getUint32(at + 4) === processMarker ? view.getUint32(at) : -1;

/**
 * Returns a function that makes messages, by each sender in turn; every record is a different payment between random
 * accounts.
 */
export function createMessageMaker(target: Workload, encode = toSubmitRequest): (payments: number) => PreparedMessage {
  const senders = target.institutions.map(({ index, seed }) => {
    const own = target.accounts.filter(({ institution }) => institution === index);
    return {
      index,
      signer: keyFileSigner(seed),
      debtors: own.map((account) => ({
        ...account,
        creditors: target.accounts.filter(({ institution, code }) => institution !== index && code === account.code),
      })),
    };
  });
  type Sender = (typeof senders)[number];
  const { expiry } = target;
  const chainId = digest(target.chainId);
  const draw = createXorshift(0x9e3779b9);
  const random = createRandomBytes();
  const today = dateAt(Date.now());
  let made = 0;

  /** Turns random bytes into a record. Those of the UETR and the second reference stay. */
  function writePayment(view: DataView, start: number, { debtors }: Sender): void {
    const debtor = debtors[draw() % debtors.length];
    const creditor = debtor?.creditors[draw() % debtor.creditors.length];
    if (debtor === undefined || creditor === undefined) throw new Error("a sender without accounts");
    view.setUint32(start + recordOffset.debtor, debtor.index, true);
    view.setUint32(start + recordOffset.creditor, creditor.index, true);
    writeU64(view, start + recordOffset.amount, 1);
    view.setUint16(start + recordOffset.currency, debtor.code, true);
    view.setUint16(start + recordOffset.flags, 0, true);
    view.setUint32(start + recordOffset.valueDate, today, true);
    for (let at = recordOffset.commitment; at < recordOffset.reference; at += 4) view.setUint32(start + at, 0);
  }

  function createEntry(sender: Sender, number: number): PreparedMessage {
    const { bytes: body, view, start } = random(entryLength);
    writePayment(view, start, sender);
    // With the reserved bytes after it.
    writeU64(view, start + entryOffset.institution, sender.index);
    writeU64(view, start + entryOffset.expiry, expiry);
    writeNumber(view, start + entryOffset.messageIdHash, number);
    return { number, payments: 1, body, inBundle: true };
  }

  function createMessage(sender: Sender, number: number, payments: number): PreparedMessage {
    const records = random(payments * recordLength).bytes;
    const view = viewOf(records);
    for (let at = 0; at < records.length; at += recordLength) writePayment(view, at, sender);
    const messageIdHash = random(32).bytes;
    writeNumber(viewOf(messageIdHash), 0, number);
    const fields = { kind: creditTransfer, zone: 0, atomic: false, chainId, expiry, privateRoot: new Uint8Array(32) };
    const message = buildMessage({ ...fields, institution: sender.index, messageIdHash }, records, sender.signer.sign);
    return { number, payments, body: encode(message) };
  }

  return (payments) => {
    const sender = senders[made++ % senders.length];
    if (sender === undefined) throw new Error("the chain has no institution");
    return payments === 1 && target.delegate !== undefined
      ? createEntry(sender, made)
      : createMessage(sender, made, payments);
  };
}

/** Returns a pooled source of random bytes: a system call or a new view costs more than building an entry. */
function createRandomBytes() {
  let pool = new Uint8Array(0);
  let view = viewOf(pool);
  let used = 0;
  return (length: number) => {
    if (used + length > pool.length) {
      pool = randomFillSync(new Uint8Array(Math.max(length, 65_536)));
      view = viewOf(pool);
      used = 0;
    }
    const start = used;
    used += length;
    return { bytes: pool.subarray(start, used), view, start };
  };
}

/** Returns a function that makes and signs a bundle's request body at the time of sending. */
export function createBundleMaker(target: Workload, encode = toSubmitRequest): (entries: Uint8Array) => Uint8Array {
  const { publicKey, sign } = keyFileSigner(target.delegate ?? "00".repeat(32));
  const fields = { chainId: digest(target.chainId), zone: 0, delegate: publicKey, privateRoot: new Uint8Array(32) };
  return (entries) => encode(buildBundle({ ...fields, signedAt: Date.now() }, entries, sign));
}

/** xorshift32: the choice of accounts has to be spread and the same in every run, not unpredictable. */
function createXorshift(seed: number): () => number {
  let state = seed;
  return () => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return state >>> 0;
  };
}
