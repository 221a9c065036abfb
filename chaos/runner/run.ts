/**
 * Runs one experiment under a steady load: waits for the steady state, injects the fault for its time, waits for the
 * recovery, and checks safety.
 */
import { watchGaps } from "../../devnet/load/gaps.ts";
import { startLoad } from "../../devnet/load/load.ts";
import type { Experiment } from "./experiment.ts";
import { perform } from "./perform.ts";
import { type Result, verdictOf } from "./result.ts";
import { checkSafety } from "./safety.ts";
import { awaitWhole } from "./steady-state.ts";
import type { Subject } from "./subject.ts";

/** Interval between messages of ten payments, ms: enough for continuous blocks, and little load for the machines. */
const loadEveryMs = 250;

export async function run(
  experiment: Experiment,
  subject: Subject,
  tell: (line: string) => void,
  signal: AbortSignal,
): Promise<Result> {
  const { view, injector } = subject;
  const { bounds } = experiment;
  const load = await startLoad(subject, loadEveryMs).catch(sentenceOf);
  if (typeof load === "string") return { kind: "not-injected", experiment, reason: load };
  const calm = watchGaps(subject);
  // The swarm may still be recovering from something else.
  const before = await awaitWhole(view, bounds.recovery, signal);
  const calmGap = { commit: calm.commit(), settlement: calm.settlement() };
  calm.stop();
  const unsteady =
    before.kind !== "whole"
      ? before.reason
      : calmGap.commit > bounds.commitGap || calmGap.settlement > bounds.settlementGap
        ? `gaps of ${calmGap.commit} ms between commits and ${calmGap.settlement} ms between settlements`
        : "";
  if (unsteady !== "") {
    await load.stop();
    return { kind: "not-steady", experiment, reason: unsteady };
  }

  const gaps = watchGaps(subject);
  const injected: string[] = [];
  const began = performance.now();
  try {
    await perform(
      injector,
      experiment,
      (what) => {
        injected.push(what);
        tell(what);
      },
      signal,
    );
  } catch (error) {
    gaps.stop();
    await load.stop();
    return { kind: "not-injected", experiment, reason: sentenceOf(error) };
  }
  const lasted = Math.round(performance.now() - began);
  tell("over; waiting for every seat and region");
  // A new signal, because the fault is already removed: a person who interrupts still gets the result.
  const after = await awaitWhole(view, bounds.recovery, new AbortController().signal);
  const measured = { commitGap: gaps.commit(), settlementGap: gaps.settlement() };
  gaps.stop();
  await load.stop();
  const safety = await checkSafety(subject, load);
  const recovery = after.kind === "whole" ? Math.round(after.ms) : undefined;
  const figures = { ...measured, recovery, missing: after.kind === "whole" ? "" : after.reason };
  return { kind: "done", experiment, injected, lasted, safety, figures, ...verdictOf(bounds, safety, figures) };
}

const sentenceOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));
