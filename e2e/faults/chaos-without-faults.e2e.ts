/** The control of `chaos.e2e.ts`: on a real swarm, no experiment of `chaos/` holds if its fault never arrives. */
import assert from "node:assert/strict";
import { expect } from "vitest";
import { startTemporaryDevnet } from "../../chaos/devnet/connect.ts";
import { type Experiment, readExperiments } from "../../cli/chaos/experiment/parser.ts";
import { readShippedExperiments } from "../../cli/chaos/experiment/shipped-experiments.ts";
import type { FaultInjector } from "../../cli/chaos/injector-interface.ts";
import { runAll } from "../../cli/chaos/run-all.ts";
import { exitCodes } from "../../cli/output/exit-codes.ts";
import { createRecordingOutput } from "../../cli/testing/recording-output.ts";
import { copyExperiments } from "../../testkit/faults/chaos-experiments.ts";
import { scenario } from "../../testkit/scenario.ts";

const { signal } = new AbortController();
/** Experiments that run at a time. They cannot disturb each other, but each adds its load. */
const concurrency = 3;

const injector: FaultInjector = {
  name: "an injector that does nothing",
  validate: async () => [],
  inject: async () => ({ description: "nothing", end: async () => {} }),
};

function shorten(experiment: Experiment): Experiment {
  const toOneSecond = (field: string, value: unknown) => (field === "duration" || field === "deadline" ? "1s" : value);
  return { ...experiment, spec: JSON.parse(JSON.stringify(experiment.spec), toOneSecond) };
}

scenario("with an injector that does nothing, every experiment is inconclusive", async () => {
  const names = [...readShippedExperiments().keys()];
  const read = readExperiments(copyExperiments(names));
  assert(read.kind === "read", JSON.stringify(read));
  const opened = await startTemporaryDevnet(read.experiments, signal);
  assert(opened.kind === "open", JSON.stringify(opened));
  const subject = { ...opened.subject, injector };

  const output = { ...createRecordingOutput(), json: true };
  const shares = Map.groupBy(read.experiments.map(shorten), (_, i) => i % concurrency);
  const codes = await Promise.all(shares.values().map((share) => runAll(share, subject, {}, output, signal)));

  const results = output.lines.filter((line) => line.startsWith("{")).map((line) => JSON.parse(line));
  const found = results.map(({ name, verdict, symptom }) => [name, `${verdict}: ${symptom?.state}`]);
  // The devnet has no metrics API.
  const expected = names.map((name) => [name, `inconclusive: ${name.endsWith("-stress") ? "unknown" : "absent"}`]);
  expect(Object.fromEntries(found), output.lines.join("\n")).toEqual(Object.fromEntries(expected));
  expect(new Set(codes)).toEqual(new Set([exitCodes.inconclusive]));
  return results.map(({ name, symptom }) => `${name}: ${symptom.detail}`).join("\n");
});
