/**
 * `npm run e2e:operator`: kills the devnet's operator and validators at random moments, and removes volumes. Takes
 * about 5 minutes. `SEED=N` reproduces a run's timing.
 */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { afterAll, expect } from "vitest";
import { lastVotes, votesAfter } from "../../../chaos/runner/vote-log.ts";
import { createRandom } from "../../../lib/random.ts";
import { scaledNow, scaleInterval, sleepScaled, withScaledTimeout } from "../../../lib/testing/cpu-speed-clock.ts";
import { scenario, useFailureCheck, useLogDirectory } from "../../../testkit/scenario.ts";
import {
  createDevnetHarness,
  isReconciled,
  type ObservedState,
  type RunningDevnet,
  readSwarm,
  swarm,
} from "./devnet-harness.ts";
import { equivocate, submitEvidence } from "./testing/stolen-key.ts";

const portBase = 23_000;
/** In scaled time. */
const recoveryTimeoutMs = 90_000;
/**
 * Time after which a lost identity may not vote any more, ms of the reference machine: a validator checks its volume
 * each second, and earlier votes may still arrive.
 */
const maxLastVoteDelayMs = 5_000;

const seed = Number(process.env["SEED"] ?? Date.now() % 1_000_000);
const random = createRandom(seed);
const directory = useLogDirectory("e2e-operator-");
const harness = createDevnetHarness(join(directory, "swarm"), portBase);
/** Lost identities by name, each with the time since when it must not vote. */
const lost = new Map<string, { readonly peerKey: string; readonly since: number }>();
/** Measured duration of a seat handover, in scaled time. */
let handoverMs = 0;

const waitUntilReconciled = (running: RunningDevnet, what: string) =>
  running.waitFor(what, recoveryTimeoutMs, isReconciled);
const identities = ({ swarm } = running.observe()) => readSwarm(swarm).status.seats.map(({ identity }) => identity);
const waitForIdentity = (name: string) =>
  running.waitFor(`${name} votes`, recoveryTimeoutMs, (seen) => isReconciled(seen) && identities(seen).includes(name));
const condition = ({ swarm }: ObservedState, type: string) =>
  readSwarm(swarm).status.conditions.find((each) => each.type === type);
const restartsOf = (seen: ObservedState, pod: string) =>
  (
    seen.pods.find(({ metadata }) => metadata.name === pod)?.["status"] as {
      containerStatuses?: { restartCount: number }[];
    }
  )?.containerStatuses?.[0]?.restartCount ?? 0;

function killProcess(pod: string): void {
  const pid = harness.pidOf(pod);
  if (pid === undefined) throw new Error(`${pod} has no process`);
  process.kill(pid, "SIGKILL");
}

function peerKeyOf(running: RunningDevnet, identity: string): string {
  const volume = running.observe().volumes.find(({ metadata }) => metadata.name === identity);
  const peerKey = volume?.metadata.annotations?.["validatorswarm.io/peer-key"];
  if (peerKey === undefined) throw new Error(`the keys of ${identity} are not recorded`);
  return peerKey;
}

/** Runs the CLI against the devnet's API server. */
async function runCli(...words: string[]): Promise<void> {
  const program = join(import.meta.dirname, "../../../cli/main.ts");
  const args = [program, ...words, "--kubeconfig", join(harness.directory, "kubeconfig")];
  await promisify(execFile)(process.execPath, args);
}

const loseVolume = (identity: string) => rmSync(harness.volumeOf(identity), { recursive: true });

console.log(`seed ${seed}, in ${directory}\n`);
/** Set by the first scenario. */
let running: RunningDevnet;

scenario("the operator is killed eight times while a swarm comes up", async () => {
  const moments: number[] = [];
  for (let i = 0; i < 8; i++) {
    const child = harness.launch();
    const moment = Math.round(200 + random() * 500 * (i + 1));
    await delay(moment);
    child.kill("SIGKILL");
    moments.push(moment);
  }
  running = await harness.start();
  const ms = await waitUntilReconciled(running, "four seats vote");
  const names = identities();
  for (const name of names) expect(name, "an identity was given up").toMatch(/-g1$/);
  return `killed after ${moments.join(", ")} ms; then ready in ${ms} ms with the first identity of each seat`;
});

