/** Remembers which seats reported a corrupt volume, because a pod may be replaced before anything scrapes it. */
import type { Report } from "../plan/observed-state-types.ts";
import type { ValidatorTarget } from "./validator-client-interface.ts";

/** Several scrapes at any usual interval. */
const rememberMs = 5 * 60_000;

export type CorruptSeats = ReturnType<typeof createCorruptSeats>;

/** `now` returns ms. */
export function createCorruptSeats(now: () => number) {
  const reportedAt = new Map<string, number>();
  return {
    note(
      targets: readonly Pick<ValidatorTarget, "identity" | "seat">[],
      reports: readonly Pick<Report, "identity" | "storageCorrupt">[],
    ): void {
      const corrupt = reports.filter(({ storageCorrupt }) => storageCorrupt).map(({ identity }) => identity);
      for (const { identity, seat } of targets) if (corrupt.includes(identity)) reportedAt.set(seat, now());
    },
    recent(): readonly string[] {
      for (const [seat, at] of reportedAt) if (now() - at > rememberMs) reportedAt.delete(seat);
      return [...reportedAt.keys()];
    },
  };
}
