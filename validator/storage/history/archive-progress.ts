/** Keeps what the archivers have reported: which blocks may leave this volume, and which personal data is erased. */

import { z } from "zod";
import { createMutex } from "../../../lib/async/mutex.ts";
import { tryParseJson } from "../../../lib/json.ts";
import { utcDayOf } from "../../../lib/utc-day.ts";
import type { Disk } from "../disk-interface.ts";
import { readFile, replaceFile } from "../file-helpers.ts";

const reportSchema = z.object({
  /** Residency zone of the archiver; "" for the main one. */
  zone: z.string(),
  /** Every block up to this height is durable in its store. */
  height: z.number(),
  /** Later blocks are later than this time, ms since the Unix epoch. */
  time: z.number(),
  /** Zones that have archivers of their own. Only the main archiver's list counts. */
  zones: z.array(z.string()),
  /** Blocks up to this height may hold erased or expired personal data. */
  dropUpTo: z.number(),
  /** By BIC: the personal data that the bank sent on earlier UTC days (`YYYY-MM-DD`) has expired. */
  expiredBefore: z.record(z.string(), z.string()),
  /** `YYYY-MM-DD/BIC` for each day on which a sender's personal data is erased. */
  erased: z.array(z.string()),
  /** The archiver's current failure; "" if there is none. */
  problem: z.string(),
  /** The keys that sign its heads, hexadecimal. */
  signers: z.array(z.string()).optional(),
  /** Payments of the last seven days whose private payload it lacks. */
  missingPayloads: z.number().optional(),
  /** Id of the key that wraps the keys on its volume; "" if it names none. */
  wrappingKeyId: z.string().optional(),
});
export type ArchiveReport = z.infer<typeof reportSchema>;

const storedSchema = z.array(reportSchema.extend({ highest: z.number() }));

export interface ArchiveProgress {
  /** Height that every configured archiver has reached; infinite if none is configured. */
  readonly height: number;
  /** Height that every archiver has once reported. It is above `height` while an archive has lost its newest heads. */
  readonly highest: number;
  /** Block time that every archiver has reached, ms; 0 if one has not reported. */
  readonly time: number;
  readonly dropUpTo: number;
  readonly problem: string;
  readonly signers: readonly string[];
  readonly missingPayloads: number;
  /** Of the archivers that name one. */
  readonly wrappingKeys: { readonly zone: string; readonly id: string }[];
  /** `time`: that of the payment's block, ms since the Unix epoch. */
  isErased(bic: string, time: number): boolean;
  /** Takes effect at once, and is durable when it resolves. Rejects with the disk's error. */
  record(report: ArchiveReport): Promise<void>;
}

/** `isExpected`: keep all blocks even before the first report. A damaged file counts as none. */
export async function openArchiveProgress(disk: Disk, path: string, isExpected: boolean): Promise<ArchiveProgress> {
  const stored = await readFile(disk, path);
  let reports = storedSchema.safeParse(tryParseJson(new TextDecoder().decode(stored))).data ?? [];
  const reportOf = (name: string) => reports.find(({ zone }) => zone === name);
  const zones = () => ["", ...(reportOf("")?.zones ?? [])];
  const lowest = (field: "height" | "highest" | "time") =>
    Math.min(...zones().map((zone) => reportOf(zone)?.[field] ?? 0));
  const writes = createMutex();
  let written = "";
  return {
    get height() {
      return isExpected || reports.length > 0 ? lowest("height") : Number.POSITIVE_INFINITY;
    },
    get highest() {
      return lowest("highest");
    },
    get time() {
      return lowest("time");
    },
    get dropUpTo() {
      return Math.max(0, ...reports.map(({ dropUpTo }) => dropUpTo));
    },
    get problem() {
      return reports.find(({ problem }) => problem !== "")?.problem ?? "";
    },
    get signers() {
      return reports.flatMap(({ signers = [] }) => signers);
    },
    get missingPayloads() {
      return reports.reduce((sum, { missingPayloads = 0 }) => sum + missingPayloads, 0);
    },
    get wrappingKeys() {
      return reports.flatMap(({ zone, wrappingKeyId: id }) => (id ? [{ zone, id }] : []));
    },
    isErased(bic, time) {
      const day = utcDayOf(time);
      return reports.some(
        ({ expiredBefore, erased }) => day < (expiredBefore[bic] ?? "") || erased.includes(`${day}/${bic}`),
      );
    },
    async record(report) {
      // An archiver that cannot read its store reports only its problem, which must not undo an erasure.
      const known = report.height === 0 ? reportOf(report.zone) : undefined;
      const highest = Math.max(report.height, reportOf(report.zone)?.highest ?? 0);
      reports = [
        ...reports.filter(({ zone }) => zone !== report.zone),
        { ...(known ?? report), highest, problem: report.problem, wrappingKeyId: report.wrappingKeyId },
      ];
      reports = reports.filter(({ zone }) => zones().includes(zone));
      await writes(async () => {
        // On an idle chain most reports repeat the last one.
        const text = JSON.stringify(reports);
        if (text === written) return;
        written = "";
        await replaceFile(disk, path, [Buffer.from(text)]);
        written = text;
      });
    },
  };
}

/** Share of the history's space that unarchived blocks may take. The rest is for the log, the trail and empty blocks. */
const unarchivedShare = 0.75;

/** Returns the bytes of unarchived blocks that a validator can still take. Below 0 it refuses new payments. */
export const archiveHeadroom = (history: {
  readonly capacityBytes: number;
  readonly unarchivedBytes: number;
}): number => unarchivedShare * history.capacityBytes - history.unarchivedBytes;
