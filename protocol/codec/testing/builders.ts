/** Blocks and payment messages with defaults for the fields that a test does not care about. */
import {
  type Block,
  type Body,
  epoch,
  type Header,
  height,
  seatIndex,
  view,
  zeroDigest,
} from "../../consensus/types.ts";
import { sealBlock } from "../block.ts";
import {
  buildMessage,
  creditTransfer,
  type MessageFields,
  type PaymentRecord,
  recordLength,
  writeRecord,
} from "../payment-message.ts";

/** By default the chain's first block, without content. */
export function blockWith(header: Partial<Header>, body: Partial<Body> = {}, reveal?: Uint8Array): Block {
  const { chainId = zeroDigest } = header;
  const defaults = {
    chainId,
    epoch: epoch(0),
    view: view(1),
    height: height(1),
    parentView: view(0),
    parent: chainId,
    time: 1_000,
    proposer: seatIndex(0),
    closing: false,
    rootHeight: height(0),
    root: chainId,
  };
  return sealBlock({ ...defaults, ...header }, { batches: [], governance: [], coverage: [], ...body }, reveal);
}

/** By default a credit transfer of institution 0, with an invalid signature. */
export function messageWith(
  fields: Partial<MessageFields>,
  records: Uint8Array,
  sign: (bytes: Uint8Array) => Uint8Array = () => new Uint8Array(64),
): Uint8Array {
  const defaults = {
    kind: creditTransfer,
    institution: 0,
    zone: 0,
    atomic: false,
    messageIdHash: new Uint8Array(32),
    chainId: zeroDigest,
    expiry: 1,
    privateRoot: new Uint8Array(32),
  };
  return buildMessage({ ...defaults, ...fields }, records, sign);
}

export function packRecords(records: readonly PaymentRecord[]): Uint8Array {
  const bytes = new Uint8Array(records.length * recordLength);
  for (const [i, record] of records.entries()) writeRecord(bytes, i, record);
  return bytes;
}
