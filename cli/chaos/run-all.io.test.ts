import assert from "node:assert/strict";
import { expect, test } from "vitest";
import { swarmLabels } from "../../operator/objects/names.ts";
import { type Bank, createLoadTarget, seed } from "../testing/load-target-fixture.ts";
import { createRecordingOutput } from "../testing/recording-output.ts";
import { readExperiments } from "./experiment/parser.ts";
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
async function run(name: string, bank: Bank, options: ChaosOptions, parts: object = {}): Promise<string> {
  const read = readExperiments([name]);
  assert(read.kind === "read");
  const subject = {
    ...createLoadTarget(bank, bank),
    swarm: "trial",
    pods: () => [],
    injector,
    ...parts,
  } as unknown as TargetSwarm;
  const output = createRecordingOutput();
  // This swarm makes no blocks, so its gaps are as long as the test takes.
  const bounds = { commitGap: 600_000, settlementGap: 600_000, recovery: 600_000 };
  const experiments = read.experiments.map((each) => ({ ...each, bounds }));
  const code = await runAll(experiments, subject, options, output, new AbortController().signal);
  return `${code}: ${output.lines.join("\n")}`;
}

test.each([true, false])("a swarm without a payer for the load is refused (dry run: %s)", async (dryRun) => {
  expect(await run("pod-kill", { funds: { USD: 100 } }, { dryRun })).toMatch(
    /^2: Nothing was .*\n {2}No payments can be made/,
  );
});

test.concurrent("a fault that cannot be injected is no failed hypothesis", async () => {
  const bank = { key: seed, funds: { USD: 100 } };
  expect(await run("pod-kill", bank, { dryRun: true })).toMatch(/^0: .*would disturb swarm trial/);
  expect(await run("pod-kill", bank, {})).toMatch(/^2: .*paying 0.01 USD .*not injected.*the daemon is down/s);
});

test.concurrent("a fault that never arrives, and a log that cannot be read, make a result inconclusive", async () => {
  const report = await run(
    "pod-kill",
    { key: seed, funds: { USD: 100 } },
    {},
    {
      injector: { ...injector, inject: async () => ({ description: "nothing", end: async () => {} }) },
      pods: () => [{ metadata: { name: "ann", uid: "1", labels: swarmLabels("trial", "validator") } }],
      api: { stream: async () => ({ kind: "failed", failure: { message: "no kubelet" } }) },
      namespace: "bank",
    },
  );
  expect(report).toMatch(/^7: .*inconclusive.*double votes are unknown/s);
  expect(report).toContain("restarts +1 was not seen");
  expect(report).toContain("the log of ann cannot be read: no kubelet");
});

test("the loss of the primary is refused in a swarm without one", async () => {
  expect(await run("primary-loss", { key: seed, funds: { USD: 100 } }, {})).toMatch(
    /^2: Nothing was .*\n {2}primary-loss needs exactly one region of swarm trial with the role Primary/,
  );
});
