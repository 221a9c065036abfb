/**
 * Runs one seed as one hostile world: the shipped driver, storage and ledger with up to F power of Byzantine members,
 * under crashes, cuts, loss, disk faults and clock steps. Safety must hold throughout. Then everything but the
 * Byzantine members heals, and every correct member has to settle what was acknowledged, and something new, within a
 * bound of virtual time.
 */

import { activationDelayBlocks } from "../../protocol/ledger/protocol-version.ts";
import { scheduleNextVersion } from "../driver/testing/governance-transactions.ts";
import { checkTrails } from "./audit-trail-check.ts";
import { checkAll, checkSafety } from "./checkers/all.ts";
import { healAll, injectFault, makeDiskFlaky } from "./fault-injection.ts";
import { createKeyTheft, type KeyTheft } from "./key-theft-workload.ts";
import { passDays, resendOf } from "./passing-days.ts";
import { createPendingWorkload } from "./pending-workload.ts";
import { checkPrivateDelivery, createZoneMoves } from "./residency-zone-changes.ts";
import type { History, Violation } from "./run-history-types.ts";
import { createTrace } from "./run-log.ts";
import { describeScenario, drawScenario, type ScenarioOptions } from "./scenario-generator.ts";
import { createOwnerWorkload } from "./seat-owner-workload.ts";
import { createProgress, type Progress } from "./settlement-progress.ts";
import { createWorld, type HostileWorld } from "./world.ts";

export interface RunOptions extends ScenarioOptions {
  /** True to include every fact in the log. */
  readonly everything?: boolean;
  /** Called with the world's history at its end. */
  readonly onHistory?: (history: History) => void;
}

export type SeedResult = {
  readonly seed: number;
  /** Names of the faulty members' strategies. */
  readonly strategies: readonly string[];
  /** Those of them that really attacked. */
  readonly attacked: readonly string[];
  /** Height of the highest settled block. */
  readonly blocks: number;
  /** Virtual milliseconds from healing until everything had settled. */
  readonly healedIn: number;
  /** sha256 over everything that happened. Equal for equal seeds. */
  readonly digest: string;
  readonly logLines: readonly string[];
} & ({ readonly kind: "passed" } | { readonly kind: "failed"; readonly reason: string });

/** Virtual time in which a healed world must settle everything, ms. */
export const livenessBoundMs = 60_000;

export async function runSeed(seed: number, options: RunOptions = {}): Promise<SeedResult> {
  const scenario = drawScenario(seed, options);
  const trace = createTrace(options.everything);
  const progress = createProgress();
  const world = createWorld(scenario, trace, progress.onFact);
  world.log(`seed ${seed}: ${describeScenario(scenario)}`);
  let violation: Violation | undefined;
  try {
    const theft = scenario.theft ? createKeyTheft(world) : undefined;
    await runFaultPhase(world, theft);
    violation = world.violation() ?? checkSafety(world.history())[0];
    if (!violation) {
      await runRecoveryPhase(world, progress, theft);
      violation = world.violation() ?? checkAll(world.history(), livenessBoundMs)[0];
      if (!violation && scenario.trails) violation = await checkTrails(world.swarm, world.correct.filter(world.isUp));
      if (!violation && scenario.days) violation = await passDays(world, livenessBoundMs);
    }
  } catch (error) {
    // This is a bug of the validator that surfaced as an exception, or one of the simulator. Both fail the seed.
    const detail = error instanceof Error ? (error.stack ?? error.message) : String(error);
    violation = { rule: "exception", detail, at: world.swarm.world.now() };
  }
  options.onHistory?.(world.history());
  if (violation) trace.log(violation.at, `violates ${violation.rule}: ${violation.detail}`);
  const verdict = {
    seed,
    strategies: [...scenario.faulty.values()].map(({ name }) => name),
    attacked: [...world.attackers].flatMap((seat) => scenario.faulty.get(seat)?.name ?? []),
    blocks: progress.height(),
    healedIn: progress.doneAt() - progress.healedAt(),
    digest: trace.digest(),
    logLines: trace.logLines,
  };
  return violation
    ? { ...verdict, kind: "failed", reason: `${violation.rule}: ${violation.detail}` }
    : { ...verdict, kind: "passed" };
}

