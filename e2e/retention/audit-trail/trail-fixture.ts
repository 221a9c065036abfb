/** Writes a long audit trail to disk and tampers with it. */
import { linkSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { openTrailFolder } from "../../../cli/audit/trail-folders.ts";
import { createTrailBuilder } from "../../../protocol/audit/testing/trails.ts";
import { decodeHead, type TrailFile } from "../../../protocol/audit/trail/builder.ts";
import { decodeEntryBundle, encodeEntryBundle } from "../../../protocol/audit/trail/entry-bundle.ts";
import { encodeRecord } from "../../../protocol/audit/trail/record.ts";
import { bundlePath } from "../../../protocol/audit/trail/tiled-merkle-tree.ts";
import { readRecords } from "../../../protocol/audit/trail/verification.ts";
import { fullPaths } from "../../../validator/storage/audit-trail/files.ts";
import { writeLongTrails } from "../../../validator/testing/long-trails.ts";

/** Tampered files by path; undefined if deleted. */
export type TamperedFiles = ReadonlyMap<string, Uint8Array | undefined>;

export interface TrailFixture {
  /** The trail, and that of another member, who received its messages. */
  readonly folder: string;
  readonly witness: string;
  /** The genesis document. */
  readonly genesis: string;
  /** Entries. */
  readonly size: number;
  /** Returns the file of a full bundle with changed entries. */
  modifyBundle(bundle: number, change: (entries: Uint8Array[]) => void): TamperedFiles;
  /** The files that a validator replaces, as they were after nine tenths of the records. */
  readonly earlier: TamperedFiles;
  /** Restores the files after `run`. */
  withTamperedFiles<Value>(files: TamperedFiles, run: () => Promise<Value>): Promise<Value>;
  /** Returns a copy that was rolled back completely to that moment. */
  createRolledBackCopy(): string;
  /** Returns a trail that the validator rewrote with its own keys, without one of its votes. */
  createRewrittenCopy(): string;
}

/** Writes at least `records` records. */
export function writeTrailFixture(directory: string, records: number): TrailFixture {
  const folderOf = (name: string) => join(directory, name, "000001");
  const [folder, witness, genesis] = [folderOf("seat-0"), folderOf("seat-1"), join(directory, "genesis.json")];
  const writers = [folder, witness].map(createFileWriter);
  const written = writeLongTrails(records, (member, file) => writers[member]?.(file));
  writeFileSync(genesis, written.genesis);
  const earlier = new Map(written.earlier.map(({ path, bytes }) => [path, bytes]));

  return {
    ...{ folder, witness, genesis, earlier, size: written.size },
    modifyBundle(bundle, change) {
      const path = bundlePath(bundle);
      const entries = [...decodeEntryBundle(readFileSync(join(folder, path))).entries];
      change(entries);
      return new Map([[path, encodeEntryBundle(entries)]]);
    },
    async withTamperedFiles(files, run) {
      const before = [...files.keys()].map((path) => ({ path, bytes: readFileSync(join(folder, path)) }));
      const write = createFileWriter(folder);
      for (const [path, bytes] of files) bytes ? write({ path, bytes }) : rmSync(join(folder, path));
      try {
        return await run();
      } finally {
        for (const file of before) write(file);
      }
    },
    createRolledBackCopy() {
      const back = folderOf("back");
      const write = createFileWriter(back);
      for (const [path, bytes] of earlier) write({ path, bytes });
      const bundles = decodeHead(earlier.get("head") ?? new Uint8Array(0))?.trail.bundles ?? 0;
      for (const path of ["verifier", "first.key", ...fullPaths(0, bundles)]) {
        mkdirSync(dirname(join(back, path)), { recursive: true });
        linkSync(join(folder, path), join(back, path));
      }
      return back;
    },
    createRewrittenCopy() {
      const rewritten = folderOf("anew");
      const write = createFileWriter(rewritten);
      const trail = createTrailBuilder(write, written.origin, written.signer);
      let isLeftOut = false;
      readRecords(openTrailFolder(folder), { from: 0, size: written.size }, (record, entry) => {
        const isVote = record.direction === "sent" && record.content[0] === voteTag;
        if (isLeftOut || !isVote || entry < written.size / 2) trail.add(encodeRecord(record));
        else isLeftOut = true;
      });
      for (const file of trail.open()) write(file);
      return rewritten;
    },
  };
}

/** First byte of a message with a vote. */
const voteTag = 0x12;

function createFileWriter(folder: string): (file: TrailFile) => void {
  const createdDirectories = new Set<string>();
  return ({ path, bytes }) => {
    const file = join(folder, path);
    if (!createdDirectories.has(dirname(file))) mkdirSync(dirname(file), { recursive: true });
    createdDirectories.add(dirname(file));
    writeFileSync(file, bytes);
  };
}
