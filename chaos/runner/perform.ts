/** Carries out an experiment step by step, with any fault injector. */
import { pause } from "../../lib/async/sleep.ts";
import type { Experiment } from "./experiment.ts";
import type { FaultInjector } from "./injector.ts";
import { type Step, stepsOf } from "./steps.ts";

/**
 * Injects the faults, keeps each as long as the experiment says, and removes it, also when `signal` aborts. Calls
 * `tell` with each injected fault and its pods. Rejects with a sentence when the injector fails.
 */
export async function perform(
  injector: FaultInjector,
  experiment: Experiment,
  tell: (what: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const steps = stepsOf(experiment);
  if (typeof steps === "string") throw new Error(steps);
  await take(steps);

  async function take(step: Step): Promise<void> {
    if (signal.aborted) return;
    switch (step.kind) {
      case "serial":
        for (const each of step.steps) await take(each);
        return;
      case "parallel":
        // Waits for all, because a failed step must not hide that others are still in force.
        for (const end of await Promise.allSettled(step.steps.map(take)))
          if (end.status === "rejected") throw end.reason;
        return;
      case "pause":
        return pause(step.ms, signal);
      case "fault": {
        const { what, end } = await injector.inject(step.fault, signal);
        tell(what);
        try {
          await pause(step.fault.ms ?? 0, signal);
        } finally {
          await end();
        }
      }
    }
  }
}