/** Time in which members must become ready, ms. A corrected clock is trusted again after 10 s. */
const readinessBoundMs = 15_000;

/** Maximum time between two rounds. Nothing happens while all nodes are down, so a long outage costs nothing. */
const [maxRoundMs, maxOutageMs] = [300, 30_000];

/** Runs the rounds of load and faults. */
async function runFaultPhase(world: HostileWorld, theft: KeyTheft | undefined): Promise<void> {
  const { swarm, scenario } = world;
  const { random } = swarm.world;
  for (const node of swarm.nodes.keys()) if (node !== world.newcomer) await world.start(node);
  if (scenario.upgrades) await scheduleUpgrade(world);
  if (scenario.aged) await ageChain(world);
  if (scenario.flakyDisk) makeDiskFlaky(world);
  const moveZone = createZoneMoves(world);
  const submitPending = createPendingWorkload(world);
  const ownersWork = createOwnerWorkload(world);
  for (const [index, node] of swarm.nodes.entries()) node.syncDelay = scenario.syncDelays[index] ?? 0;
  for (let round = 0; round < scenario.rounds && !world.violation(); round++) {
    submitLoad(world, round);
    if (scenario.pending) submitPending(round);
    for (const { store } of swarm.nodes) store?.trail?.publish().catch(() => {});
    if (random() < 0.8) injectFault(world);
    // The checker finds the revocations by their nonces, which zone moves use too.
    if (theft) await theft.round();
    else if (random() < 0.3) await moveZone();
    if (scenario.owned && random() < 0.5) await ownersWork();
    const isOutage = ![...swarm.nodes.keys()].some(world.isUp);
    await world.until(() => false, (isOutage ? maxOutageMs : maxRoundMs) * random());
    const down = [...swarm.nodes.keys()].filter(
      (node) => !world.isUp(node) && !(node === world.newcomer && round < (scenario.newcomer ?? 0)),
    );
    for (const node of down) if (random() < 0.4) await world.start(node);
  }
}

/** Activates the invented protocol version, and grows the chain until that is a few blocks away. */
async function scheduleUpgrade(world: HostileWorld): Promise<void> {
  const { swarm } = world;
  const [node = 0] = world.correct;
  const height = await scheduleNextVersion(swarm, node);
  const isNear = () => (swarm.nodes[node]?.driver?.services.status().executedHeight ?? 0) >= height - 4;
  await world.until(isNear, 2_000 * activationDelayBlocks);
  if (height > 0) world.log(`protocol version 2 is granted from block ${height} on`);
}

/** Settles messages until no correct member has the blocks of the first epoch any more. */
async function ageChain(world: HostileWorld): Promise<void> {
  const { swarm, correct, newcomer } = world;
  const members = correct.filter((node) => node !== newcomer);
  const isOld = () => members.every((node) => (swarm.nodes[node]?.store?.lowestHeight ?? 0) > 15);
  for (let i = 0; i < maxAgingMessages && !isOld() && !world.violation(); i++) {
    world.submit(members[i % members.length] ?? 0, { id: `old${i}`, institution: i % 4 });
    await world.until(isOld, 200);
  }
  world.log(`the chain is ${isOld() ? "old" : "as old as it gets"}`);
}

/** Maximum messages for aging. If faulty members slow the chain down, it counts as old enough by then. */
const maxAgingMessages = 60;

