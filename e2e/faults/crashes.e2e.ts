/**
 * `npm run e2e:crashes`: kills real processes under load with SIGKILL: one, two of four, all four; also adds and removes
 * seats. Takes about 4 minutes.
 */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { beforeAll } from "vitest";
import type { Devnet } from "../../devnet/devnet.ts";
import { watchGaps } from "../../devnet/load/commit-gaps.ts";
import { findUnsettled, type Load, startLoad } from "../../devnet/load/load-generator.ts";
import { scaledNow, withScaledTimeout } from "../../lib/testing/cpu-speed-clock.ts";
import { scenario, useCleanup, useLogDirectory } from "../../testkit/scenario.ts";
import { isSteady, startQuickstart } from "./rollouts/harness.ts";

const portBase = 18_600;
/** Few large messages: two cores cannot execute many blocks on seven validators. */
const loadIntervalMs = 250;
const paymentsPerMessage = 100;
/** Bounds derived from the protocol's parameters plus a margin, in scaled time. */
const maxCommitGapMs = 2_000;
const maxSettlementGapMs = 10_000;
const recoveryTimeoutMs = 60_000;
const scaleTimeoutMs = 120_000;
/**
 * Time for messages that were acknowledged (held by F + 1 power) without a quorum: they settle within a few blocks
 * after it is back.
 */
const drainTimeoutMs = 30_000;
/** Scaled time without a commit that proves quorum loss: with a quorum, commits are at most a tenth of it apart. */
const stallMs = 3_000;
const root = join(import.meta.dirname, "../..");

/** Waits at most `ms` of scaled time for a state of the swarm; returns the elapsed milliseconds. */
async function waitForState(devnet: Devnet, what: string, condition: () => boolean, ms: number): Promise<number> {
  const started = performance.now();
  const { promise, resolve } = Promise.withResolvers<void>();
  const check = () => {
    if (condition()) resolve();
  };
  const stops = [devnet.watch(check), devnet.view.state.watch(check)];
  check();
  await withScaledTimeout(ms, () => `${what}. ${describeSeats(devnet)}`, promise).finally(() => {
    for (const stop of stops) stop();
  });
  return Math.round(performance.now() - started);
}

function describeSeats(devnet: Devnet): string {
  return devnet.view.state
    .seats()
    .map(
      ({ seat, status, reachable, problem }) =>
        `${seat.name}: ${reachable ? "" : "unreachable "}final ${status?.finalizedHeight} settled ${status?.settledHeight} ${problem}`,
    )
    .join("; ");
}

const statusOf = (devnet: Devnet, seat: string) => devnet.view.state.seats().find((view) => view.seat.name === seat);
const allReady = (devnet: Devnet) => () =>
  devnet.view.state
    .seats()
    .every(({ reachable, status }) => reachable && status?.notReady === "" && status.degradedRegions.length === 0);
const maxFinalizedHeight = (devnet: Devnet) =>
  Math.max(...devnet.view.state.seats().map(({ status }) => status?.finalizedHeight ?? 0));

/** Waits until blocks follow each other under the load, so that gaps can be measured. */
async function waitForBlocks(devnet: Devnet): Promise<void> {
  const from = maxFinalizedHeight(devnet);
  await waitForState(devnet, "blocks under load", () => maxFinalizedHeight(devnet) >= from + 5, recoveryTimeoutMs);
}

/**
 * Waits until all four are ready, every region is required again, every acknowledged message has settled everywhere,
 * and all have one root.
 */
async function waitForRecovery(devnet: Devnet, load: Load): Promise<string> {
  const ms = await waitForState(
    devnet,
    "every validator ready and every region required",
    allReady(devnet),
    recoveryTimeoutMs,
  );
  await load.stop();
  for (const [index, link] of devnet.view.links.entries()) {
    let missing = await findUnsettled(link, [...load.acknowledged.values()]);
    const until = scaledNow() + drainTimeoutMs;
    while (missing.length > 0) {
      assert(scaledNow() < until, `${missing.length} of ${load.acknowledged.size} acknowledged messages not settled`);
      const height = devnet.view.state.seats()[index]?.status?.settledHeight ?? 0;
      await waitForState(
        devnet,
        "one more block settled",
        () => (devnet.view.state.seats()[index]?.status?.settledHeight ?? 0) > height,
        recoveryTimeoutMs,
      );
      missing = await findUnsettled(link, missing);
    }
  }
  assert(
    devnet.view.state.divergedAt() === undefined,
    `state roots differ at height ${devnet.view.state.divergedAt()}`,
  );
  return `back and required again after ${ms} ms; ${load.acknowledged.size} acknowledged messages settled on every one; one root`;
}

async function killOne(devnet: Devnet, index: number): Promise<string> {
  const victim = devnet.view.seats[index];
  if (!victim) throw new Error(`no seat ${index}`);
  const others = devnet.view.seats.filter((seat) => seat !== victim).map((seat) => seat.name);
  const load = await startLoad(devnet, loadIntervalMs, paymentsPerMessage);
  await waitForBlocks(devnet);
  const gaps = watchGaps(devnet, { seats: others, clock: scaledNow });
  const revive = devnet.killAndHold([victim.identity]);
  const degraded = await waitForState(
    devnet,
    `${victim.region} degraded`,
    () => others.every((seat) => statusOf(devnet, seat)?.status?.degradedRegions.includes(victim.region)),
    maxSettlementGapMs,
  );
  await waitForBlocks(devnet);
  const [commit, settlement] = [gaps.commit(), gaps.settlement()];
  gaps.stop();
  assert(commit <= maxCommitGapMs, `commit gap ${commit} ms, bound ${maxCommitGapMs}`);
  assert(settlement <= maxSettlementGapMs, `settlement gap ${settlement} ms, bound ${maxSettlementGapMs}`);
  revive();
  const back = await waitForRecovery(devnet, load);
  return `${victim.name}: commit gap ${commit} ms, settlement gap ${settlement} ms (degraded after ${degraded} ms); ${back}`;
}

