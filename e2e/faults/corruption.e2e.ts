/** Bytes change under running validators: no answer is wrong, an alert names the seat, and it returns by itself. */
import { execFileSync } from "node:child_process";
import { closeSync, fstatSync, openSync, readdirSync, readSync, writeFileSync, writeSync } from "node:fs";
import { join } from "node:path";
import { ConnectError } from "@connectrpc/connect";
import { describe, expect } from "vitest";
import { findUnsettled, type Load } from "../../cli/live/load/load-generator.ts";
import { startStopwatch } from "../../lib/testing/cpu-speed-clock.ts";
import { GetMessageResponse_State as State } from "../../protocol/proto/validator/v1/validator_pb.js";
import { recordBound, timeBound } from "../../testkit/bounds.ts";
import { underLoad } from "../../testkit/faults/load.ts";
import { install } from "../../testkit/programs/programs.ts";
import { scenario, useSwarm } from "../../testkit/scenario.ts";
import { waitUntilReconciled } from "../../testkit/swarm/changes.ts";
import type { Validator } from "../../testkit/swarm/pods.ts";
import type { Swarm } from "../../testkit/swarm/swarm.ts";
import { eventually } from "../../testkit/wait.ts";
import { validatorsOnly } from "./specs.ts";

/** Files of remembered ids come with the first checkpoint. */
const spec = { ...validatorsOnly, consensus: { checkpointInterval: 100 } };
const load = { intervalMs: 200, paymentsPerMessage: 20 };
const rulesFile = join(import.meta.dirname, "../../tools/monitoring/prometheus/rules.yaml");
// Before any swarm runs: a first installation blocks this process, and with it the operator.
const promtool = install("promtool");

type Folder = "log" | "checkpoints" | "ids";

/** Flips a bit in every page of every file in the folder, in place. */
function damage(folder: string): void {
  for (const name of readdirSync(folder).filter((each) => /\.(log|checkpoint|ids)$/.test(each))) {
    const file = openSync(join(folder, name), "r+");
    const byte = Buffer.alloc(1);
    for (let offset = 200, { size } = fstatSync(file); offset < size; offset += 4_096) {
      readSync(file, byte, 0, 1, offset);
      writeSync(file, Buffer.of(byte[0]! ^ 1), 0, 1, offset);
    }
    closeSync(file);
  }
}

const eventsOf = (swarm: Swarm, identity: string, event: string) =>
  swarm
    .pod(identity)
    .logs()
    .filter((line) => line.includes(`"event":"${event}"`))
    .map((line) => JSON.parse(line));

/** Returns what a validator says about each message: its state and height, or undefined if the call fails. */
function ask({ settlement }: Pick<Validator, "settlement">, { payer }: Load, ids: readonly Uint8Array[]) {
  const answers = ids.map((messageIdHash) =>
    settlement.getMessage({ institution: payer.institution, messageIdHash }, { timeoutMs: 5_000 }).then(
      ({ state, height }) => `${State[state]} ${height}`,
      (error: unknown) => (error instanceof ConnectError ? undefined : Promise.reject(error)),
    ),
  );
  return Promise.all(answers);
}

/** Damages a volume, waits until its validator says so, and asks it again. Returns figures. */
async function corrupt(swarm: Swarm, victim: Validator, folder: Folder, running: Load): Promise<string> {
  const { name, settlement } = victim;
  const ids = [...running.acknowledged.values()].slice(0, 16);
  const link = swarm.view.links.find(({ seat }) => seat === victim.seat)!;
  await eventually(async () => expect(await findUnsettled(link, running.payer, ids)).toEqual([]));
  const sign = await running.series.signerFor(swarm);
  const before = await ask({ settlement }, running, ids);
  expect(eventsOf(swarm, name, "storage-corrupt")).toEqual([]);

  const watch = startStopwatch();
  damage(join(victim.volume(), folder));
  const event = { file: expect.stringContaining(`/${folder}/`), offset: expect.any(Number) };
  await timeBound("faults/corruption-found", () =>
    eventually(() => expect(eventsOf(swarm, name, "storage-corrupt")[0]).toMatchObject(event)),
  );
  const foundMs = Math.round(watch().scaledMs);

  const after = await ask({ settlement }, running, ids);
  expect(after.map((answer, i) => answer ?? before[i])).toEqual(before);
  // A validator that executed these again would get another state root.
  await Promise.allSettled(ids.map((_, n) => settlement.submit({ message: sign(n).bytes }, { timeoutMs: 5_000 })));
  return `found after ${foundMs} ms, ${after.filter((answer) => !answer).length} of ${ids.length} answers refused`;
}

