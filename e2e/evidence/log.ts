/** Writes a long audit trail to the disk, and manipulates it. */
import { linkSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { openTrailFolder } from "../../cli/audit/trails.ts";
import { decodeBundle, encodeBundle } from "../../protocol/audit/bundle.ts";
import { encodeRecord } from "../../protocol/audit/record.ts";
import { growTrail } from "../../protocol/audit/testing/trails.ts";
import { decodeHead, type TrailFile } from "../../protocol/audit/trail.ts";
import { bundlePath } from "../../protocol/audit/tree.ts";
import { readRecords } from "../../protocol/audit/verify.ts";
import { fullPaths } from "../../validator/storage/trail-files.ts";
import { writeLongTrails } from "../../validator/testing/long.ts";

/** Manipulated files by path; undefined if deleted. */
export type Touched = ReadonlyMap<string, Uint8Array | undefined>;

export interface Log {
  /** The trail, and that of another member, who received its messages. */
  readonly folder: string;
  readonly witness: string;
  /** The genesis document. */
  readonly genesis: string;
  /** Entries. */
  readonly size: number;
  /** Returns the file of a full bundle with changed entries. */
  changed(bundle: number, change: (entries: Uint8Array[]) => void): Touched;
  /** The files that a validator replaces, as they were after nine tenths of the records. */
  readonly earlier: Touched;
  /** Restores the files after `run`. */
  whileTouched<Value>(files: Touched, run: () => Promise<Value>): Promise<Value>;
  /** Returns a copy that was rolled back completely to that moment. */
  putBack(): string;
  /** Returns a trail that the validator rewrote with its own keys, without one of its votes. */
  writeAnew(): string;
}

/** Writes at least `records` records. */
export function writeLog(directory: string, records: number): Log {
  const folderOf = (name: string) => join(directory, name, "000001");
  const [folder, witness, genesis] = [folderOf("seat-0"), folderOf("seat-1"), join(directory, "genesis.json")];
  const writers = [folder, witness].map(writeTo);
  const written = writeLongTrails(records, (member, file) => writers[member]?.(file));
  writeFileSync(genesis, written.genesis);
  const earlier = new Map(written.earlier.map(({ path, bytes }) => [path, bytes]));

  return {
    ...{ folder, witness, genesis, earlier, size: written.size },
    changed(bundle, change) {
      const path = bundlePath(bundle);
      const entries = [...decodeBundle(readFileSync(join(folder, path))).entries];
      change(entries);
      return new Map([[path, encodeBundle(entries)]]);
    },
    async whileTouched(files, run) {
      const before = [...files.keys()].map((path) => ({ path, bytes: readFileSync(join(folder, path)) }));
      const write = writeTo(folder);
      for (const [path, bytes] of files) bytes ? write({ path, bytes }) : rmSync(join(folder, path));
      try {
        return await run();
      } finally {
        for (const file of before) write(file);
      }
    },
    putBack() {
      const back = folderOf("back");
      const write = writeTo(back);
      for (const [path, bytes] of earlier) write({ path, bytes });
      const bundles = decodeHead(earlier.get("head") ?? new Uint8Array(0))?.trail.bundles ?? 0;
      for (const path of ["verifier", "first.key", ...fullPaths(0, bundles)]) {
        mkdirSync(dirname(join(back, path)), { recursive: true });
        linkSync(join(folder, path), join(back, path));
      }
      return back;
    },
    writeAnew() {
      const anew = folderOf("anew");
      const write = writeTo(anew);
      const trail = growTrail(write, written.origin, written.signer);
      let isLeftOut = false;
      readRecords(openTrailFolder(folder), { from: 0, size: written.size }, (record, entry) => {
        const isVote = record.direction === "sent" && record.content[0] === voteTag;
        if (isLeftOut || !isVote || entry < written.size / 2) trail.add(encodeRecord(record));
        else isLeftOut = true;
      });
      for (const file of trail.open()) write(file);
      return anew;
    },
  };
}

/** First byte of a message with a vote. */
const voteTag = 0x12;

function writeTo(folder: string): (file: TrailFile) => void {
  const made = new Set<string>();
  return ({ path, bytes }) => {
    const file = join(folder, path);
    if (!made.has(dirname(file))) mkdirSync(dirname(file), { recursive: true });
    made.add(dirname(file));
    writeFileSync(file, bytes);
  };
}