/** Submits one or two messages. Some cannot be paid, and some were submitted before at another member. */
function submitLoad(world: HostileWorld, round: number): void {
  const { random } = world.swarm.world;
  if (random() < 0.2) return submitConflictingLoad(world, round);
  const at = Math.floor(random() * world.scenario.powers.length);
  const institution = Math.floor(random() * 4);
  const amount = random() < 0.1 ? 2_000_000_000 : 1 + Math.floor(random() * 1_000);
  const payments = 1 + Math.floor(random() * 4);
  // Members outside the zone refuse the zone's messages.
  const residency = random() < 0.5 ? { zone: 1, private: "Erika Mustermann" } : {};
  const message = { id: `m${round}`, institution, payments, amount, ...residency };
  world.submit(at, message);
  const again = random() < 0.5 ? message : resendOf(message, `r${round}`, random);
  if (random() < 0.3) world.submit(Math.floor(random() * world.scenario.powers.length), again);
  submitBundles(world, round);
}

/**
 * Submits a hostile bank's messages: different ones under one id, for several members at once. They may expire on their
 * way, or while the swarm is down.
 */
function submitConflictingLoad({ swarm, scenario, submit }: HostileWorld, round: number): void {
  const { random } = swarm.world;
  const life = 1 + Math.floor(3_000 * random());
  for (let amount = 1; amount <= 3; amount++)
    submit(Math.floor(random() * scenario.powers.length), { id: `vain${round}`, institution: 3, amount, life });
}

/** Submits one or two bundles with payments of any institutions. Some cannot be paid, and some are repeated. */
function submitBundles(world: HostileWorld, round: number): void {
  const { random } = world.swarm.world;
  const drawEntries = (from: number) =>
    Array.from({ length: 1 + Math.floor(random() * 6) }, () => {
      const number = Math.floor(random() * 8);
      const amount = number === 7 ? 2_000_000_000 : 1 + number;
      const residency = from % 2 === 0 ? { zone: 1, private: "Erika Mustermann" } : {};
      return { id: `s${from}.${number}`, institution: number % 4, amount, ...residency };
    });
  for (const from of [round, Math.max(0, round - 2 * Math.floor(random() * 3))])
    if (random() < 0.5) world.submitBundle(Math.floor(random() * world.scenario.powers.length), drawEntries(from));
}

/** Heals everything but the Byzantine members, and waits until everything has settled. */
async function runRecoveryPhase(world: HostileWorld, progress: Progress, theft: KeyTheft | undefined): Promise<void> {
  if (world.violation()) return;
  await healAll(world);
  await theft?.finish();
  const { swarm, correct } = world;
  const options = { id: "after", payments: 2 };
  const first = correct.find((node) => world.isUp(node)) ?? 0;
  const message = world.submit(first, options) ?? "";
  world.recorder.record({ kind: "healed", message });
  // The client tries again until the message is acknowledged.
  const again = () => {
    if (progress.isAcknowledged(message)) return;
    world.submit(first, options);
    swarm.world.schedule(500, again);
  };
  swarm.world.schedule(500, again);
  const status = (node: number) => swarm.nodes[node]?.driver?.services.status();
  const height = (node: number) => status(node)?.settledHeight ?? -1;
  await checkPrivateDelivery(world);
  await world.until(() => progress.isSettledEverywhere(correct, height), livenessBoundMs);
  for (const node of correct) world.recorder.record({ kind: "caught-up", node, height: height(node) });
  const members = correct.filter((node) => status(node)?.role !== "learner");
  await world.until(() => members.every((node) => status(node)?.notReady === ""), readinessBoundMs);
  for (const node of members)
    world.recorder.record({ kind: "readiness", node, reason: status(node)?.notReady ?? "it is down" });
  // Balances are those of executed blocks, so they are compared once all of these are settled. A faulty member's payments
  // may come at any time. A stream may wait for the disk, and deliver a block later than the status shows it.
  const isExplained = (node: number) =>
    status(node)?.executedHeight === height(node) && height(node) <= progress.streamed();
  await world.until(() => correct.every(isExplained), 10_000);
  for (const node of correct) {
    const services = swarm.nodes[node]?.driver?.services;
    if (!services) continue;
    const accounts = services.directory().accounts.map(({ balance }) => balance);
    world.recorder.record({ kind: "balances", node, height: services.status().executedHeight, accounts });
  }
}
