/**
 * `npm run e2e:operator`: kills the operator of one machine and its validators at any moment, and removes volumes.
 * Takes about 5 minutes. Ends with `N passed, N failed`. `--seed N` repeats a run's moments.
 */
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs, promisify } from "node:util";
import { lastVotes, votesAfter } from "../../chaos/runner/votes.ts";
import { elapse, machineTime, patient, within } from "../../lib/testing/machine-speed.ts";
import { random as randomFrom } from "../../operator/plan/exploration/walks.ts";
import { createScenarios } from "../scenarios.ts";
import { createMachine, isSettled, type Running, readSwarm, type Seen, swarm } from "./machine.ts";
import { convict, equivocate } from "./testing/thief.ts";

const portBase = 23_000;
/** Time limit until the swarm has recovered, ms of `machineTime`. */
const settleBound = 90_000;
/**
 * Time after which a lost identity may not vote any more, ms of the reference machine: a validator checks its volume
 * each second, and earlier votes may still arrive.
 */
const silenceBound = 5_000;

const { values } = parseArgs({ options: { seed: { type: "string" } } });
const seed = Number(values.seed ?? Date.now() % 1_000_000);
const random = randomFrom(seed);
const directory = mkdtempSync(join(tmpdir(), "e2e-operator-"));
const machine = createMachine(join(directory, "swarm"), portBase);
const { scenario, verdict, end } = createScenarios();
/** Lost identities by name, each with the time since when it must not vote. */
const lost = new Map<string, { readonly peerKey: string; readonly since: number }>();
/** Measured time of a seat's change of hands, ms of `machineTime`. */
let handoverMs = 0;

function must(holds: boolean, what: string): void {
  if (!holds) throw new Error(what);
}

const settled = (running: Running, what: string) => running.until(what, settleBound, isSettled);
const identities = ({ swarm }: Seen) => readSwarm(swarm).status.seats.map(({ identity }) => identity);
const condition = ({ swarm }: Seen, type: string) =>
  readSwarm(swarm).status.conditions.find((each) => each.type === type);
const restartsOf = (seen: Seen, pod: string) =>
  (
    seen.pods.find(({ metadata }) => metadata.name === pod)?.["status"] as {
      containerStatuses?: { restartCount: number }[];
    }
  )?.containerStatuses?.[0]?.restartCount ?? 0;

function killProcess(pod: string): void {
  const pid = machine.pidOf(pod);
  if (pid === undefined) throw new Error(`${pod} has no process`);
  process.kill(pid, "SIGKILL");
}

function peerKeyOf(running: Running, identity: string): string {
  const volume = running.now().volumes.find(({ metadata }) => metadata.name === identity);
  const peerKey = volume?.metadata.annotations?.["validatorswarm.io/peer-key"];
  if (peerKey === undefined) throw new Error(`the keys of ${identity} are not recorded`);
  return peerKey;
}

/** Runs the command line against this machine's API server. */
async function swarmCommand(...words: string[]): Promise<void> {
  const program = join(import.meta.dirname, "../../cli/main.ts");
  const args = [program, ...words, "--kubeconfig", join(machine.directory, "kubeconfig")];
  await promisify(execFile)(process.execPath, args);
}

const loseVolume = (identity: string) => rmSync(machine.volumeOf(identity), { recursive: true });

console.log(`seed ${seed}, in ${directory}\n`);
let running: Running | undefined;

await scenario("the operator is killed eight times while a swarm comes up", async () => {
  const moments: number[] = [];
  for (let i = 0; i < 8; i++) {
    const child = machine.launch();
    const moment = Math.round(200 + random() * 500 * (i + 1));
    await delay(moment);
    child.kill("SIGKILL");
    moments.push(moment);
  }
  running = await machine.start();
  const ms = await settled(running, "four seats vote");
  const names = identities(running.now());
  must(
    names.every((name) => name.endsWith("-g1")),
    `an identity was given up: ${names.join(", ")}`,
  );
  return `killed after ${moments.join(", ")} ms; then ready in ${ms} ms with the first identity of each seat`;
});