scenario("every process is killed in turn", async () => {
  const took: number[] = [];
  for (const pod of [...identities(), "quickstart-gateway-0"]) {
    const before = restartsOf(running.observe(), pod);
    killProcess(pod);
    took.push(
      await running.waitFor(
        `${pod} is back`,
        recoveryTimeoutMs,
        (seen) => restartsOf(seen, pod) > before && isReconciled(seen),
      ),
    );
  }
  for (const name of identities()) expect(name, "an identity was given up").toMatch(/-g1$/);
  return `back and voting after ${took.join(", ")} ms`;
});

scenario("a volume vanishes under its process", async () => {
  const [identity = ""] = identities();
  const seat = identity.replace(/-g\d+$/, "");
  const peerKey = peerKeyOf(running, identity);
  const [at, began] = [Date.now(), scaledNow()];
  loseVolume(identity);
  const ms = await waitForIdentity(`${seat}-g2`);
  lost.set(identity, { peerKey, since: Date.now() });
  handoverMs = scaledNow() - began;
  const last = lastVotes(harness.logs(), peerKey);
  assert(last.length >= 2, "no peer has logged a vote of it");
  const silent = Math.max(...last.map(({ time }) => time)) - at;
  assert(silent <= scaleInterval(maxLastVoteDelayMs), `its last vote came ${silent} ms after its volume was gone`);
  return `its last vote came ${silent} ms after; a new identity voted after ${ms} ms`;
});

scenario("an administrator replaces a voting identity", async () => {
  const identity = identities().at(-1) ?? "";
  const seat = identity.replace(/-g\d+$/, "");
  const { epoch } = readSwarm(running.observe().swarm).status;
  const peerKey = peerKeyOf(running, identity);
  await runCli("replace", seat);
  const ms = await waitForIdentity(`${seat}-g2`);
  lost.set(identity, { peerKey, since: Date.now() });
  assert(readSwarm(running.observe().swarm).status.epoch > epoch, "the seat did not change hands on chain");
  return `a new identity voted after ${ms} ms`;
});

scenario("a seat whose key equivocated is reported until an administrator replaces it", async () => {
  const before = identities();
  const identity = before[2] ?? "";
  const seat = identity.replace(/-g\d+$/, "");
  const seatNow = ({ swarm }: ObservedState) => readSwarm(swarm).status.seats.find(({ name }) => name === seat);
  const power = seatNow(running.observe())?.power;
  const peerKey = peerKeyOf(running, identity);
  const evidence = await equivocate(harness.volumeOf(identity), readSwarm(running.observe().swarm).status.chainId);
  const witness = running.observe().pods.find(({ metadata }) => metadata.name === before[0]);
  await withScaledTimeout(recoveryTimeoutMs, () => "the evidence is executed", submitEvidence(witness!, evidence));
  const reportedMs = await running.waitFor("the status requests manual intervention", recoveryTimeoutMs, (seen) =>
    ["Ready", "Degraded", "Progressing"].every((type) => condition(seen, type)?.reason === "SeatConvicted"),
  );
  assert(seatNow(running.observe())?.power === power, "three seats were left, which tolerate no failure");
  await runCli("replace", seat);
  const ms = await running.waitFor(
    "another identity holds the seat, with its power",
    recoveryTimeoutMs,
    (seen) => isReconciled(seen) && seatNow(seen)?.identity !== identity && seatNow(seen)?.power === power,
  );
  lost.set(identity, { peerKey, since: Date.now() });
  return `reported after ${reportedMs} ms; a new identity voted ${ms} ms after the order`;
});

scenario("a swarm hibernates and resumes from its volumes", async () => {
  const before = identities();
  await runCli("hibernate", swarm);
  const asleep = await running.waitFor("every pod has ended", recoveryTimeoutMs, ({ pods }) =>
    pods.every(({ metadata }) => !before.includes(metadata.name)),
  );
  await runCli("wake", swarm);
  const awake = await waitUntilReconciled(running, "every seat votes again");
  expect(identities()).toEqual(before);
  return `asleep after ${asleep} ms, awake after ${awake} ms`;
});

