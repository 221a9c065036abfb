/** Maintenance windows: the times when disruptions that can wait may happen. */
import { Cron } from "croner";
import type { Desired } from "../desired-state.ts";
import { formatTime } from "../time.ts";

/** Says in a sentence which window is waited for; undefined when one is open, or none is defined. */
export function describeWindowWait({ maintenanceWindows = [] }: Desired, now: number): string | undefined {
  const next = (schedule: string, after: number) =>
    parseCron(schedule).nextRun(new Date(after))?.getTime() ?? Number.POSITIVE_INFINITY;
  const isOpen = maintenanceWindows.some(({ schedule, duration }) => next(schedule, now - duration) <= now);
  if (isOpen || maintenanceWindows.length === 0) return undefined;
  const opens = Math.min(...maintenanceWindows.map(({ schedule }) => next(schedule, now)));
  return Number.isFinite(opens)
    ? `It waits for the maintenance window that opens at ${formatTime(opens)}.`
    : "No maintenance window ever opens. Correct disruption.maintenanceWindows.";
}

/** Parses a schedule as CronJobs do: `0/6` means every sixth, from 0 on. */
export const parseCron = (schedule: string): Cron =>
  new Cron(schedule, { timezone: "UTC", paused: true, sloppyRanges: true });
