/** Counts of tests, as runners print them. */

export interface Counts {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
}

export const noTests: Counts = { passed: 0, failed: 0, skipped: 0 };

/** Reads `N passed, N failed`, or vitest's `Tests  1 failed | 2 passed | 3 skipped (6)`. Undefined for other lines. */
export function parseCounts(line: string): Counts | undefined {
  if (!/^(\d+ passed, \d+ failed| +Tests {2}\d)/.test(line)) return undefined;
  const count = (state: string) => Number(new RegExp(`(\\d+) ${state}`).exec(line)?.[1] ?? 0);
  return { passed: count("passed"), failed: count("failed"), skipped: count("skipped") };
}

export const formatCounts = ({ passed, failed, skipped }: Counts): string =>
  `${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ""}`;

export const addCounts = (a: Counts, b: Counts): Counts => ({
  passed: a.passed + b.passed,
  failed: a.failed + b.failed,
  skipped: a.skipped + b.skipped,
});
