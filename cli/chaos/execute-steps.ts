/** Carries out an experiment step by step, with any fault injector. */
import { sleep } from "../../lib/async/sleep.ts";
import type { Experiment } from "./experiment/parser.ts";
import { parseSteps, type Step } from "./experiment/steps.ts";
import type { FaultInjector } from "./injector-interface.ts";

/**
 * Injects each fault, holds it for its duration and removes it, also when `signal` aborts. Calls `onInjected` with a
 * description of each fault and its pods. Rejects when the injector fails.
 */
export async function executeSteps(
  injector: FaultInjector,
  experiment: Experiment,
  onInjected: (what: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const steps = parseSteps(experiment);
  if (typeof steps === "string") throw new Error(steps);
  await executeStep(steps);

  async function executeStep(step: Step): Promise<void> {
    if (signal.aborted) return;
    switch (step.kind) {
      case "serial":
        for (const each of step.steps) await executeStep(each);
        return;
      case "parallel":
        // Waits for all, because a failed step must not hide that others are still in force.
        for (const end of await Promise.allSettled(step.steps.map(executeStep)))
          if (end.status === "rejected") throw end.reason;
        return;
      case "pause":
        return sleep(step.ms, signal);
      case "fault": {
        const { description, end } = await injector.inject(step.fault, signal);
        onInjected(description);
        try {
          await sleep(step.fault.ms ?? 0, signal);
        } finally {
          await end();
        }
      }
    }
  }
}
