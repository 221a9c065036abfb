/**
 * Gives one process a wrong date. Processes of a machine share its clock, and Linux has no namespace for the date. So
 * this changes the result of `Date` inside the running Node process (`inspector-code-injection.ts`).
 */

import { parseDuration } from "../../cli/chaos/experiment/duration.ts";
import { isAlive } from "../../devnet/process-identity.ts";
import { textAt } from "../../operator/kube/object-types-and-accessors.ts";
import {
  commonFields,
  type Devnet,
  findUnsupportedFields,
  type Inject,
  namesOf,
  type ValidateFault,
} from "./fault-types.ts";
import { runInProcess } from "./inspector-code-injection.ts";
import { processOf } from "./pod-faults.ts";

const supportedFields = ["timeOffset", "clockIds", "containerNames", ...commonFields];

export const validateClockFault: ValidateFault = ({ spec }) => {
  const clocks = Array.isArray(spec["clockIds"]) ? spec["clockIds"] : [];
  const others = clocks.filter((clock) => clock !== "CLOCK_REALTIME");
  return [
    ...findUnsupportedFields(spec, supportedFields),
    ...others.map((clock) => `on one machine the date can be wrong, not ${clock}`),
  ];
};

export function createClockInjector(devnet: Devnet): Inject {
  return async ({ spec, ms = 0 }, { pods }) => {
    const offset = textAt(spec, "timeOffset");
    const victims = pods.map((pod) => processOf(devnet, pod));
    await Promise.all(victims.map(({ pid }) => runInProcess(pid, shiftDate, parseDuration(offset) ?? 0, ms)));
    return {
      description: `the date is off by ${offset} in ${namesOf(pods)}`,
      // A process that has ended meanwhile needs no repair.
      end: async () =>
        void (await Promise.all(victims.filter(isAlive).map(({ pid }) => runInProcess(pid, shiftDate, 0, 0)))),
    };
  };
}

/** The date is right again by itself after `ms`, in case the runner was killed. */
export function shiftDate(offset: number, ms: number): void {
  const globals = globalThis as unknown as { Date: DateConstructor; realDate?: DateConstructor };
  globals.realDate ??= globals.Date;
  const Real = globals.realDate;
  globals.Date = Real;
  if (offset === 0) return;
  const now = () => Real.now() + offset;
  const Shifted = new Proxy(Real, {
    construct: (target, args, newTarget) => Reflect.construct(target, args.length === 0 ? [now()] : args, newTarget),
    get: (target, name) => (name === "now" ? now : Reflect.get(target, name)),
  });
  globals.Date = Shifted;
  const recover = () => {
    if (globals.Date === Shifted) globals.Date = Real;
  };
  setTimeout(recover, ms + 5_000).unref();
}