async function killTwo(devnet: Devnet): Promise<string> {
  const victims = devnet.view.seats.slice(1, 3);
  const alive = devnet.view.seats.filter((seat) => !victims.includes(seat)).map((seat) => seat.name);
  const load = await startLoad(devnet, loadIntervalMs, paymentsPerMessage);
  await waitForBlocks(devnet);
  const revive = devnet.killAndHold(victims.map(({ identity }) => identity));
  const gaps = watchGaps(devnet, { seats: alive, clock: scaledNow });
  // A block that both had signed before may still become final.
  for (const until = scaledNow() + recoveryTimeoutMs; gaps.commit() < stallMs; await delay(100))
    assert(scaledNow() < until, "commits went on without a quorum");
  gaps.stop();
  revive();
  return waitForRecovery(devnet, load);
}

async function killAll(devnet: Devnet): Promise<string> {
  const load = await startLoad(devnet, loadIntervalMs, paymentsPerMessage);
  await waitForBlocks(devnet);
  const before = maxFinalizedHeight(devnet);
  devnet.killAndHold(devnet.view.seats.map(({ identity }) => identity))();
  const ms = await waitForState(
    devnet,
    "commits after the restart",
    () => maxFinalizedHeight(devnet) > before + 1,
    recoveryTimeoutMs,
  );
  return `commits again after ${ms} ms; ${await waitForRecovery(devnet, load)}`;
}

/** Whether the status says that the spec is met, every seat votes, and nothing is under way. */
function isReconciled(devnet: Devnet, replicas: number): boolean {
  const status = devnet.status();
  return status !== undefined && isSteady(status) && status.seats.length === replicas;
}

const runCli = ({ cluster }: Devnet, ...args: readonly string[]) =>
  promisify(execFile)(process.execPath, [join(root, "cli/main.ts"), ...args, "--kubeconfig", cluster.kubeconfig]);

/** The power in force and the epoch, as in `swarm status`. */
async function readCliStatus(
  devnet: Devnet,
): Promise<{ readonly epoch: number; readonly power: { readonly total: number; readonly available: number } }> {
  const { stdout } = await runCli(devnet, "status", "--output", "json");
  const [swarm] = JSON.parse(stdout).swarms;
  return { epoch: swarm.epoch, power: swarm.power };
}

async function scaleUnderLoad(devnet: Devnet, steps: readonly number[]): Promise<string> {
  await waitForState(devnet, "four seats vote", () => isReconciled(devnet, 4), recoveryTimeoutMs);
  const before = await readCliStatus(devnet);
  const load = await startLoad(devnet, loadIntervalMs, paymentsPerMessage);
  await waitForBlocks(devnet);
  const gaps = watchGaps(devnet, { clock: scaledNow });
  const figures: string[] = [];
  for (const replicas of steps) {
    await runCli(devnet, "scale", "quickstart", "--replicas", String(replicas));
    const ms = await waitForState(
      devnet,
      `${replicas} seats vote`,
      () => isReconciled(devnet, replicas),
      scaleTimeoutMs,
    );
    const { epoch, power } = await readCliStatus(devnet);
    assert(power.total === 48 && power.available === 48, `power ${power.available} of ${power.total} after scaling`);
    figures.push(`${replicas} seats after ${ms} ms in epoch ${epoch}`);
  }
  const [commit, settlement] = [gaps.commit(), gaps.settlement()];
  gaps.stop();
  assert(commit <= maxCommitGapMs, `commit gap ${commit} ms, bound ${maxCommitGapMs}`);
  assert((await readCliStatus(devnet)).epoch > before.epoch, "the set did not change");
  return `${figures.join(", ")}; commit gap ${commit} ms, settlement gap ${settlement} ms; ${await waitForRecovery(devnet, load)}`;
}

const directory = useLogDirectory("swarm-fleet-");
const defer = useCleanup();
let devnet: Devnet;
beforeAll(async () => {
  devnet = await startQuickstart({ portBase, directory });
  defer(() => devnet.close());
});

// This comes first, because the other scenarios kill seats that would be moved here.
scenario("four seats become seven and four again, under load", () => scaleUnderLoad(devnet, [7, 4]));
for (const index of [0, 1, 2, 3]) scenario(`kill -9 of seat ${index + 1} under load`, () => killOne(devnet, index));
scenario("kill -9 of two of four: commits stop, then resume", () => killTwo(devnet));
scenario("kill -9 of all four at once", () => killAll(devnet));
// The new seat joins a chain whose first blocks are pruned everywhere, and whose validator set has changed since.
scenario("a fifth seat joins the chain as it is now and leaves, under load", () => scaleUnderLoad(devnet, [5, 4]));
