/** A scan that outlasts the budget of one request. Each resend of its document continues it. */
import { createCache } from "../../lib/cache.ts";
import { SCAN_BUDGET, scanPage } from "./scan.ts";
import type { DeepScanner, Scanned } from "./scan-types.ts";

/** Of one bank: its scans and the payments that they have found, and how long each waits for a resend, ms. */
const KEPT = { size: 2 * SCAN_BUDGET.found, ms: 3_600_000 };

const createProgress = () => createCache<string, Scanned>(KEPT.size, ({ payments }) => 1 + payments.length);

export function createDeepScanner(): DeepScanner {
  const byBank = new Map<number, ReturnType<typeof createProgress>>();
  return async (scope, { name, span: [first, last], filter, isEnough }) => {
    const progress = byBank.get(scope.institution) ?? createProgress();
    byBank.set(scope.institution, progress);
    const isOver = (scanned: Scanned) =>
      !scanned.isStalled &&
      (scanned.first <= first || scanned.payments.length >= SCAN_BUDGET.found || isEnough(scanned.payments));
    const before = progress.get(name);
    // The document may have come again for another of its scans.
    if (before && isOver(before)) return before;
    const rest = [first, before ? before.first - 1 : last] as const;
    const more = await scanPage(scope, rest, { ...filter, side: "received" });
    if (more === undefined || (before === undefined && isOver(more))) return more;
    const all = {
      ...more,
      payments: [...(before?.payments ?? []), ...more.payments],
      unreadUpTo: Math.max(before?.unreadUpTo ?? 0, more.unreadUpTo),
    };
    progress.set(name, all, { ttl: KEPT.ms });
    return isOver(all) ? all : undefined;
  };
}
