/** The operator is killed in the middle of its work, which its successors finish. `SEED=N` repeats a run's choices. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, onTestFinished } from "vitest";
import { findDoubleVotes } from "../../cli/chaos/double-votes.ts";
import { createRandom } from "../../lib/random.ts";
import { scaleInterval, withHangLimit } from "../../lib/testing/cpu-speed-clock.ts";
import type { ValidatorSwarmStatus } from "../../operator/api/status.ts";
import { recordBound } from "../../testkit/bounds.ts";
import { startDevnetProcess } from "../../testkit/docs/devnet-process.ts";
import { underLoad } from "../../testkit/faults/load.ts";
import { launchWithOperatorProcess, type OperatorProcess } from "../../testkit/faults/operator-process.ts";
import { buildReleaseImage, nextRelease } from "../../testkit/releases/builds.ts";
import { scenario, useLogDirectory } from "../../testkit/scenario.ts";
import { sized } from "../../testkit/size.ts";
import { orderRollback } from "../../testkit/swarm/changes.ts";
import { reservePorts } from "../../testkit/swarm/ports.ts";
import { isSteady } from "../../testkit/swarm/status.ts";
import type { Swarm } from "../../testkit/swarm/swarm.ts";
import { root } from "../../tools/image/bundle.ts";
import { followIdentity } from "./lost-identity.ts";
import { logVotes, validatorsOnly } from "./specs.ts";

const seed = Number(process.env["SEED"] ?? Date.now() % 1_000_000);
const random = createRandom(seed);
console.log(`seed ${seed}`);
const directory = useLogDirectory("killed-devnet-");

/** An operator lives for one to so many of the writes on which a plan depends. */
const maxWrites = sized({ usual: 8, long: 1 });
/** From one write to the next, against hangs. */
const stepTimeoutMs = 30_000;

/** Starts one short-lived operator after the other until the status is as described. Returns how many died. */
async function crashUntil(
  swarm: Swarm,
  operator: OperatorProcess,
  holds: (status: ValidatorSwarmStatus) => boolean,
): Promise<number> {
  const lastWrites: string[] = [];
  const isOver = () => holds(swarm.status()!);
  const stopWatching = swarm.watch(() => void (isOver() && operator.kill()));
  while (!isOver()) {
    const writes = 1 + Math.floor(random() * maxWrites);
    const late = () => `a write after ${lastWrites.at(-1)}. ${JSON.stringify(swarm.status())}`;
    lastWrites.push(await withHangLimit(writes * stepTimeoutMs, late, operator.run(writes)));
  }
  stopWatching();
  expect(lastWrites.filter(Boolean), "writes after which an operator died").not.toEqual([]);
  return lastWrites.length;
}

/** Returns a ready swarm whose operator is dead. */
async function startAndKill(spec: object = {}) {
  const { swarm, operator } = await launchWithOperatorProcess({ ...validatorsOnly, ...logVotes, ...spec });
  await Promise.race([operator.run(), swarm.ready()]);
  await operator.kill();
  return { swarm, operator };
}

scenario("operator, API server and kubelet are killed eight times while a swarm comes up", async () => {
  const ports = await reservePorts();
  onTestFinished(ports.release);
  const args = ["devnet/start.ts", "--no-sample", "--port-base", String(ports.base)];
  const env = { ...process.env, SWARM_DIR: directory };
  for (let start = 1; start <= 8; start++) {
    const timeout = scaleInterval(200 + random() * 500 * start);
    const child = spawn(process.execPath, args, { cwd: root, env, stdio: "ignore", timeout, killSignal: "SIGKILL" });
    expect(await once(child, "exit")).toEqual([null, "SIGKILL"]);
  }
  const devnet = await startDevnetProcess(directory, ports.base, root, ["--no-sample"]);
  const generations = [...devnet.processes().keys()].flatMap((pod) => /g\d+$/.exec(pod) ?? []);
  expect(await devnet.stop()).toBe(0);
  expect(generations).toEqual(["g1", "g1", "g1", "g1"]);
});

scenario(
  "the operator is killed again and again while seats are added and removed, and a volume vanishes",
  async () => {
    const { swarm, operator } = await startAndKill();
    let deaths = 0;
    for (const replicas of [sized({ usual: 5, long: 7 }), 4]) {
      await swarm.patchSpec({ replicas });
      deaths += await crashUntil(swarm, operator, (status) => isSteady(status) && status.seats.length === replicas);
    }
    const victim = swarm.validator(1);
    const identity = victim.name;
    const lost = await followIdentity(swarm, victim);
    victim.loseVolume();
    deaths += await crashUntil(swarm, operator, (status) => isSteady(status) && victim.name !== identity);
    await Promise.race([operator.run(), lost.expectReplaced()]);
    return `killed ${deaths} times`;
  },
);

scenario("the operator is killed again and again through a promotion and its rollback, under load", async () => {
  const { swarm, operator } = await startAndKill({
    rollout: { strategy: "BlueGreen", shadow: { minBlocks: 10, minPayments: 100 }, rollbackWindowSeconds: 3_600 },
  });
  const { image } = await buildReleaseImage(nextRelease, swarm.directory);
  let deaths = 0;
  const { commitGapMs, summary, lastSettledMs } = await underLoad(
    swarm,
    { intervalMs: 800, paymentsPerMessage: 1_000 },
    async () => {
      await swarm.patchSpec({ image });
      deaths += await crashUntil(swarm, operator, ({ rollout }) => rollout?.stage === "Promoted");
      await orderRollback(swarm);
      deaths += await crashUntil(swarm, operator, ({ rollout }) => rollout?.previous === undefined);
      await Promise.race([operator.run(), swarm.waitForStatus("nothing is left to do", isSteady, 60_000)]);
    },
  );
  expect(findDoubleVotes(swarm.logs())).toEqual([]);
  recordBound("faults/rollout-load-settles", lastSettledMs);
  recordBound("faults/killed-operator-commit-gap", commitGapMs);
  return `killed ${deaths} times; ${summary}`;
});
