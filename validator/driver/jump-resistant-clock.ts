/**
 * A machine's clocks without jumps ahead. Blocks get their time from the wall clock, and the chain's time never goes
 * back: if every member's clock stood a day ahead for a moment, payments would count as expired for a day. So a jump
 * counts only once it has lasted. Until then the time goes on from before it, by the monotonic clock.
 */
import type { Time } from "../../protocol/consensus/types.ts";
import type { Clock } from "./io-interfaces.ts";
import type { Observer } from "./service-interfaces.ts";

/** Largest jump ahead that counts at once, ms. Members follow each other's clocks as far (`consensus/clock-skew.ts`). */
const maxStepMs = 60_000;
/** Time after which a larger one counts, ms. */
const confirmJumpMs = 600_000;
/** Smallest change that is a jump, ms: time services correct clocks more slowly. */
const minJumpMs = 1_000;

/** Returns the same clock with a guarded `wall`. Every jump is observed. */
export function createGuardedClock(clock: Clock, observe: Observer): Clock {
  const offsetOf = ({ wall, monotonic }: Time) => wall - monotonic;
  const asleep = () => clock.suspendedMs?.() ?? 0;
  /** The wall clock minus the monotonic one, as last read and as it counts. */
  let seen = offsetOf(clock.now());
  let trusted = seen;
  /** Monotonic time of the last jump. */
  let since = 0;
  let slept = asleep();

  function recordJump(by: number, at: number): void {
    // A machine that wakes up has the right date, but its monotonic clock stood still.
    const before = slept;
    slept = asleep();
    trusted += slept - before;
    since = at;
    observe({ kind: "clock-step", milliseconds: Math.round(by) });
  }

  return {
    now() {
      const time = clock.now();
      const { wall, monotonic } = time;
      const offset = offsetOf(time);
      if (Math.abs(offset - seen) > minJumpMs) recordJump(offset - seen, monotonic);
      seen = offset;
      if (Math.abs(offset - trusted) <= maxStepMs || monotonic - since >= confirmJumpMs) trusted = offset;
      return { monotonic, wall: Math.min(wall, monotonic + trusted) };
    },
    cpuMs: () => clock.cpuMs?.() ?? 0,
    after: (milliseconds, call) => clock.after(milliseconds, call),
    yield: () => clock.yield(),
  };
}
