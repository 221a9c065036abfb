/** Generates arbitrary values of every structure that the codecs know, for properties and fuzzing. */

import * as fc from "fast-check";
import type {
  BatchReference,
  Block,
  Body,
  Certificate,
  CoverageChange,
  Digest,
  GovernanceTransaction,
  Header,
  Proposal,
  RegionVote,
  Statement,
  Vote,
} from "../../consensus/types.ts";
import { digest, epoch, height, seatIndex, view, zeroDigest } from "../../consensus/types.ts";
import { type Batch, buildBatch, maxBatchPrivateBytes } from "../batch.ts";
import { concat } from "../binary-reader-writer.ts";
import { sealBlock } from "../block.ts";
import type { Gossip } from "../gossip.ts";
import { buildBundle, writeEntry } from "../payment-bundle.ts";
import {
  buildMessage,
  checkMessage,
  creditTransfer,
  type PaymentMessage,
  type PaymentRecord,
} from "../payment-message.ts";
import type { PrivateItem } from "../private-payload.ts";
import { accountMask, currencyMask, priorities, recordTypes } from "../record-types.ts";
import { packRecords } from "./builders.ts";
import { unwrap } from "./unwrap.ts";

export const bytesOf = (length: number): fc.Arbitrary<Uint8Array> =>
  fc.uint8Array({ minLength: length, maxLength: length });
export const someDigest: fc.Arbitrary<Digest> = bytesOf(32).map((bytes) => digest(Buffer.from(bytes).toString("hex")));
const u64 = fc.oneof(fc.nat(1_000), fc.maxSafeNat());
const u32 = fc.nat(0xffff_ffff);
const name = fc.oneof(
  fc.constant(""),
  fc.constantFrom("EU", "eu-west", "São Paulo", "東京"),
  fc.string({ maxLength: 12 }),
);

const voteKind = fc.constantFrom("notarize", "nullify", "finalize");
const ballot = fc
  .record({ kind: voteKind, epoch: u64.map(epoch), view: u64.map(view), block: someDigest })
  .map((value) => (value.kind === "nullify" ? { ...value, block: zeroDigest } : value));

const regionBallot = fc.record({
  kind: fc.constantFrom("suspect", "sight"),
  epoch: u64.map(epoch),
  modeSeq: u64,
  regions: someDigest,
});

const quorum = fc
  .tuple(fc.uniqueArray(fc.nat(200), { minLength: 1, maxLength: 20 }), bytesOf(96))
  .map(([seats, signature]) => ({ signers: seats.sort((a, b) => a - b).map(seatIndex), signature }));

export const certificates: fc.Arbitrary<Certificate> = fc.tuple(ballot, quorum).map(([of, by]) => ({ ...of, ...by }));

const signed = fc.record({ signer: u32.map(seatIndex), signature: bytesOf(96) });
const votes: fc.Arbitrary<Vote> = fc.tuple(ballot, signed).map(([of, by]) => ({ ...of, ...by }));
const regionVotes: fc.Arbitrary<RegionVote> = fc.tuple(regionBallot, signed).map(([of, by]) => ({ ...of, ...by }));

export const headers: fc.Arbitrary<Header> = fc.record({
  chainId: someDigest,
  epoch: u64.map(epoch),
  view: u64.map(view),
  height: u64.map(height),
  parentView: u64.map(view),
  parent: someDigest,
  time: u64,
  proposer: u64.map(seatIndex),
  closing: fc.boolean(),
  rootHeight: u64.map(height),
  root: someDigest,
  bodyHash: someDigest,
  reveal: fc.option(bytesOf(96), { nil: undefined }),
  protocol: fc.option(fc.integer({ min: 1 }), { nil: undefined }),
  silent: fc.option(fc.subarray([0, 7, 8, 100, 255].map(seatIndex), { minLength: 1 }), { nil: undefined }),
  turnDelay: fc.option(fc.integer({ min: 1 }), { nil: undefined }),
  trail: fc.option(fc.record({ trail: u64, size: u64, root: someDigest }), { nil: undefined }),
});

const peerSignatures = (count: number) => fc.uint8Array({ minLength: 64 * count, maxLength: 64 * count });
const zoneName = name.filter((zone) => zone !== "");
const zoneCertificates = fc
  .uniqueArray(fc.nat(40).map(seatIndex), { minLength: 1, maxLength: 3 })
  .chain((seats) =>
    peerSignatures(seats.length).map((signature) => ({ signers: seats.toSorted((a, b) => a - b), signature })),
  );
const batchFields = { digest: someDigest, payments: u32, bytes: u32 };
const references: fc.Arbitrary<BatchReference> = fc.oneof(
  fc.record({ ...batchFields, zone: name }),
  fc.record({ ...batchFields, zone: zoneName, certificate: zoneCertificates }),
);
const governance: fc.Arbitrary<GovernanceTransaction> = fc.record({
  bytes: fc.uint8Array({ maxLength: 80 }),
  closesEpoch: fc.boolean(),
});
const changes: fc.Arbitrary<CoverageChange> = fc.record({
  kind: fc.constantFrom("degrade-region", "restore-region"),
  regions: fc.array(name, { maxLength: 3 }),
  certificate: fc.tuple(regionBallot, quorum).map(([of, by]) => ({ ...of, ...by })),
});

