/** Measures leader reputation in virtual time (docs/internals/leader-reputation.md). */
import { join } from "node:path";
import { expect, test } from "vitest";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { lazy } from "../../../testkit/scenario.ts";
import type { Experiment, Outcome } from "./leader-experiment.ts";
import { modelReputation } from "./reputation-model.ts";

async function run(experiment: Experiment): Promise<Outcome> {
  const signatures = join(import.meta.dirname, "../../../validator/simulator/signatures/install.ts");
  const program = join(import.meta.dirname, "leader-experiment.ts");
  const argument = JSON.stringify(experiment);
  const { code, stdout, stderr } = await runProcess(process.execPath, ["--import", signatures, program, argument]);
  expect(code, stderr).toBe(0);
  console.log(argument, stdout.trim());
  return JSON.parse(stdout);
}

const blocks = [128, 400] as const;
const healthy = lazy(() => run({ blocks }));

// Virtual time does not depend on the load of the host.
test.concurrent("a healthy swarm demotes no member, despite idling, bursts, restarts and clock errors", async () => {
  for (const { epochs, lowestScore } of [await healthy(), await run({ blocks: [0, 50], afterwards: "turbulence" })]) {
    expect(epochs).toEqual([]);
    expect(lowestScore).toBeGreaterThanOrEqual(60);
  }
});

test.concurrent.each(["slow", "mute"] as const)(
  "p90 recovers from a %s leader within 128 blocks, and it returns once repaired",
  async (fault) => {
    const off = await run({ fault, blocks: [16, 100], parameters: { reputationMargin: 0 } });
    expect(off.epochs).toEqual([]);
    expect(off.p90).toBeGreaterThan(1.3 * (await healthy()).p90);
    const { p90, epochs } = await run({ fault, blocks, afterwards: "repair" });
    expect(epochs.map(({ demoted }) => demoted)).toEqual([[expect.stringContaining("seat-3")], []]);
    expect(epochs[0]?.height).toBeLessThanOrEqual(128);
    expect(p90).toBeLessThanOrEqual(1.15 * (await healthy()).p90);
  },
);

test.concurrent("a distant leader is demoted", async () => {
  const { epochs } = await run({ fault: "far", blocks: [128, 20] });
  expect(epochs.map(({ demoted }) => demoted)).toEqual([[expect.stringContaining("seat-3")]]);
});

test.each([
  [4, 1],
  [16, 5],
  [150, 49],
])("of %i members, %i that collude gain few views", (members, faulty) => {
  const views = 100_000;
  const framing = modelReputation(members, faulty, views, (leader, reporter) => reporter && !leader);
  const covering = modelReputation(members, faulty, views, (leader, reporter) => leader !== reporter);
  console.log(members, JSON.stringify({ framing, covering }));
  expect(framing.faultyShare).toBeLessThan(faulty / members + 0.04);
  expect(covering.faultyShare).toBeLessThan(0.1);
  expect(Math.max(framing.epochs, covering.epochs)).toBeLessThanOrEqual(42);
});

test.each([1, 15])("%i slow leaders of 150 are demoted within 5,000 blocks", (faulty) => {
  const { learnedAt } = modelReputation(150, faulty, 5_000, (leader) => leader);
  console.log(`${faulty} of 150: ${learnedAt} blocks`);
  expect(learnedAt).toBeLessThan(5_000);
});
