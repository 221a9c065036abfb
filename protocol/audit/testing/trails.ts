/** Trails for tests: files in memory, with keys of their own. */

import { ed25519Signer, verifyEd25519 } from "../../../lib/keys/ed25519.ts";
import { publicWrappingKeys } from "../../../lib/keys/wrapping.ts";
import { messageHeaderLength } from "../../codec/payment-message.ts";
import { appendEntries, encodeHead, newTrail, publishTrail, type Trail, type TrailFile } from "../trail/builder.ts";
import { keyFingerprint } from "../trail/bundle-hmac-seal.ts";
import { encodeEntryBundle } from "../trail/entry-bundle.ts";
import { type AuditRecord, createActionRecord, encodeRecord, parseAction } from "../trail/record.ts";
import { type NoteSigner, verifierKey } from "../trail/signed-checkpoint.ts";
import { type TrailVerdict, verifyTrail } from "../trail/verification.ts";
import { unwrapFirstKey, wrapFirstKey } from "../trail/wrapped-first-key.ts";

export const origin = "validator-swarm/test/seat-0";
export const signer = ed25519Signer(new Uint8Array(32).fill(1));
export const firstKey = new Uint8Array(32).fill(2);

export type Files = Map<string, Uint8Array>;

export const sampleRecord = (n: number, length = 20): AuditRecord => ({
  kind: "message",
  direction: "received",
  time: 1_700_000_000_000 + n,
  party: "seat-1",
  content: Buffer.alloc(length, `record ${n} `),
});

/** Returns the record of a batch with one payment. Digest and UETR are hexadecimal. */
export function batchRecord(time: number, digest: string, uetr: string): AuditRecord {
  const parts = [Buffer.from(digest, "hex"), Buffer.alloc(messageHeaderLength), Buffer.from(uetr, "hex")];
  const content = Buffer.concat(parts);
  // The number of payments in the message.
  content.writeUInt32LE(1, 32 + 88);
  return { kind: "batch", direction: "done", time, party: "", content };
}

export interface TrailBuilder {
  add(entries: readonly Uint8Array[]): void;
  /** What a checkpoint would sign now. */
  readonly head: { readonly size: number; readonly root: Uint8Array };
  readonly trail: Trail;
  /** Returns the files that each publication replaces. */
  open(): readonly TrailFile[];
}

/** Begins a trail without a volume. `write` gets the files that never change. */
export function createTrailBuilder(
  write: (file: TrailFile) => void,
  name = origin,
  by: NoteSigner = signer,
): TrailBuilder {
  const verifier = Buffer.from(`${verifierKey(name, by.publicKey)}\n`);
  let trail = newTrail(firstKey);
  let given = 0;
  write({ path: "first.key", bytes: wrapFirstKey(publicWrappingKeys[0], firstKey) });
  write({ path: "verifier", bytes: verifier });
  return {
    add(entries) {
      const grown = appendEntries(trail, encodeEntryBundle(entries));
      trail = grown.trail;
      given += entries.length;
      for (const file of grown.files) write(file);
    },
    get trail() {
      return trail;
    },
    get head() {
      return publishTrail(trail, name, by);
    },
    open() {
      const { open, checkpoint } = publishTrail(trail, name, by);
      const head = encodeHead({ trail, given, lowest: 0, bytes: 0 }, publicWrappingKeys[0]);
      return [...open, { path: "checkpoint", bytes: checkpoint }, { path: "head", bytes: head }];
    },
  };
}

/** Returns the first record of a trail. */
export const createFirstRecord = (name: string, by: NoteSigner): AuditRecord =>
  createActionRecord(1, "", {
    act: "trail-began",
    verifier: verifierKey(name, by.publicKey),
    firstKey: keyFingerprint(firstKey),
  });

/** Returns a trail with these records, published at the end; `cuts` are the numbers of records added at once. */
export function buildTrail(
  records: readonly AuditRecord[],
  cuts: readonly number[] = [],
  name = origin,
  by: NoteSigner = signer,
): { files: Files; trail: Trail } {
  const files: Files = new Map();
  const builder = createTrailBuilder(({ path, bytes }) => files.set(path, bytes), name, by);
  const began = records[0]?.kind === "action" && parseAction(records[0])?.act === "trail-began";
  if (!began) builder.add(encodeRecord(createFirstRecord(name, by)));
  const entries = records.flatMap(encodeRecord);
  for (let at = 0, turn = 0; at < entries.length; turn++) {
    const count = Math.max(1, cuts[turn % Math.max(1, cuts.length)] ?? entries.length);
    builder.add(entries.slice(at, at + count));
    at += count;
  }
  for (const { path, bytes } of builder.open()) files.set(path, bytes);
  return { files, trail: builder.trail };
}

/** Opens a `first.key` that was made without a wrapping key. */
export const openTrialKey = (file: Uint8Array | undefined): Uint8Array | undefined =>
  unwrapFirstKey(publicWrappingKeys, file);

/** Verifies a trail with its first key (as the auditor) or without it. Returns the verdict and the records read. */
export function verifyFiles(
  files: Files,
  as: "auditor" | "public" = "auditor",
): TrailVerdict & { records: AuditRecord[] } {
  const records: AuditRecord[] = [];
  const verdict = verifyTrail({
    files: { read: (path) => files.get(path) },
    firstKey: as === "auditor" ? openTrialKey(files.get("first.key")) : undefined,
    verifySignature: verifyEd25519,
    visit: (record) => records.push(record),
  });
  return { ...verdict, records };
}