await scenario("every process is killed in turn", async () => {
  must(running !== undefined, "nothing runs");
  const took: number[] = [];
  for (const pod of [...identities(running!.now()), "quickstart-gateway-0"]) {
    const before = restartsOf(running!.now(), pod);
    killProcess(pod);
    took.push(
      await running!.until(`${pod} is back`, settleBound, (seen) => restartsOf(seen, pod) > before && isSettled(seen)),
    );
  }
  must(
    identities(running!.now()).every((name) => name.endsWith("-g1")),
    "an identity was given up",
  );
  return `back and voting after ${took.join(", ")} ms`;
});

await scenario("a volume vanishes under its process", async () => {
  must(running !== undefined, "nothing runs");
  const [identity = ""] = identities(running!.now());
  const seat = identity.replace(/-g\d+$/, "");
  const peerKey = peerKeyOf(running!, identity);
  const [at, began] = [Date.now(), machineTime()];
  loseVolume(identity);
  const ms = await running!.until(
    "another identity holds the seat",
    settleBound,
    (seen) => isSettled(seen) && identities(seen).includes(`${seat}-g2`),
  );
  lost.set(identity, { peerKey, since: Date.now() });
  handoverMs = machineTime() - began;
  const last = lastVotes(machine.logs(), peerKey);
  must(last.length >= 2, "no peer has logged a vote of it");
  const silent = Math.max(...last.map(({ time }) => time)) - at;
  must(silent <= patient(silenceBound), `its last vote came ${silent} ms after its volume was gone`);
  return `its last vote came ${silent} ms after; a new identity voted after ${ms} ms`;
});

await scenario("a person has an identity that votes replaced", async () => {
  must(running !== undefined, "nothing runs");
  const identity = identities(running!.now()).at(-1) ?? "";
  const seat = identity.replace(/-g\d+$/, "");
  const { epoch } = readSwarm(running!.now().swarm).status;
  const peerKey = peerKeyOf(running!, identity);
  await swarmCommand("replace", seat);
  const ms = await running!.until(
    "another identity holds the seat",
    settleBound,
    (seen) => isSettled(seen) && identities(seen).includes(`${seat}-g2`),
  );
  lost.set(identity, { peerKey, since: Date.now() });
  must(readSwarm(running!.now().swarm).status.epoch > epoch, "the seat did not change hands on chain");
  return `a new identity voted after ${ms} ms`;
});

await scenario("a seat whose key equivocated has no power until a person has it replaced", async () => {
  must(running !== undefined, "nothing runs");
  const before = identities(running!.now());
  const identity = before[2] ?? "";
  const seat = identity.replace(/-g\d+$/, "");
  const seatNow = ({ swarm }: Seen) => readSwarm(swarm).status.seats.find(({ name }) => name === seat);
  const power = seatNow(running!.now())?.power;
  const peerKey = peerKeyOf(running!, identity);
  const evidence = await equivocate(machine.volumeOf(identity), readSwarm(running!.now().swarm).status.chainId);
  const witness = running!.now().pods.find(({ metadata }) => metadata.name === before[0]);
  await within(settleBound, () => "the evidence is executed", convict(witness!, evidence));
  // An offender loses its power with the epoch, which a new parameter ends.
  await running!.change({ consensus: { checkpointInterval: 201 } });
  const said = await running!.until("the status asks for a person", settleBound, (seen) =>
    ["Ready", "Degraded", "Progressing"].every((type) => condition(seen, type)?.reason === "SeatConvicted"),
  );
  must(seatNow(running!.now())?.power === 0, "the key has power");
  await swarmCommand("replace", seat);
  const ms = await running!.until(
    "another identity holds the seat, with its power",
    settleBound,
    (seen) => isSettled(seen) && seatNow(seen)?.identity !== identity && seatNow(seen)?.power === power,
  );
  lost.set(identity, { peerKey, since: Date.now() });
  return `said after ${said} ms; a new identity voted ${ms} ms after the order`;
});

await scenario("a swarm sleeps, and wakes on its volumes", async () => {
  must(running !== undefined, "nothing runs");
  const before = identities(running!.now());
  await swarmCommand("hibernate", swarm);
  const asleep = await running!.until("every pod has ended", settleBound, ({ pods }) =>
    pods.every(({ metadata }) => !before.includes(metadata.name)),
  );
  await swarmCommand("wake", swarm);
  const awake = await settled(running!, "every seat votes again");
  must(JSON.stringify(identities(running!.now())) === JSON.stringify(before), "other identities hold the seats");
  return `asleep after ${asleep} ms, awake after ${awake} ms`;
});