export const bodies: fc.Arbitrary<Body> = fc.record({
  batches: fc.array(references, { maxLength: 6 }),
  governance: fc.array(governance, { maxLength: 3 }),
  coverage: fc.array(changes, { maxLength: 2 }),
});

export const blocks: fc.Arbitrary<Block> = fc
  .tuple(headers, bodies)
  .map(([header, body]) => sealBlock(header, body, header.reveal));

const proposals: fc.Arbitrary<Proposal> = fc.record({
  block: blocks,
  signature: bytesOf(64),
  finalization: fc.option(certificates, { nil: undefined }),
});

const records: fc.Arbitrary<PaymentRecord> = fc.record({
  uetr: bytesOf(16),
  debtor: fc.nat(accountMask),
  creditor: fc.nat(accountMask),
  amount: fc.maxSafeNat(),
  currency: fc.nat(currencyMask),
  priority: fc.constantFrom(...priorities.slice(1)),
  type: fc.constantFrom(...recordTypes.slice(1)),
  valueDate: u32,
  commitment: bytesOf(24),
  reference: bytesOf(15).map((rest) => Uint8Array.of(...rest, 1)),
});

function messagesOf(zone: fc.Arbitrary<number>): fc.Arbitrary<PaymentMessage> {
  const fields = fc.record({
    kind: fc.constant(creditTransfer),
    institution: u32,
    zone,
    atomic: fc.boolean(),
    messageIdHash: bytesOf(32),
    chainId: someDigest,
    expiry: u64,
    privateRoot: bytesOf(32),
  });
  return fc
    .tuple(fields, fc.array(records, { minLength: 1, maxLength: 5 }), bytesOf(64))
    .map(([header, payments, signature]) =>
      unwrap(checkMessage(buildMessage(header, packRecords(payments), () => signature))),
    );
}

const entries = fc
  .record({ record: records, messageIdHash: bytesOf(32), institution: u32, expiry: u64 })
  .map((entry) => writeEntry(entry));

function bundlesOf(zone: fc.Arbitrary<number>): fc.Arbitrary<PaymentMessage> {
  const fields = fc.record({
    chainId: someDigest,
    zone,
    delegate: bytesOf(32),
    signedAt: u64,
    privateRoot: bytesOf(32),
  });
  return fc
    .tuple(fields, fc.array(entries, { minLength: 1, maxLength: 5 }), bytesOf(64))
    .map(([header, each, signature]) => unwrap(checkMessage(buildBundle(header, concat(...each), () => signature))));
}

const anyOf = (zone: fc.Arbitrary<number>) => fc.oneof(messagesOf(zone), bundlesOf(zone));

export const messages: fc.Arbitrary<PaymentMessage> = anyOf(fc.nat(0xffff));

export const batches: fc.Arbitrary<Batch> = fc
  .nat(0xffff)
  .chain((zone) =>
    fc.tuple(fc.array(anyOf(fc.constant(zone)), { minLength: 1, maxLength: 4 }), fc.nat(maxBatchPrivateBytes)),
  )
  .map(([parts, privateBytes]) => buildBatch(parts[0]?.header.zone ?? 0, parts, undefined, privateBytes));

export const privatePayloads: fc.Arbitrary<readonly PrivateItem[]> = fc.array(
  fc.record({ salt: bytesOf(16), content: fc.uint8Array({ maxLength: 40 }) }),
  { minLength: 1, maxLength: 5 },
);

const announcements = fc.record({
  digest: someDigest,
  payments: fc.nat(8_000),
  bytes: fc.nat(512 * 1024),
  zone: name,
  holders: fc.array(u32.map(seatIndex), { maxLength: 8 }),
});

export const gossip: fc.Arbitrary<Gossip> = fc.oneof(
  proposals.map((proposal) => ({ kind: "proposal", proposal }) as const),
  votes.map((vote) => ({ kind: "vote", vote }) as const),
  regionVotes.map((vote) => ({ kind: "region-vote", vote }) as const),
  certificates.map((certificate) => ({ kind: "certificate", certificate }) as const),
  fc.record({
    kind: fc.constant("attestations" as const),
    attestations: fc.array(fc.record({ digest: someDigest, zone: zoneName, signature: peerSignatures(1) }), {
      maxLength: 3,
    }),
    overdue: fc.boolean(),
  }),
  fc.record({
    kind: fc.constant("certified" as const),
    epoch: u32.map(epoch),
    digest: someDigest,
    certificate: zoneCertificates,
  }),
  announcements.map((batch) => ({ kind: "batch", batch }) as const),
  fc.uint8Array({ maxLength: 60 }).map((transaction) => ({ kind: "governance", transaction }) as const),
  votes.map((vote) => ({ kind: "relayed", statement: vote }) as const),
  votes.map((vote) => {
    const statement: Statement = { ...vote, kind: "proposal", signature: vote.signature.subarray(0, 64) };
    return { kind: "relayed", statement } as const;
  }),
);
