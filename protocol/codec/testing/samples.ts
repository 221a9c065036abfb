/** One fixed value of every structure that is signed or hashed, for the golden vectors. */

import type {
  Ballot,
  Block,
  Body,
  Certificate,
  Digest,
  Header,
  RegionBallot,
  RegionCertificate,
  VoteKind,
} from "../../consensus/types.ts";
import { digest, epoch, height, seatIndex, view, zeroDigest } from "../../consensus/types.ts";
import { type Batch, buildBatch } from "../batch.ts";
import { concat } from "../binary-reader-writer.ts";
import { sealBlock } from "../block.ts";
import { buildBundle, writeEntry } from "../payment-bundle.ts";
import {
  buildMessage,
  checkMessage,
  creditTransfer,
  messageIdHash,
  type PaymentMessage,
  type PaymentRecord,
} from "../payment-message.ts";
import { commitment, type PrivateItem, privateRoot } from "../private-payload.ts";
import { packRecords } from "./builders.ts";
import { unwrap } from "./unwrap.ts";

/** Returns `count` bytes that count up from `start`. */
export function sequentialBytes(start: number, count: number): Uint8Array {
  return Uint8Array.from({ length: count }, (_, i) => (start + i) & 0xff);
}

const sequentialDigest = (start: number): Digest => digest(Buffer.from(sequentialBytes(start, 32)).toString("hex"));

export const sampleChain: Digest = sequentialDigest(0xc0);
export const voteKinds: readonly VoteKind[] = ["notarize", "nullify", "finalize"];
export const regionKinds: readonly RegionBallot["kind"][] = ["suspect", "sight"];

export function sampleBallot(kind: VoteKind): Ballot {
  return { kind, epoch: epoch(3), view: view(70_000), block: kind === "nullify" ? zeroDigest : sequentialDigest(0xb0) };
}

export function sampleCertificate(kind: VoteKind): Certificate {
  return { ...sampleBallot(kind), signers: [0, 2, 3, 9].map(seatIndex), signature: sequentialBytes(0x10, 96) };
}

/** A certificate with a list of the peer keys' signatures. */
export const listedCertificate: Certificate = {
  ...sampleCertificate("notarize"),
  signature: sequentialBytes(0x10, 4 * 64),
};

export function sampleRegionBallot(kind: RegionBallot["kind"]): RegionBallot {
  return { kind, epoch: epoch(3), modeSeq: 70_000, regions: sequentialDigest(0xb0) };
}

export function sampleRegionCertificate(kind: RegionBallot["kind"]): RegionCertificate {
  const { signers, signature } = sampleCertificate("notarize");
  return { ...sampleRegionBallot(kind), signers, signature };
}

export const sampleBody: Body = {
  batches: [
    { digest: sequentialDigest(0x01), payments: 8_000, bytes: 512_240, zone: "" },
    {
      digest: sequentialDigest(0x02),
      payments: 3,
      bytes: 432,
      zone: "EU",
      certificate: { signers: [0, 3].map(seatIndex), signature: new Uint8Array(128).fill(0x5a) },
    },
  ],
  governance: [{ bytes: sequentialBytes(0x30, 10), closesEpoch: true }],
  coverage: [
    { kind: "degrade-region", regions: ["eu-west", "us-east"], certificate: sampleRegionCertificate("suspect") },
  ],
};

const header: Omit<Header, "bodyHash" | "reveal"> = {
  chainId: sampleChain,
  epoch: epoch(3),
  view: view(70_000),
  height: height(2 ** 40 + 1),
  parentView: view(69_998),
  parent: sequentialDigest(0xa0),
  time: 1_767_225_600_123,
  proposer: seatIndex(2),
  closing: true,
  rootHeight: height(2 ** 40 - 7),
  root: sequentialDigest(0xd0),
};

export const sampleBlock: Block = sealBlock(header, sampleBody, sequentialBytes(0x50, 96));
export const emptyBlock: Block = sealBlock(
  { ...header, closing: false },
  { batches: [], governance: [], coverage: [] },
  undefined,
);
/** A block with a trail head. */
export const anchoringBlock: Block = sealBlock(
  { ...header, trail: { trail: 2, size: 70_001, root: sequentialDigest(0xe0) } },
  sampleBody,
  undefined,
);

export const samplePrivate: readonly PrivateItem[] = [1, 2, 3].map((i) => ({
  salt: sequentialBytes(i, 16),
  content: new TextEncoder().encode(`{"remittance":"invoice ${i}"}`),
}));

export const sampleRecords: readonly PaymentRecord[] = samplePrivate.map((item, i) => ({
  uetr: sequentialBytes(0x70 + i, 16),
  debtor: 7,
  creditor: 999_999 + i,
  amount: [1, 123_456_789_012, Number.MAX_SAFE_INTEGER][i] ?? 0,
  currency: 978,
  type: "return",
  priority: "URGT",
  occurrence: 518_400,
  valueDate: 20_260_102,
  commitment: commitment(item),
  ...(i !== 1 && { reference: sequentialBytes(0xa0 + i, 16) }),
}));

function sampleMessage(id: string, records: readonly PaymentRecord[], root: Uint8Array): PaymentMessage {
  const fields = {
    kind: creditTransfer,
    institution: 5,
    zone: 1,
    atomic: true,
    messageIdHash: messageIdHash(id, 2),
    chainId: sampleChain,
    expiry: 1_767_312_000_000,
    privateRoot: root,
  };
  return unwrap(checkMessage(buildMessage(fields, packRecords(records), () => sequentialBytes(0x80, 64))));
}

export const samplePayments: PaymentMessage = sampleMessage("MSG-1", sampleRecords, privateRoot(samplePrivate));
const sampleEntries = sampleRecords.map((record, i) => {
  return writeEntry({
    record,
    messageIdHash: messageIdHash(`ROW-${i}`),
    institution: i,
    expiry: 1_767_312_000_000 + i,
  });
});
const bundleFields = {
  chainId: sampleChain,
  zone: 1,
  delegate: sequentialBytes(0x20, 32),
  signedAt: 1_767_308_400_000,
  privateRoot: privateRoot(samplePrivate),
};
const bundleBytes = buildBundle(bundleFields, concat(...sampleEntries), () => sequentialBytes(0x80, 64));
export const sampleBundle: PaymentMessage = unwrap(checkMessage(bundleBytes));

export const sampleBatch: Batch = buildBatch(
  1,
  [samplePayments, sampleMessage("MSG-2", sampleRecords.slice(0, 1), new Uint8Array(32))],
  undefined,
  700_000,
);
