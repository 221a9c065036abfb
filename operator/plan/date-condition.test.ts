/** Validators whose clocks disagree with block time are not ready, which is no reason to replace or restore anything. */
import { expect, test } from "vitest";
import type { DateProblem } from "../../protocol/consensus/types.ts";
import { runningWorld, specOf } from "./model-checker/scenarios.ts";
import { now } from "./model-checker/world.ts";
import { observe } from "./model-checker/world-to-snapshot.ts";
import { plan } from "./plan.ts";
import { conditionIn, scenarioOf } from "./testing/model.ts";

const spec = specOf([2, 2, 2, 2], 4);
const scenario = scenarioOf(spec);
const seen = observe(runningWorld(scenario), scenario);

test.each<[(DateProblem | "unready")[], string]>([
  [["ahead"], "QuorumVoting"],
  [["ahead", "ahead"], "ChainAheadOfClocks"],
  [["ahead", "unready"], "ChainAheadOfClocks"],
  [["ahead", "ahead", "ahead", "ahead"], "ChainAheadOfClocks"],
  [["unconfirmed", "ahead"], "DateUnconfirmed"],
  [["confirmed", "confirmed", "unconfirmed", "unconfirmed"], "DateUnconfirmed"],
  [["ahead", "unready", "unready"], "QuorumLost"],
])("with %j among four seats, the operator says %s and touches no pod", (problems, reason) => {
  const problemOf = (name: string) => problems[seen.pods.findIndex((pod) => pod.name === name)];
  const pods = seen.pods.map((pod) => ({ ...pod, ready: problemOf(pod.name) === undefined }));
  const reports = seen.reports.map((report) => {
    const dateProblem = problemOf(report.identity);
    return dateProblem && dateProblem !== "unready" ? { ...report, dateProblem } : report;
  });
  const planned = plan(spec, { ...seen, pods, reports }, now);
  expect(conditionIn(planned, "QuorumAvailable")?.reason).toBe(reason);
  expect(planned.actions.filter(({ kind }) => !kind.endsWith("-budget"))).toEqual([]);
});
