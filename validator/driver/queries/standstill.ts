/**
 * Detects that no blocks are made, or that they leave out messages accepted here. Clients and probes are then told so,
 * and no message is accepted.
 */
import type { Clock } from "../ports.ts";

export interface Standstill {
  /** The reason as a sentence; "" while payments are ordered. */
  readonly reason: string;
  /** Records that a block became final. */
  moved(): void;
  stop(): void;
}

export interface StandstillOptions {
  readonly clock: Clock;
  /** Interval at which an idle swarm makes a block, ms. */
  readonly idleInterval: () => number;
  /** Monotonic time since when this member's oldest batch has waited for a block; undefined if none waits. */
  readonly waitingSince: () => number | undefined;
  readonly onChange: () => void;
}

/** Longest normal delay, ms: several failing leaders in a row take less. */
const patienceMs = 5_000;
const lookMs = 1_000;

export function createStandstill({ clock, idleInterval, waitingSince, onChange }: StandstillOptions): Standstill {
  let movedAt = clock.now().monotonic;
  let told = "";

  function reason(): string {
    const now = clock.now().monotonic;
    if (now - movedAt > idleInterval() + patienceMs) return "no block becomes final";
    return now - (waitingSince() ?? now) > patienceMs ? "payments wait too long for a block" : "";
  }

  function look(): void {
    cancel = clock.after(lookMs, look);
    if (reason() === told) return;
    told = reason();
    onChange();
  }
  let cancel = clock.after(lookMs, look);

  return {
    get reason() {
      return reason();
    },
    moved() {
      movedAt = clock.now().monotonic;
    },
    stop: () => cancel(),
  };
}
