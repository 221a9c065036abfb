/**
 * Stands between the driver and its volume. A fault stops voting at once, is named, and is probed with backoff until
 * the volume works again. Writes wait meanwhile: nothing is lost, and nothing is signed.
 */

import { StorageFaultError } from "../storage/storage-errors.ts";
import type { Entry, Store } from "../storage/types.ts";
import type { Clock } from "./io-interfaces.ts";
import type { Observer } from "./service-interfaces.ts";

export interface DiskGuard {
  readonly healthy: boolean;
  /** Kind and file of the fault, e.g. `no-space: votes.log`; "" while the volume is healthy. */
  readonly fault: string;
  /** Resolves once the entries are durable, however long the volume fails. The log keeps the order of the calls. */
  persist(entries: readonly Entry[]): Promise<void>;
  /** Does the work, and does it again after a fault of the volume, once that works. */
  retry<Result>(work: () => Promise<Result>): Promise<Result>;
  /** Takes an error of a read or an append. Returns true if it was the volume's fault and has been handled. */
  report(error: unknown): boolean;
  stop(): void;
}

export interface DiskGuardOptions {
  readonly store: Pick<Store, "persist" | "probe" | "checkVolume">;
  readonly clock: Clock;
  readonly observe: Observer;
  readonly onChange: (healthy: boolean, fault: string) => void;
}

const initialProbeMs = 100;
const maxProbeMs = 5_000;
const pollMs = 1_000;

export function createDiskGuard({ store, clock, observe, onChange }: DiskGuardOptions): DiskGuard {
  let fault = "";
  let stopped = false;
  let waiting: (() => void)[] = [];
  let cancelPoll = () => {};

  function fail(reason: string): void {
    if (fault !== "" || stopped) return;
    fault = reason;
    observe({ kind: "disk", healthy: false, fault });
    onChange(false, fault);
    clock.after(initialProbeMs, () => void probe(initialProbeMs));
  }

  async function probe(delay: number): Promise<void> {
    if (stopped) return;
    if (await store.probe()) {
      fault = "";
      observe({ kind: "disk", healthy: true, fault });
      onChange(true, fault);
      const resume = waiting;
      waiting = [];
      for (const go of resume) go();
      return;
    }
    const next = Math.min(2 * delay, maxProbeMs);
    clock.after(next, () => void probe(next));
  }

  function report(error: unknown): boolean {
    if (!(error instanceof StorageFaultError)) return stopped;
    fail(`${error.fault.kind}: ${error.fault.path}`);
    return true;
  }

  function whenHealthy(): Promise<void> {
    // While a process ends, these promises stay pending, so that nothing that waits for them continues.
    return fault === "" && !stopped ? Promise.resolve() : new Promise((resolve) => waiting.push(resolve));
  }

  async function retry<Result>(work: () => Promise<Result>): Promise<Result> {
    for (;;) {
      try {
        return await work();
      } catch (error) {
        if (!report(error)) throw error;
        await whenHealthy();
      }
    }
  }

  async function persist(entries: readonly Entry[]): Promise<void> {
    if (fault !== "" || stopped) await whenHealthy();
    await retry(async () => {
      const started = clock.now().monotonic;
      await store.persist(entries);
      observe({ kind: "stage", stage: "persist", microseconds: (clock.now().monotonic - started) * 1000 });
    });
  }

  function poll(): void {
    if (stopped) return;
    const found = fault === "" ? store.checkVolume() : undefined;
    if (found) fail(`${found.kind}: ${found.path}`);
    cancelPoll = clock.after(pollMs, poll);
  }
  cancelPoll = clock.after(pollMs, poll);

  return {
    get healthy() {
      return fault === "";
    },
    get fault() {
      return fault;
    },
    persist,
    retry,
    report,
    stop() {
      stopped = true;
      cancelPoll();
    },
  };
}