/** Evaluates the shipped rules on one scrape of the operator, as if the replaced pods had never been scraped. */
async function expectAlerts(swarm: Swarm, seats: readonly string[]): Promise<void> {
  const { text } = await swarm.cluster.metrics.scrape();
  const series = text.match(/^operator_seat_\w+\{.*\} \S+$/gm) ?? [];
  const test = {
    input_series: series.map((line) => ({ series: line.split(" ")[0], values: line.split(" ")[1] })),
    promql_expr_test: seats.map((seat) => ({
      expr: `count(ALERTS{alertname="ValidatorStorageCorrupt",alertstate="firing",seat="${seat}"})`,
      eval_time: "10m",
      exp_samples: [{ labels: "{}", value: 1 }],
    })),
  };
  const file = join(swarm.site.directory, "alerts.test.json");
  writeFileSync(file, JSON.stringify({ rule_files: [rulesFile], tests: [test] }));
  execFileSync(promtool, ["test", "rules", file]);
}

/** `underLoad` checks that every payment settles, and that all seats end with the same state root. */
async function corruptUnderLoad(swarm: Swarm, seats: readonly number[], folder: Folder): Promise<string> {
  const victims = seats.map((seat) => swarm.validator(seat));
  const identities = victims.map(({ name }) => name);
  const powers = () => swarm.view.seats.map(({ power }) => power);
  const before = powers();
  const figures: string[] = [];
  const { lastSettledMs, summary } = await underLoad(swarm, load, async (running) => {
    const hasCheckpoint = (victim: Validator) => readdirSync(join(victim.volume(), "checkpoints")).length > 0;
    await eventually(() => expect(victims.every(hasCheckpoint) && running.acknowledged.size >= 16).toBe(true), 90_000);
    const watch = startStopwatch();
    figures.push(...(await Promise.all(victims.map((victim) => corrupt(swarm, victim, folder, running)))));
    const areReplaced = () => victims.every(({ name }) => !identities.includes(name));
    const replacing = startStopwatch();
    await swarm.waitForStatus("the identities are replaced", areReplaced, victims.length * 120_000);
    recordBound("faults/corrupt-replaced", replacing().scaledMs / victims.length);
    await timeBound("faults/corrupt-reconciled", () => waitUntilReconciled(swarm));
    figures.push(`back after ${Math.round(watch().scaledMs)} ms`);
  });
  recordBound("faults/load-settles", lastSettledMs);
  expect(powers()).toEqual(before);
  for (const { name } of swarm.validators()) expect(eventsOf(swarm, name, "storage-corrupt"), name).toEqual([]);
  expect(
    [...swarm.logs().values()].flat().filter((line) => /"event":"(equivocation|signing-refused)"/.test(line)),
  ).toEqual([]);
  await expectAlerts(
    swarm,
    victims.map(({ seat }) => seat),
  );
  return [...figures, summary].join("; ");
}

describe("four seats", () => {
  const shared = useSwarm("quickstart", spec);
  for (const [seat, folder] of (["log", "checkpoints", "ids"] as const).entries())
    scenario(`bytes change in a validator's ${folder}`, async () => corruptUnderLoad(await shared(), [seat], folder));
});

describe("three seats that tolerate one crash", () => {
  const shared = useSwarm("quickstart", {
    ...spec,
    replicas: 3,
    faultModel: "Crash",
    regions: [{ name: "eu-west" }, { name: "us-east" }, { name: "ap-south" }],
    consensus: { ...spec.consensus, coverage: null },
  });
  scenario("two logs are damaged at once", async () => corruptUnderLoad(await shared(), [0, 1], "log"));
});
