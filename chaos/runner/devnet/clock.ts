/**
 * Gives one process a wrong date. Processes of a machine share its clock, and Linux has no namespace for the date. So
 * this changes the result of `Date` inside the running Node process (`debugger.ts`).
 */
import { isAlive } from "../../../devnet/process-identity.ts";
import { textAt } from "../../../operator/kube/objects.ts";
import { readDuration } from "../duration.ts";
import { runInside } from "./debugger.ts";
import { besides, type Inject, type Machine, namesOf, type Refuse } from "./fault.ts";
import { processOf } from "./pods.ts";

const known = ["timeOffset", "clockIds", "mode", "value", "selector", "duration", "containerNames"];

export const refuseClock: Refuse = ({ spec }) => {
  const clocks = Array.isArray(spec["clockIds"]) ? spec["clockIds"] : [];
  const others = clocks.filter((clock) => clock !== "CLOCK_REALTIME");
  return [...besides(spec, known), ...others.map((clock) => `on one machine the date can be wrong, not ${clock}`)];
};

export function clockFaults(machine: Machine): Inject {
  return async ({ spec, ms = 0 }, { pods }) => {
    const offset = textAt(spec, "timeOffset");
    const victims = pods.map((pod) => processOf(machine, pod));
    await Promise.all(victims.map(({ pid }) => runInside(pid, shiftDate, readDuration(offset) ?? 0, ms)));
    return {
      what: `the date is off by ${offset} in ${namesOf(pods)}`,
      // A process that has ended meanwhile needs no repair.
      end: async () =>
        void (await Promise.all(victims.filter(isAlive).map(({ pid }) => runInside(pid, shiftDate, 0, 0)))),
    };
  };
}

/** The date is right again by itself after `ms`, in case the runner was killed. */
export function shiftDate(offset: number, ms: number): void {
  const place = globalThis as unknown as { Date: DateConstructor; realDate?: DateConstructor };
  place.realDate ??= place.Date;
  const Real = place.realDate;
  place.Date = Real;
  if (offset === 0) return;
  const now = () => Real.now() + offset;
  const Wrong = new Proxy(Real, {
    construct: (target, args, newTarget) => Reflect.construct(target, args.length === 0 ? [now()] : args, newTarget),
    get: (target, name) => (name === "now" ? now : Reflect.get(target, name)),
  });
  place.Date = Wrong;
  const recover = () => {
    if (place.Date === Wrong) place.Date = Real;
  };
  setTimeout(recover, ms + 5_000).unref();
}
