/** Finds the parts of the planner that an exploration never reached, by V8's coverage counters. */
import { readFileSync } from "node:fs";
import { Session } from "node:inspector/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** Ranges of a file that never ran, as character offsets from and to, ascending. */
export type Ranges = readonly (readonly [number, number])[];
/** Ranges by file, relative to the planner's folder. */
export type UncoveredRanges = Readonly<Record<string, Ranges>>;

export interface SourceLocation {
  readonly file: string;
  readonly line: number;
  readonly text: string;
}

/**
 * Starts counting in this process; must be called before the planner is imported. The returned function ends the count.
 */
export async function startCoverage(folder: string): Promise<() => Promise<UncoveredRanges>> {
  const session = new Session();
  session.connect();
  await session.post("Profiler.enable");
  await session.post("Profiler.startPreciseCoverage", { callCount: true, detailed: true });
  return async () => {
    const { result } = await session.post("Profiler.takePreciseCoverage");
    session.disconnect();
    const own = result.flatMap(({ url, functions }) => {
      const path = url.startsWith("file://") ? fileURLToPath(url) : "";
      const file = path.startsWith(folder) ? path.slice(folder.length) : "";
      if (file === "" || file.startsWith("model-checker/")) return [];
      return [[file, findUncovered(functions.flatMap(({ ranges }) => ranges))] as const];
    });
    return Object.fromEntries(own);
  };
}

interface Range {
  readonly startOffset: number;
  readonly endOffset: number;
  readonly count: number;
}

/** An inner range overrides the one around it. */
function findUncovered(ranges: readonly Range[]): Ranges {
  const end = ranges.reduce((max, { endOffset }) => Math.max(max, endOffset), 0);
  const ran = new Uint8Array(end + 1).fill(1);
  for (const { startOffset, endOffset, count } of ranges.toSorted(
    (a, b) => a.startOffset - b.startOffset || b.endOffset - a.endOffset,
  ))
    ran.fill(count > 0 ? 1 : 0, startOffset, endOffset);
  const found: [number, number][] = [];
  for (let at = ran.indexOf(0); at >= 0;) {
    const next = ran.indexOf(1, at);
    found.push([at, next]);
    at = ran.indexOf(0, next);
  }
  return found;
}

/** Ranges that ran in neither exploration. A file that only one of them loaded keeps that one's ranges. */
export function intersectUncovered(a: UncoveredRanges, b: UncoveredRanges): UncoveredRanges {
  const files = [...new Set([...Object.keys(a), ...Object.keys(b)])].sort();
  return Object.fromEntries(
    files.map((file) => {
      const [one, two] = [a[file], b[file]];
      return [file, one && two ? overlap(one, two) : (one ?? two ?? [])];
    }),
  );
}

function overlap(a: Ranges, b: Ranges): Ranges {
  return a.flatMap(([from, to]) =>
    b.flatMap(([start, end]) =>
      start < to && from < end ? [[Math.max(from, start), Math.min(to, end)] as const] : [],
    ),
  );
}

/**
 * Maps each range to the line where it begins. The offsets fit the source, because Node blanks types instead of
 * removing them.
 */
export function toSourceLocations(cold: UncoveredRanges, folder: string): readonly SourceLocation[] {
  return Object.entries(cold).flatMap(([file, stretches]) => {
    const text = readFileSync(join(folder, file), "utf8");
    return stretches.flatMap(([from, to]): SourceLocation[] => {
      const code = text.slice(from, to).match(/[\w"'`[(!]/);
      if (!code) return [];
      const line = text.slice(0, from + (code.index ?? 0)).split("\n").length;
      return [{ file, line, text: text.split("\n")[line - 1]?.trim() ?? "" }];
    });
  });
}
