/**
 * Runs one experiment under a steady load: waits for the steady state, injects the fault for its time, waits for the
 * recovery, and checks safety.
 */

import { messageOf } from "../../operator/kube/api-client.ts";
import { watchGaps } from "../live/load/commit-gaps.ts";
import { startLoad } from "../live/load/load-generator.ts";
import { describePayments } from "../live/load/payer.ts";
import { executeSteps } from "./execute-steps.ts";
import type { Experiment } from "./experiment-parser.ts";
import { readSymptoms } from "./pod-logs.ts";
import { evaluateHypothesis, type Result } from "./result.ts";
import { checkSafety } from "./safety-checks.ts";
import { awaitSteadyState } from "./steady-state.ts";
import type { TargetSwarm } from "./target-swarm.ts";

/** Interval between messages of ten payments, ms: enough for continuous blocks, and little load for the machines. */
const loadIntervalMs = 250;

export async function runExperiment(
  experiment: Experiment,
  subject: TargetSwarm,
  onProgress: (line: string) => void,
  signal: AbortSignal,
): Promise<Result> {
  const { view, injector } = subject;
  const { bounds } = experiment;
  const load = await startLoad(subject, loadIntervalMs).catch(messageOf);
  if (typeof load === "string") return { kind: "not-injected", experiment, reason: load };
  onProgress(`paying ${describePayments(load.payer)}; waiting for the steady state`);
  const baseline = watchGaps(subject);
  // The swarm may still be recovering from something else.
  const before = await awaitSteadyState(view, bounds.recovery, signal);
  const baselineGap = { commit: baseline.commit(), settlement: baseline.settlement() };
  baseline.stop();
  const unsteady =
    before.kind !== "healthy"
      ? before.reason
      : baselineGap.commit > bounds.commitGap || baselineGap.settlement > bounds.settlementGap
        ? `gaps of ${baselineGap.commit} ms between commits and ${baselineGap.settlement} ms between settlements`
        : "";
  if (unsteady !== "") {
    await load.stop();
    return { kind: "not-steady", experiment, reason: unsteady };
  }

  const gaps = watchGaps(subject);
  const injected: string[] = [];
  const began = performance.now();
  const onInjected = (what: string) => {
    injected.push(what);
    onProgress(what);
  };
  try {
    await executeSteps(injector, experiment, onInjected, signal);
  } catch (error) {
    gaps.stop();
    await load.stop();
    return { kind: "not-injected", experiment, reason: messageOf(error) };
  }
  const durationMs = Math.round(performance.now() - began);
  onProgress("fault removed; waiting for every seat and region");
  // A new signal, because the fault is already removed: a person who interrupts still gets the result.
  const after = await awaitSteadyState(view, bounds.recovery, new AbortController().signal);
  const measured = { commitGap: gaps.commit(), settlementGap: gaps.settlement() };
  gaps.stop();
  await load.stop();
  const safety = await checkSafety(subject, load);
  const symptoms = await readSymptoms(subject, performance.timeOrigin + began);
  const recovery = after.kind === "healthy" ? Math.round(after.ms) : undefined;
  const measurements = { ...measured, recovery, unhealthyReason: after.kind === "healthy" ? "" : after.reason };
  const verdict = evaluateHypothesis(bounds, safety, measurements);
  return { kind: "done", experiment, injected, symptoms, durationMs, safety, measurements, ...verdict };
}
