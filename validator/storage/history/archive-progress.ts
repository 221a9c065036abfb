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
  /** True for the second of a zone's two archivers. */
  isSecond: z.boolean().optional(),
  /** True for the first of two. */
  hasSecond: z.boolean().optional(),
  /** Lowest height from which its store has all that a restore needs. */
  firstHeight: z.number().optional(),
  /** Every block up to this height is durable in its store. */
  height: z.number(),
  /** Later blocks are later than this time, ms since the Unix epoch. */
  time: z.number(),
  /** Zones that have archivers of their own. Only the main archivers' lists count. */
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
  /** Height that an archiver of every zone has reached; infinite if none is configured. */
  readonly height: number;
  /** Height that every archiver has reached. No later block is deleted early, so that one of two cannot hasten a loss. */
  readonly heightOfAll: number;
  /** Lowest height from which the archivers that count for `height` have all that a restore needs. */
  readonly firstHeight: number;
  /** Height that every archiver has once reported. It is above `height` while an archive has lost its newest heads. */
  readonly highest: number;
  /** Block time that goes with `height`, ms; 0 if no archiver of a zone has reported. */
  readonly time: number;
  /** False once the first main archiver has denied a second one, and that has never reported or long been silent. */
  readonly mayHaveSecond: boolean;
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

/** Time for which one of two archivers must be silent before the other is believed about what archivers exist, ms. */
const silentMs = 3_600_000;

const isSameArchiver = (a: ArchiveReport, b: ArchiveReport) => a.zone === b.zone && !a.isSecond === !b.isSecond;

/**
 * `isExpected`: keep all blocks even before the first report. A damaged file counts as none. `now`: a monotonic clock,
 * ms.
 */
export async function openArchiveProgress(
  disk: Disk,
  path: string,
  isExpected: boolean,
  now: () => number = () => performance.now(),
): Promise<ArchiveProgress> {
  const stored = await readFile(disk, path);
  let reports = storedSchema.safeParse(tryParseJson(new TextDecoder().decode(stored))).data ?? [];
  /** The archiver that has got further comes first. */
  const reportsOf = (name: string) => reports.filter(({ zone }) => zone === name).sort((a, b) => b.height - a.height);
  /** When the first and the second main archiver last reported. Time in which this process did not run is no silence. */
  const heardAt = { first: now(), second: now() };
  const placeOf = ({ isSecond }: ArchiveReport) => (isSecond ? "second" : "first");
  const isSilentMain = (report: ArchiveReport) => report.zone === "" && now() - heardAt[placeOf(report)] >= silentMs;
  const zones = () => [...new Set(["", ...reports.flatMap((each) => (each.zone === "" ? each.zones : []))])];
  const leading = (field: "height" | "time" | "firstHeight") => zones().map((zone) => reportsOf(zone)[0]?.[field] ?? 0);
  /**
   * By zone: since when its first archiver has denied a second that has not reported since. Silence alone does not
   * count, or one false report during a long outage of the second would be enough.
   */
  const deniedSince = new Map<string, number>();
  function isSecondGone({ zone, isSecond, hasSecond }: ArchiveReport): boolean {
    if (isSecond || hasSecond || reportsOf(zone).every((each) => !each.isSecond)) {
      deniedSince.delete(zone);
      return false;
    }
    return now() - deniedSince.getOrInsertComputed(zone, now) >= silentMs;
  }
  const writes = createMutex();
  let written = "";
  return {
    get height() {
      return isExpected || reports.length > 0 ? Math.min(...leading("height")) : Number.POSITIVE_INFINITY;
    },
    get heightOfAll() {
      const isAwaited = reports.some((each) => (each.isSecond || each.hasSecond) && reportsOf(each.zone).length < 2);
      return isAwaited ? 0 : Math.min(...leading("height"), ...reports.map(({ height }) => height));
    },
    get firstHeight() {
      return Math.max(...leading("firstHeight"));
    },
    get highest() {
      const ofZone = (zone: string) => reportsOf(zone).flatMap(({ highest }) => (highest > 0 ? [highest] : []));
      return Math.min(...zones().flatMap((zone) => (ofZone(zone).length > 0 ? ofZone(zone) : [0])));
    },
    get time() {
      return Math.min(...leading("time"));
    },
    get mayHaveSecond() {
      const main = reportsOf("");
      return main.length === 0 || main.some(({ isSecond, hasSecond }) => isSecond || hasSecond);
    },
    get dropUpTo() {
      return Math.max(0, ...reports.map(({ dropUpTo }) => dropUpTo));
    },
    get problem() {
      // The last words of an archiver that has died must not hide what the other one says.
      const ordered = zones().flatMap(reportsOf);
      return ordered.find(({ problem }) => problem !== "")?.problem ?? "";
    },
    get signers() {
      return reports.flatMap(({ signers = [] }) => signers);
    },
    get missingPayloads() {
      const ofZone = (zone: string) => Math.max(0, ...reportsOf(zone).map((each) => each.missingPayloads ?? 0));
      return zones().reduce((sum, zone) => sum + ofZone(zone), 0);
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
      const before = reports.find((each) => isSameArchiver(each, report));
      const known = report.height === 0 ? before : undefined;
      const highest = Math.max(report.height, before?.highest ?? 0);
      // What comes from its configuration is current even then.
      const { problem, wrappingKeyId, hasSecond, zones: listed } = report;
      const isAlone = isSecondGone(report);
      if (report.zone === "") heardAt[placeOf(report)] = now();
      reports = [
        ...reports.filter((each) => (isAlone ? each.zone !== report.zone : each !== before)),
        { ...(known ?? report), highest, problem, wrappingKeyId, hasSecond, zones: listed },
      ];
      // A dead archiver's list would have validators wait for a retired zone for ever, and then refuse payments.
      if (report.zone === "") reports = reports.map((each) => (isSilentMain(each) ? { ...each, zones: [] } : each));
      // A stable order, or two archivers that report in turn would each cause a write.
      reports = zones().flatMap((zone) =>
        reports.filter((each) => each.zone === zone).sort((a, b) => Number(!b.isSecond) - Number(!a.isSecond)),
      );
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
