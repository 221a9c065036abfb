import { hash } from "node:crypto";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { buildTrail, type Files, origin, sampleRecord, signer, verifyFiles } from "../testing/trails.ts";
import { decodeEntryBundle, encodeEntryBundle, leafHashes } from "./entry-bundle.ts";
import { createActionRecord, encodeRecord } from "./record.ts";
import { signCheckpoint, verifierKey } from "./signed-checkpoint.ts";
import { bundlePath, rootOf, tilePath } from "./tiled-merkle-tree.ts";
import { iterateRecords, iterateRecordsBetween } from "./verification.ts";

/** RFC 6962 §2.1, written as in the RFC. */
function merkleTreeHash(entries: readonly Uint8Array[]): Buffer {
  const of = (...parts: Uint8Array[]) => hash("sha256", Buffer.concat(parts), "buffer");
  if (entries.length === 0) return of();
  if (entries.length === 1) return of(Buffer.of(0), entries[0]!);
  let k = 1;
  while (2 * k < entries.length) k *= 2;
  return of(Buffer.of(1), merkleTreeHash(entries.slice(0, k)), merkleTreeHash(entries.slice(k)));
}

test("the root is that of RFC 6962 at every size", () => {
  const entries = Array.from({ length: 70 }, (_, i) => Buffer.from(`entry ${i}`));
  for (let size = 0; size <= entries.length; size++) {
    const some = entries.slice(0, size);
    expect(merkleTreeHash(some).equals(rootOf(leafHashes(encodeEntryBundle(some)))), `${size} entries`).toBe(true);
  }
});

test("paths are those of tlog-tiles", () => {
  expect(tilePath(0, 67)).toBe("tile/0/067");
  expect(tilePath(1, 1_234_067)).toBe("tile/1/x001/x234/067");
  expect(tilePath(0, 1_000, 7)).toBe("tile/0/x001/000.p/7");
});

test("appended records are read back, whatever their batching and length", async () => {
  const length = fc.oneof({ weight: 40, arbitrary: fc.nat(400) }, { weight: 1, arbitrary: fc.nat(200_000) });
  const lengths = fc.array(length, { maxLength: 900 });
  await fc.assert(
    fc.property(lengths, fc.array(fc.integer({ min: 1, max: 300 }), { maxLength: 5 }), (sizes, cuts) => {
      const records = sizes.map((size, i) => sampleRecord(i, size));
      const { files } = buildTrail(records, cuts);
      const read = verifyFiles(files);
      expect(read.damage).toBeUndefined();
      expect(read.records.slice(1)).toEqual(records);
      expect([...files].sort()).toEqual([...buildTrail(records).files].sort());
    }),
    { numRuns: 30 },
  );
});

describe("tampering is detected", () => {
  const records = Array.from({ length: 700 }, (_, i) => sampleRecord(i));
  const { files: whole } = buildTrail(records);
  const verifyTampered = (change: (files: Files) => void) => {
    const files = new Map(whole);
    change(files);
    return verifyFiles(files);
  };

  test("any byte of any file", async () => {
    const flipIn = (path: string) =>
      fc.tuple(fc.constant(path), fc.nat(whole.get(path)!.length - 1), fc.integer({ min: 1, max: 255 }));
    const flips = fc.constantFrom(...whole.keys()).chain(flipIn);
    await fc.assert(
      fc.property(flips, ([path, at, mask]) => {
        const bytes = Uint8Array.from(whole.get(path)!);
        bytes[at]! ^= mask;
        expect(verifyTampered((files) => files.set(path, bytes)).damage).toBeDefined();
      }),
      { numRuns: 150 },
    );
  });

  test("any file that is missing, truncated or swapped", () => {
    for (const path of whole.keys()) {
      expect(verifyTampered((files) => files.delete(path)).damage, path).toBeDefined();
      expect(verifyTampered((files) => files.set(path, files.get(path)!.subarray(0, -1))).damage, path).toBeDefined();
      for (const other of whole.keys())
        if (other !== path)
          expect(verifyTampered((files) => files.set(path, whole.get(other)!)).damage, path).toBeDefined();
    }
  });

  /** The third bundle (records 512 to 701) is open, the second is full. */
  const rewritten = (change: (entries: Uint8Array[]) => void) =>
    verifyTampered((files) => {
      const entries = [...decodeEntryBundle(files.get("tile/entries/001")!).entries];
      change(entries);
      files.set("tile/entries/001", encodeEntryBundle(entries));
    });

  test("with the record number and the kind of change", () => {
    const changed = rewritten((entries) => entries.splice(7, 1, encodeRecord(sampleRecord(9_999))[0]!));
    expect(changed.damage).toMatchObject({ kind: "changed", entry: 263, last: 263 });
    expect(rewritten((entries) => entries.splice(7, 1)).damage).toMatchObject({ kind: "left-out", entry: 263 });
    expect(rewritten((entries) => entries.splice(7)).damage).toMatchObject({ kind: "cut", entry: 263 });
    const added = rewritten((entries) => entries.splice(7, 0, encodeRecord(sampleRecord(9_999))[0]!));
    expect(added.damage).toMatchObject({ kind: "added", entry: 263 });
    const swapped = rewritten((entries) => entries.splice(7, 2, entries[8]!, entries[7]!));
    expect(swapped.damage).toMatchObject({ kind: "reordered", entry: 263 });
    // Those before and after its bundle are read.
    expect(swapped.records).toHaveLength(1 + records.length - 255);
  });

  test("a stale head or checkpoint", () => {
    const { files: before } = buildTrail(records.slice(0, 400));
    const back = (...paths: string[]) =>
      verifyTampered((files) => {
        for (const path of paths) files.set(path, before.get(path)!);
      });
    expect(back("head").damage).toMatchObject({ kind: "changed", file: "head" });
    expect(back("checkpoint").damage).toBeDefined();
    // If all signed files are put back, only later full bundles reveal that the trail continued, unsigned.
    const open = [...before.keys()].filter((path) => path.includes(".p/"));
    expect(back("head", "checkpoint", ...open)).toMatchObject({ damage: undefined, signed: 402, size: 512 });
  });

  test("a rewrite with full access to the host and its keys, which only the first key reveals", () => {
    const forged = buildTrail(records.with(3, sampleRecord(9_999))).files;
    const other = new Map(forged);
    // The attacker does not have the first key and makes seals with another one.
    for (const path of ["tile/entries/000", "tile/0/000"]) {
      const entries = [...decodeEntryBundle(forged.get("tile/entries/000")!).entries];
      entries[255] = Buffer.concat([Buffer.of(4), Buffer.alloc(32, 7)]);
      other.set(path, path === "tile/0/000" ? leafHashes(encodeEntryBundle(entries)) : encodeEntryBundle(entries));
    }
    const roots = Buffer.concat([0, 1].map((i) => rootOf(other.get(`tile/0/00${i}`)!)));
    const open = rootOf(other.get("tile/0/002.p/191")!);
    other.set("tile/1/000.p/2", roots);
    const root = rootOf(Buffer.concat([roots, open]));
    other.set("checkpoint", Buffer.from(signCheckpoint({ origin, size: 703, root }, signer)));
    expect(verifyFiles(other, "public").damage).toBeUndefined();
    expect(verifyFiles(other).damage).toMatchObject({ kind: "changed", entry: 0, last: 255 });
  });
});

