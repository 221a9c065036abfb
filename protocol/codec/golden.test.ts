/**
 * The golden vectors of docs/reference/formats.md, on which other implementations and existing disks depend. `npx vitest run
 * protocol/codec/golden.test.ts -u` rewrites them; review the difference.
 */

import { createHash } from "node:crypto";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { checkBatch } from "./batch.ts";
import { decodeBlock, encodeBlock } from "./block.ts";
import { ballotBytes, decodeCertificate, encodeCertificate, revealBytes, signedBytes } from "./certificate.ts";
import { buildMerkleTree, mixedRoot, treeRoot } from "./merkle.ts";
import { hashEntry, readEntry, writeEntry } from "./payment-bundle.ts";
import { checkMessage, messageHash, messageSignedBytes, readRecord } from "./payment-message.ts";
import { decodePrivatePayload, encodePrivatePayload, privateLeaf, privateRoot } from "./private-payload.ts";
import {
  anchoringBlock,
  emptyBlock,
  listedCertificate,
  regionKinds,
  sampleBallot,
  sampleBatch,
  sampleBlock,
  sampleBundle,
  sampleCertificate,
  sampleChain,
  samplePayments,
  samplePrivate,
  sampleRegionBallot,
  sequentialBytes,
  voteKinds,
} from "./testing/samples.ts";
import { unwrap } from "./testing/unwrap.ts";

const folder = join(import.meta.dirname, "golden");
const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString("hex");
const sha256 = (...parts: readonly Uint8Array[]) =>
  new Uint8Array(createHash("sha256").update(Buffer.concat(parts)).digest());

/** Returns readable JSON with bytes in hexadecimal. */
function readable(value: unknown): string {
  const text = JSON.stringify(value, (_, field) => (field instanceof Uint8Array ? hex(field) : field), 2);
  // The formatter expects lists of numbers on one line.
  return `${text.replace(/\[\s+((?:\d+,?\s+)+)\]/g, (_, numbers: string) => `[${numbers.trim().split(/,\s+/).join(", ")}]`)}\n`;
}

const entryAt = (i: number) => sampleBundle.records.subarray(128 * i, 128 * i + 128);

const vectors: Readonly<Record<string, unknown>> = {
  "block.json": [sampleBlock, emptyBlock, anchoringBlock].map((block) => ({ value: block, ...encodeBlock(block) })),
  "certificate.json": [...voteKinds.map(sampleCertificate), listedCertificate].map((value) => ({
    value,
    bytes: encodeCertificate(value),
  })),
  "signed-bytes.json": {
    chainId: sampleChain,
    epoch: sampleBallot("notarize").epoch,
    view: sampleBallot("notarize").view,
    block: sampleBallot("notarize").block,
    ...Object.fromEntries(voteKinds.map((kind) => [kind, ballotBytes(sampleChain, sampleBallot(kind))])),
    ...Object.fromEntries(regionKinds.map((kind) => [kind, ballotBytes(sampleChain, sampleRegionBallot(kind))])),
    proposal: signedBytes("proposal", sampleChain, sampleBallot("notarize")),
    reveal: revealBytes(sampleChain, sampleBallot("notarize")),
  },
  "payment-message.json": {
    header: samplePayments.header,
    records: [0, 1, 2].map((i) => readRecord(samplePayments.records, i)),
    bytes: samplePayments.bytes,
    signedBytes: messageSignedBytes(samplePayments.bytes),
    messageHash: messageHash(samplePayments.bytes),
  },
  "bundle.json": {
    header: sampleBundle.header,
    entries: [0, 1, 2].map((i) => readEntry(sampleBundle.records, i)),
    bytes: sampleBundle.bytes,
    entryHashes: [0, 1, 2].map((i) => hashEntry(entryAt(i))),
    messageHash: messageHash(sampleBundle.bytes),
  },
  "batch.json": { bytes: sampleBatch.bytes, digest: sampleBatch.digest, messageHashes: sampleBatch.hashes },
  "private-payload.json": {
    items: samplePrivate,
    bytes: encodePrivatePayload(samplePrivate),
    leaves: samplePrivate.map((item) => privateLeaf(item)),
    privateRoot: privateRoot(samplePrivate),
  },
  "merkle.json": [1, 2, 3, 8].map((count) => {
    const leaves = sequentialBytes(count, 32 * count);
    const bare = treeRoot(buildMerkleTree(leaves));
    return { count, leaves, bareRoot: bare, root: mixedRoot(bare, count) };
  }),
};