await scenario("the operator is killed six times while seats are added, and while they go", async () => {
  must(running !== undefined, "nothing runs");
  const took: number[] = [];
  for (const replicas of [7, 4]) {
    await running!.change({ replicas });
    const started = performance.now();
    for (let i = 0; i < 3; i++) {
      await delay(500 + random() * 6_000);
      await running!.kill();
      running = await machine.start();
    }
    await settled(running!, `${replicas} seats vote`);
    took.push(Math.round(performance.now() - started));
  }
  return `seven seats after ${took[0]} ms, four after ${took[1]} ms`;
});

await scenario("a volume vanishes and the operator is killed at that moment", async () => {
  must(running !== undefined, "nothing runs");
  const identity = identities(running!.now())[1] ?? "";
  const seat = identity.replace(/-g\d+$/, "");
  const peerKey = peerKeyOf(running!, identity);
  loseVolume(identity);
  await delay(random() * 1_500);
  await running!.kill();
  running = await machine.start();
  const ms = await running.until(
    "another identity holds the seat",
    settleBound,
    (seen) =>
      isSettled(seen) &&
      !identities(seen).includes(identity) &&
      identities(seen).some((name) => name.startsWith(`${seat}-g`)),
  );
  lost.set(identity, { peerKey, since: Date.now() });
  return `a new identity voted ${ms} ms after the start`;
});

await scenario("a swarm is deleted, and made again from what it kept", async () => {
  must(running !== undefined, "nothing runs");
  const kept = running!.now().volumes.map(({ metadata }) => metadata.name);
  const { epoch } = readSwarm(running!.now().swarm).status;
  await running!.remove();
  const gone = await running!.until(
    "it is gone",
    settleBound,
    ({ swarm, pods }) => swarm === undefined && pods.length === 0,
  );
  const left = running!.now().volumes.map(({ metadata }) => metadata.name);
  must(
    kept.every((name) => left.includes(name)),
    `volumes went with it: ${kept.filter((name) => !left.includes(name)).join(", ")}`,
  );
  must((await running!.stop()) === 0, "it did not end well");
  running = await machine.start();
  const ms = await settled(running, "the same seats vote again");
  must(
    kept.every((name) => identities(running!.now()).includes(name)),
    "another identity holds a seat",
  );
  must(readSwarm(running.now().swarm).status.epoch >= epoch, "the chain did not go on");
  return `gone after ${gone} ms; the same chain with the same identities after ${ms} ms`;
});

await scenario("more power than F is lost at once", async () => {
  must(running !== undefined, "nothing runs");
  const { epoch } = readSwarm(running!.now().swarm).status;
  const two = identities(running!.now())
    .slice(0, 2)
    .map((identity) => ({ identity, peerKey: peerKeyOf(running!, identity) }));
  for (const { identity } of two) loseVolume(identity);
  const ms = await running!.until(
    "disaster recovery is named",
    settleBound,
    (seen) => condition(seen, "QuorumAvailable")?.message.includes("spec.restoreFrom") === true,
  );
  must(handoverMs > 0, "no seat has changed hands before");
  await elapse(handoverMs);
  for (const { identity, peerKey } of two) lost.set(identity, { peerKey, since: Date.now() });
  await elapse(handoverMs);
  must(readSwarm(running!.now().swarm).status.epoch === epoch, "the set changed without a quorum");
  must(
    condition(running!.now(), "QuorumAvailable")?.message.includes("spec.restoreFrom") === true,
    "it is not said any more",
  );
  return `said after ${ms} ms: ${condition(running!.now(), "QuorumAvailable")?.message}`;
});

await scenario("no lost identity signed again", async () => {
  must(lost.size > 0, "none was lost");
  const logs = machine.logs();
  const found = [...lost].flatMap(([identity, { peerKey, since }]) =>
    votesAfter(logs, peerKey, since).map((vote) => `${identity}: ${JSON.stringify(vote)}`),
  );
  must(found.length === 0, `${found.length} votes, first ${found[0]}`);
  return `${[...lost.keys()].join(", ")}: no vote in the logs of ${logs.size} processes`;
});

await running?.stop().catch((error: unknown) => console.log(String(error)));
if (verdict().failed > 0) console.log(machine.output());
end(directory);
