/**
 * Runs one experiment under a steady load: waits for the steady state, observes the undisturbed swarm, injects the
 * fault for its time, waits for the recovery, and checks safety and the symptom.
 */

import { sleep } from "../../lib/async/sleep.ts";
import { messageOf } from "../../operator/kube/api-client.ts";
import { watchGaps } from "../live/load/commit-gaps.ts";
import { startLoad } from "../live/load/load-generator.ts";
import { describePayments } from "../live/load/payer.ts";
import { executeSteps } from "./execute-steps.ts";
import type { Experiment } from "./experiment/parser.ts";
import { faultsOf, parseSteps } from "./experiment/steps.ts";
import { evaluateHypothesis, type NotRun, type Observed, type Result } from "./result.ts";
import { checkSafety } from "./safety-checks.ts";
import { awaitSteadyState } from "./steady-state.ts";
import { evaluateSymptom } from "./symptoms/evaluation.ts";
import { watchSymptom } from "./symptoms/watch.ts";
import type { TargetSwarm } from "./target-swarm.ts";

/** Interval between messages of ten payments, ms: enough for continuous blocks, and little load for the machines. */
const loadIntervalMs = 250;
/** The symptom must be absent for as long as the longest fault lasts, within these limits, ms. */
const baselineLimits = { min: 3_000, max: 10_000 };

export async function runExperiment(
  experiment: Experiment,
  subject: TargetSwarm,
  onProgress: (line: string) => void,
  signal: AbortSignal,
): Promise<Result> {
  const load = await startLoad(subject, loadIntervalMs).catch(messageOf);
  if (typeof load === "string") return { kind: "not-injected", experiment, reason: load };
  onProgress(`paying ${describePayments(load.payer)}; waiting for the steady state`);
  const observed = await disturb(experiment, subject, onProgress, signal).finally(load.stop);
  if (observed.kind !== "done") return { ...observed, experiment };
  const safety = await checkSafety(subject, load);
  const verdict = evaluateHypothesis(experiment.bounds, safety, observed.measurements, observed.symptom);
  return { ...observed, experiment, safety, ...verdict };
}

async function disturb(
  experiment: Experiment,
  subject: TargetSwarm,
  onProgress: (line: string) => void,
  signal: AbortSignal,
): Promise<NotRun | Observed> {
  const unsteady = await checkSteadyState(experiment, subject, signal);
  if (unsteady !== "") return { kind: "not-steady", reason: unsteady };
  await using watch = await watchSymptom(subject, experiment.symptom);
  await sleep(baselineMsOf(experiment), signal);
  const before = await watch.endPeriod();
  if (signal.aborted) return { kind: "not-injected", reason: "interrupted" };

  const gaps = watchGaps(subject);
  const injected: string[] = [];
  const began = performance.now();
  const onInjected = (what: string) => {
    injected.push(what);
    onProgress(what);
  };
  try {
    await executeSteps(subject.injector, experiment, onInjected, signal);
  } catch (error) {
    gaps.stop();
    return { kind: "not-injected", reason: messageOf(error) };
  }
  const durationMs = Math.round(performance.now() - began);
  onProgress("fault removed; waiting for every seat and region");
  // A new signal, because the fault is already removed: a person who interrupts still gets the result.
  const after = await awaitSteadyState(subject.view, experiment.bounds.recovery, new AbortController().signal);
  const measurements = {
    commitGap: gaps.commit(),
    settlementGap: gaps.settlement(),
    recovery: after.kind === "healthy" ? Math.round(after.ms) : undefined,
    unhealthyReason: after.kind === "healthy" ? "" : after.reason,
  };
  gaps.stop();
  // The recovery counts too: a kill is over at once, and its symptom follows.
  const symptom = evaluateSymptom(experiment.symptom, before, await watch.endPeriod());
  return { kind: "done", injected, durationMs, measurements, symptom };
}

/** Waits for the swarm, which may still be recovering from something else. Returns why it is not steady, or "". */
async function checkSteadyState({ bounds }: Experiment, subject: TargetSwarm, signal: AbortSignal): Promise<string> {
  const gaps = watchGaps(subject);
  const state = await awaitSteadyState(subject.view, bounds.recovery, signal);
  const commitGap = gaps.commit();
  const settlementGap = gaps.settlement();
  gaps.stop();
  if (state.kind !== "healthy") return state.reason;
  if (commitGap <= bounds.commitGap && settlementGap <= bounds.settlementGap) return "";
  return `gaps of ${commitGap} ms between commits and ${settlementGap} ms between settlements`;
}

function baselineMsOf(experiment: Experiment): number {
  const steps = parseSteps(experiment);
  const durations = typeof steps === "string" ? [] : faultsOf(steps).map(({ ms = 0 }) => ms);
  return Math.min(baselineLimits.max, Math.max(baselineLimits.min, ...durations));
}
