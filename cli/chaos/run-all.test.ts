import assert from "node:assert/strict";
import { expect, test } from "vitest";
import { type Bank, createLoadTarget, seed } from "../testing/load-target-fixture.ts";
import { createRecordingOutput } from "../testing/recording-output.ts";
import { readExperiments } from "./experiment-parser.ts";
import type { FaultInjector } from "./injector-interface.ts";
import type { ChaosOptions } from "./options.ts";
import { runAll } from "./run-all.ts";
import type { TargetSwarm } from "./target-swarm.ts";

const injector: FaultInjector = {
  name: "the test",
  validate: async () => [],
  inject: () => Promise.reject(new Error("the daemon is down")),
};

/** Returns the exit code and the output. */
async function killPod(bank: Bank, options: ChaosOptions): Promise<string> {
  const read = readExperiments(["pod-kill"]);
  assert(read.kind === "read");
  const subject = { ...createLoadTarget(bank, bank), swarm: "trial", injector } as unknown as TargetSwarm;
  const output = createRecordingOutput();
  const code = await runAll(read.experiments, subject, options, output, new AbortController().signal);
  return `${code}: ${output.lines.join("\n")}`;
}

test.each([true, false])("a swarm without a payer for the load is refused (dry run: %s)", async (dryRun) => {
  expect(await killPod({ funds: { USD: 100 } }, { dryRun })).toMatch(/^2: Nothing was .*\n {2}No payments can be made/);
});

test("a fault that cannot be injected is no failed hypothesis", async () => {
  const bank = { key: seed, funds: { USD: 100 } };
  expect(await killPod(bank, { dryRun: true })).toMatch(/^0: .*would disturb swarm trial/);
  expect(await killPod(bank, {})).toMatch(/^2: .*paying 0.01 USD .*not injected.*the daemon is down/s);
});