test.each(Object.keys(vectors))("%s", async (file) => {
  await expect(readable(vectors[file])).toMatchFileSnapshot(join(folder, file));
});

test("every vector in the folder is checked", () => {
  expect(readdirSync(folder).sort()).toEqual(Object.keys(vectors).sort());
});

test("the vectors' bytes read back as their values", () => {
  for (const block of [sampleBlock, emptyBlock]) expect(unwrap(decodeBlock(encodeBlock(block)))).toEqual(block);
  for (const certificate of [...voteKinds.map(sampleCertificate), listedCertificate]) {
    expect(unwrap(decodeCertificate(encodeCertificate(certificate)))).toEqual(certificate);
  }
  expect(unwrap(checkMessage(samplePayments.bytes))).toEqual(samplePayments);
  expect(unwrap(checkMessage(sampleBundle.bytes))).toEqual(sampleBundle);
  for (const i of [0, 1, 2]) expect(writeEntry(readEntry(sampleBundle.records, i))).toEqual(entryAt(i));
  expect(unwrap(checkBatch(sampleBatch.bytes))).toEqual(sampleBatch);
  expect(unwrap(decodePrivatePayload(encodePrivatePayload(samplePrivate)))).toEqual(samplePrivate);
});

test("hashes and signed bytes match docs/reference/formats.md, computed with an independent sha256", () => {
  const { header, body } = encodeBlock(sampleBlock);
  expect(sampleBlock.hash).toBe(hex(sha256(header)));
  expect(sampleBlock.header.bodyHash).toBe(hex(sha256(body)));

  const { bytes } = samplePayments;
  expect(messageHash(bytes)).toEqual(sha256(bytes.subarray(0, 224)));
  expect(messageSignedBytes(bytes)).toEqual(
    sha256(ascii("validator-swarm/v1/payment-message"), bytes.subarray(0, 160)),
  );

  const leaves = [224, 304, 384].map((at) =>
    sha256(sha256(bytes.subarray(at, at + 64)), bytes.subarray(at + 64, at + 80), new Uint8Array(16)),
  );
  expect(samplePayments.header.recordsRoot).toEqual(mixedRoot(treeRoot(buildMerkleTree(Buffer.concat(leaves))), 3));
  const names = [0, 1, 2].map((i) => sha256(sha256(entryAt(i).subarray(0, 64)), sha256(entryAt(i).subarray(64))));
  expect([0, 1, 2].map((i) => hashEntry(entryAt(i)))).toEqual(names);
  const three = Buffer.alloc(32);
  three.writeBigUInt64LE(3n);
  const [one, two, last] = names as [Uint8Array, Uint8Array, Uint8Array];
  const tree = sha256(sha256(one, two), sha256(last, new Uint8Array(32)));
  expect(sampleBundle.header.recordsRoot).toEqual(sha256(tree, three));

  const numbers = Buffer.alloc(16);
  numbers.writeBigUInt64LE(3n, 0);
  numbers.writeBigUInt64LE(70_000n, 8);
  const chain = Buffer.from(sampleChain, "hex");
  for (const kind of voteKinds) {
    const block = Buffer.from(sampleBallot(kind).block, "hex");
    const expected = sha256(ascii(`validator-swarm/v1/${kind}`), chain, numbers, block);
    expect(ballotBytes(sampleChain, sampleBallot(kind)), kind).toEqual(expected);
  }
  for (const kind of regionKinds) {
    const region = Buffer.from(sampleRegionBallot(kind).regions, "hex");
    const expected = sha256(ascii(`validator-swarm/v1/${kind}`), chain, numbers, region);
    expect(ballotBytes(sampleChain, sampleRegionBallot(kind)), kind).toEqual(expected);
  }
  const reveal = sha256(ascii("validator-swarm/v1/reveal"), chain, numbers, new Uint8Array(32));
  expect(revealBytes(sampleChain, sampleBallot("notarize"))).toEqual(reveal);

  const [first, second] = sampleBatch.hashes;
  if (!first || !second) throw new Error("the sample batch has two messages");
  const count = Buffer.alloc(32);
  count.writeBigUInt64LE(2n);
  const root = sha256(sha256(first, second), count);
  expect(sampleBatch.digest).toBe(hex(sha256(sampleBatch.bytes.subarray(0, 24), root)));
});

const ascii = (text: string) => Buffer.from(text, "ascii");