describe("an archive may hold any of a trail's dropped bundles", () => {
  const verifier = verifierKey(origin, signer.publicKey);
  const dropped = createActionRecord(1_700_000_009_000, "", { act: "trail-dropped", below: 5, verifier });
  // One record begins in the first bundle and ends in the second.
  const records = Array.from({ length: 1_700 }, (_, i) => sampleRecord(i, i === 252 ? 200_000 : 20));
  const { files: whole } = buildTrail([...records, dropped]);
  const { size } = verifyFiles(whole);
  const read = (files: Files) => [...iterateRecords({ read: (path) => files.get(path) }, { from: 0, size })];
  const all = read(whole);
  const without = (bundles: readonly number[]) => {
    const files = new Map(whole);
    for (const bundle of bundles) for (const path of [bundlePath(bundle), tilePath(0, bundle)]) files.delete(path);
    return files;
  };
  const gone = fc.subarray([0, 1, 2, 3, 4], { minLength: 1 });

  test("what is there is verified, and each gap is named with its time", async () => {
    await fc.assert(
      fc.property(gone, (bundles) => {
        const isGone = (entry: number) => bundles.includes(Math.floor(entry / 256));
        const expected = all.filter(({ entry }) => !isGone(entry) && !(entry === 253 && isGone(256)));
        const { damage, gaps, records: found, sealed } = verifyFiles(without(bundles));
        expect({ damage, sealed }).toEqual({ damage: undefined, sealed: 1_536 });
        expect(found).toEqual(expected.map(({ record }) => record));
        const missing = gaps.flatMap(({ entry, last }) => [entry, last]);
        const edges = [0, 1, 2, 3, 4].flatMap((bundle) => [
          ...(bundles.includes(bundle) && !bundles.includes(bundle - 1) ? [256 * bundle] : []),
          ...(bundles.includes(bundle) && !bundles.includes(bundle + 1) ? [256 * bundle + 255] : []),
        ]);
        expect(missing).toEqual(edges);
        for (const { entry, since, until, recorded } of gaps) {
          expect(recorded).toBe(true);
          expect(since).toBe(expected.findLast((each) => each.entry < entry)?.record.time ?? 0);
          expect(until).toBe(expected.find((each) => each.entry > entry)?.record.time);
        }
      }),
    );
  });

  test("the records between two times are found beside gaps, with few earlier ones and none that is later", async () => {
    await fc.assert(
      fc.property(gone, fc.nat(1_699), fc.nat(1_699), (bundles, one, other) => {
        const files = without(bundles);
        const [since, until] = [sampleRecord(Math.min(one, other)).time, sampleRecord(Math.max(one, other)).time];
        const found = [...iterateRecordsBetween({ read: (path) => files.get(path) }, size, since, until)];
        const later = found.filter(({ record }) => record.time >= since);
        const asked = read(files).filter(({ record }) => record.time >= since && record.time <= until);
        expect(later.map(({ entry }) => entry)).toEqual(asked.map(({ entry }) => entry));
        expect(found.length - later.length).toBeLessThan(256);
      }),
    );
  });

  test("records that it did not drop are reported, and those after them are verified", () => {
    const { damage, records: found } = verifyFiles(without([2, 5]));
    expect(damage).toMatchObject({ kind: "cut", entry: 1_280, last: 1_535 });
    expect(found.at(-1)).toEqual(dropped);
  });
});

test("a record that was changed with its hash is looked for among those that are not sealed yet", () => {
  const { files } = buildTrail(Array.from({ length: 700 }, (_, i) => sampleRecord(i)));
  const [bundle, tile] = ["tile/entries/002.p/191", "tile/0/002.p/191"];
  const forged = encodeEntryBundle(
    [...decodeEntryBundle(files.get(bundle)!).entries].with(7, encodeRecord(sampleRecord(9_999))[0]!),
  );
  files.set(bundle, forged).set(tile, leafHashes(forged));
  expect(verifyFiles(files).damage).toMatchObject({ kind: "changed", entry: 512, last: 702 });
});