scenario("the operator is killed six times while seats are added and removed", async () => {
  const took: number[] = [];
  for (const replicas of [7, 4]) {
    await running.patchSpec({ replicas });
    const started = performance.now();
    for (let i = 0; i < 3; i++) {
      await delay(500 + random() * 6_000);
      await running.kill();
      running = await harness.start();
    }
    await waitUntilReconciled(running, `${replicas} seats vote`);
    took.push(Math.round(performance.now() - started));
  }
  return `seven seats after ${took[0]} ms, four after ${took[1]} ms`;
});

scenario("a volume vanishes and the operator is killed at that moment", async () => {
  const identity = identities()[1] ?? "";
  const seat = identity.replace(/-g\d+$/, "");
  const peerKey = peerKeyOf(running, identity);
  loseVolume(identity);
  await delay(random() * 1_500);
  await running.kill();
  running = await harness.start();
  const ms = await running.waitFor(
    "another identity holds the seat",
    recoveryTimeoutMs,
    (seen) =>
      isReconciled(seen) &&
      !identities(seen).includes(identity) &&
      identities(seen).some((name) => name.startsWith(`${seat}-g`)),
  );
  lost.set(identity, { peerKey, since: Date.now() });
  return `a new identity voted ${ms} ms after the start`;
});

scenario("a swarm is deleted and recreated from its retained volumes", async () => {
  const kept = running.observe().volumes.map(({ metadata }) => metadata.name);
  const { epoch } = readSwarm(running.observe().swarm).status;
  await running.remove();
  const gone = await running.waitFor(
    "it is gone",
    recoveryTimeoutMs,
    ({ swarm, pods }) => swarm === undefined && pods.length === 0,
  );
  const left = running.observe().volumes.map(({ metadata }) => metadata.name);
  expect(left).toEqual(expect.arrayContaining(kept));
  assert((await running.stop()) === 0, "the devnet did not exit cleanly");
  running = await harness.start();
  const ms = await waitUntilReconciled(running, "the same seats vote again");
  expect(identities()).toEqual(expect.arrayContaining(kept));
  assert(readSwarm(running.observe().swarm).status.epoch >= epoch, "the chain did not go on");
  return `gone after ${gone} ms; the same chain with the same identities after ${ms} ms`;
});

scenario("more power than F is lost at once", async () => {
  const { epoch } = readSwarm(running.observe().swarm).status;
  const two = identities()
    .slice(0, 2)
    .map((identity) => ({ identity, peerKey: peerKeyOf(running, identity) }));
  for (const { identity } of two) loseVolume(identity);
  const ms = await running.waitFor(
    "disaster recovery is named",
    recoveryTimeoutMs,
    (seen) => condition(seen, "QuorumAvailable")?.message.includes("spec.restoreFrom") === true,
  );
  assert(handoverMs > 0, "no seat has changed hands before");
  await sleepScaled(handoverMs);
  for (const { identity, peerKey } of two) lost.set(identity, { peerKey, since: Date.now() });
  await sleepScaled(handoverMs);
  assert(readSwarm(running.observe().swarm).status.epoch === epoch, "the set changed without a quorum");
  expect(condition(running.observe(), "QuorumAvailable")?.message).toContain("spec.restoreFrom");
  return `reported after ${ms} ms: ${condition(running.observe(), "QuorumAvailable")?.message}`;
});

scenario("no lost identity signed again", async () => {
  assert(lost.size > 0, "none was lost");
  const logs = harness.logs();
  const found = [...lost].flatMap(([identity, { peerKey, since }]) =>
    votesAfter(logs, peerKey, since).map((vote) => `${identity}: ${JSON.stringify(vote)}`),
  );
  assert(found.length === 0, `${found.length} votes, first ${found[0]}`);
  return `${[...lost.keys()].join(", ")}: no vote in the logs of ${logs.size} processes`;
});

const hasFailed = useFailureCheck();
afterAll(async () => {
  await running?.stop().catch((error: unknown) => console.log(String(error)));
  if (hasFailed()) console.log(harness.output());
});
