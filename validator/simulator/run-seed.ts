/**
 * Runs one seed as one hostile world: the shipped driver, storage and ledger with up to F power of Byzantine members,
 * under crashes, cuts, loss, disk faults and clock steps. Safety must hold throughout. Then everything but the
 * Byzantine members heals, and every correct member has to settle what was acknowledged, and something new, within a
 * bound of virtual time.
 */

import { checkTrails } from "./audit-trail-check.ts";
import { checkAgreement } from "./checkers/agreement.ts";
import { checkAll, checkSafety } from "./checkers/all.ts";
import { checkPayments } from "./checkers/exactly-once-settlement.ts";
import { checkGovernanceCanAct } from "./checkers/governance-can-act.ts";
import { checkLiveness } from "./checkers/liveness.ts";
import { healAll, injectFault, makeDiskFlaky } from "./fault-injection.ts";
import { features } from "./features/all.ts";
import type { Workload } from "./features/feature.ts";
import { awaitHub } from "./links/directory-age.ts";
import { submitLoad } from "./ordinary-load.ts";
import { bicOf } from "./parties.ts";
import { runQuietPhase } from "./quiet-phase.ts";
import { type History, livenessBoundMs, type Violation } from "./run-history-types.ts";
import { createTrace } from "./run-log.ts";
import { describeScenario } from "./scenario.ts";
import { diceFor, drawScenario, type ScenarioOptions } from "./scenario-generator.ts";
import { idOf } from "./simulated-banks.ts";
import { epochEnding } from "./strategies/epoch-change-replay.ts";
import { createWorld, type HostileWorld } from "./world.ts";

export interface RunOptions extends ScenarioOptions {
  /** True to include every fact in the log. */
  readonly everything?: boolean;
  /** Called with the history of the world's first chain. */
  readonly onHistory?: (history: History) => void;
}

export type SeedResult = {
  readonly seed: number;
  /** Names of the faulty members' strategies. */
  readonly strategies: readonly string[];
  /** Those of them that really attacked. */
  readonly attacked: readonly string[];
  /** Names of the features that took effect. */
  readonly features: readonly string[];
  /** See `Workload.happened`. Each begins with its feature. */
  readonly happened: readonly string[];
  /** Height of the highest settled block. */
  readonly blocks: number;
  /** Virtual milliseconds from healing until everything had settled. */
  readonly healedIn: number;
  /** sha256 over everything that happened. Equal for equal seeds. */
  readonly digest: string;
  readonly logLines: readonly string[];
} & ({ readonly kind: "passed" } | { readonly kind: "failed"; readonly reason: string });

export async function runSeed(seed: number, options: RunOptions = {}): Promise<SeedResult> {
  const scenario = drawScenario(seed, options);
  const trace = createTrace(options.everything);
  const workloads = features
    .filter(({ name }) => scenario.features.includes(name))
    .map(({ name, create }) => ({ name, ...create(diceFor(seed, `workload ${name}`)) }));
  const run: Run = { workloads, rounds: 0, healedIn: 0, effective: new Set() };
  const first = createWorld(scenario, trace);
  first.log(`seed ${seed}: ${describeScenario(scenario)}`);
  let world = first;
  let violation: Violation | undefined;
  try {
    violation = await runChain(world, run);
    for (const { successor } of workloads) {
      const next = !violation && (await successor?.(world));
      if (!next) continue;
      world = next;
      violation = await runChain(world, run);
    }
    violation ??= await runFinale(world, run);
  } catch (error) {
    // This is a bug of the validator that surfaced as an exception, or one of the simulator. Both fail the seed.
    const detail = error instanceof Error ? (error.stack ?? error.message) : String(error);
    violation = { rule: "exception", detail, at: world.swarm.world.now() };
  }
  options.onHistory?.(first.history());
  if (violation) trace.log(violation.at, `violates ${violation.rule}: ${violation.detail}`);
  const verdict = {
    seed,
    strategies: [...scenario.faulty.values()].map(({ name }) => name),
    attacked: [...first.attackers.union(world.attackers)].flatMap((seat) => scenario.faulty.get(seat)?.name ?? []),
    features: [...run.effective],
    happened: workloads.flatMap(({ name, happened = [] }) => [...happened].map((what) => `${name}: ${what}`)),
    blocks: world.progress.height(),
    healedIn: run.healedIn,
    digest: trace.digest(),
    logLines: trace.logLines,
  };
  return violation
    ? { ...verdict, kind: "failed", reason: `${violation.rule}: ${violation.detail}` }
    : { ...verdict, kind: "passed" };
}

/** What the chains of one seed share. */
interface Run {
  readonly workloads: readonly (Workload & { readonly name: string })[];
  readonly effective: Set<string>;
  /** Rounds played so far. */
  rounds: number;
  healedIn: number;
}

/** Runs a chain from its start, through faults and recovery. Returns the first violation. */
async function runChain(world: HostileWorld, run: Run): Promise<Violation | undefined> {
  const { swarm, scenario, history } = world;
  for (const node of swarm.nodes.keys()) if (node !== world.newcomer) await world.start(node);
  for (const { open } of run.workloads) await open?.(world);
  for (const { prepare } of run.workloads) await prepare?.(world);
  if (scenario.aged) await ageChain(world);
  await runFaultPhase(world, run);
  const unsafe = world.violation() ?? checkSafety(history())[0];
  if (unsafe) return unsafe;
  run.healedIn = Math.max(run.healedIn, await runRecoveryPhase(world));
  if (checkLiveness(history(), livenessBoundMs).length === 0) {
    // Later on, passing days or a new copy would excuse a message that the faults have lost.
    const [lost] = checkPayments(history());
    if (lost) return world.violation() ?? lost;
    for (const { finish } of run.workloads) if (!world.violation()) await finish?.(world, () => playRound(world, run));
    // Byzantine leaders may delay any block by their timeouts.
    if (scenario.faulty.size === 0 && !world.violation()) await runQuietPhase(world);
    await closeBooks(world);
  }
  for (const { name, tookEffect } of run.workloads) if (tookEffect(world)) run.effective.add(name);
  const violation = world.violation() ?? checkAll(history(), livenessBoundMs)[0];
  return violation ?? (scenario.trails ? checkTrails(swarm, world.correct.filter(world.isUp)) : undefined);
}

async function playRound(world: HostileWorld, run: Run): Promise<void> {
  const number = run.rounds++;
  submitLoad(world, number);
  for (const { round } of run.workloads) await round?.(world, number);
}

/** Time in which members must become ready, ms. A corrected clock is trusted again after 10 s. */
const readinessBoundMs = 15_000;

/** Maximum time between two rounds. Nothing happens while all nodes are down, so a long outage costs nothing. */
const [maxRoundMs, maxOutageMs] = [300, 30_000];

/** Runs the rounds of load and faults. */
async function runFaultPhase(world: HostileWorld, run: Run): Promise<void> {
  const { swarm, scenario } = world;
  const { random } = swarm.world;
  if (scenario.flakyDisk) makeDiskFlaky(world);
  // That strategy needs a transaction that ends an epoch.
  if (scenario.faulty.values().some((strategy) => strategy === epochEnding))
    world.council.propose({ kind: "set-parameters", parameters: { idleInterval: 200 } });
  for (const [index, node] of swarm.nodes.entries()) node.syncDelay = scenario.syncDelays[index] ?? 0;
  for (let round = 0; round < scenario.rounds && !world.violation(); round++) {
    await playRound(world, run);
    for (const { store } of swarm.nodes) store?.trail?.publish().catch(() => {});
    if (random() < 0.8) injectFault(world);
    const isOutage = ![...swarm.nodes.keys()].some(world.isUp);
    await world.until(() => false, (isOutage ? maxOutageMs : maxRoundMs) * random());
    const down = [...swarm.nodes.keys()].filter(
      (node) => !world.isUp(node) && !(node === world.newcomer && round < (scenario.newcomer ?? 0)),
    );
    for (const node of down) if (random() < 0.4) await world.start(node);
  }
}

/** Settles messages until no correct member has the blocks of the first epoch any more. */
async function ageChain(world: HostileWorld): Promise<void> {
  const { swarm, correct, newcomer } = world;
  const members = correct.filter((node) => node !== newcomer);
  const isOld = () => members.every((node) => (swarm.nodes[node]?.store?.lowestHeight ?? 0) > 15);
  for (let i = 0; i < maxAgingMessages && !isOld() && !world.violation(); i++) {
    world.submit(members[i % members.length] ?? 0, { id: `old ${world.generation} ${i}`, institution: i % 4 });
    await world.until(isOld, 200);
  }
  world.log(`the chain is ${isOld() ? "old" : "as old as it gets"}`);
}

/** Maximum messages for aging. If faulty members slow the chain down, it counts as old enough by then. */
const maxAgingMessages = 60;

/** Heals everything but the Byzantine members. Returns the virtual ms until everything has settled everywhere. */
async function runRecoveryPhase(world: HostileWorld): Promise<number> {
  await healAll(world);
  await awaitHub(world);
  const { swarm, recorder, present } = world;
  const healedAt = swarm.world.now();
  const fresh = { id: `after ${world.generation}`, payments: 2 };
  recorder.record({ kind: "healed", message: world.submit(world.running()[0] ?? 0, fresh) ?? "" });
  await world.decide([fresh]);
  await world.until(() => isSettledEverywhere(world), healedAt + livenessBoundMs - swarm.world.now());
  for (const node of present()) recorder.record({ kind: "caught-up", node, height: settledHeight(world, node) });
  return swarm.world.now() - healedAt;
}

const statusOf = ({ swarm }: HostileWorld, node: number) => swarm.nodes[node]?.driver?.services.status();
const settledHeight = (world: HostileWorld, node: number) => statusOf(world, node)?.settledHeight ?? -1;
const isSettledEverywhere = (world: HostileWorld) =>
  world.progress.isAnswered() && world.present().every((node) => settledHeight(world, node) >= world.progress.height());

/** Waits until nothing is on its way any more, and records the members' readiness and balances. */
async function closeBooks(world: HostileWorld): Promise<void> {
  const { swarm, recorder, present, progress, council } = world;
  // Whatever the features did last gets into a block meanwhile.
  const last = { id: `closing ${world.generation}` };
  recorder.record({ kind: "owed", id: idOf(last), receipt: "settled" });
  await world.decide([last]);
  await world.until(() => council.isIdle() && isSettledEverywhere(world));
  const members = () => present().filter((node) => statusOf(world, node)?.role !== "learner");
  await world.until(() => members().every((node) => statusOf(world, node)?.notReady === ""), readinessBoundMs);
  for (const node of members())
    recorder.record({ kind: "readiness", node, reason: statusOf(world, node)?.notReady ?? "it is down" });
  // Balances are those of executed blocks, so they are compared once all of these are settled. A faulty member's payments
  // may come at any time. A stream may wait for the disk, and deliver a block later than the status shows it.
  const isExplained = (node: number) =>
    statusOf(world, node)?.executedHeight === settledHeight(world, node) &&
    settledHeight(world, node) <= progress.streamed();
  await world.until(() => present().every(isExplained), 10_000);
  for (const node of present().filter(world.isUp)) {
    const accounts = swarm
      .driver(node)
      .services.directory()
      .accounts.map(({ balance }) => balance);
    recorder.record({ kind: "balances", node, height: swarm.status(node).executedHeight, accounts });
  }
}

/** Lets the features do their worst to the last chain, after which the governors must still be able to stop a bank. */
async function runFinale(world: HostileWorld, { workloads }: Run): Promise<Violation | undefined> {
  for (const { finale } of workloads) await finale?.(world);
  // A shard leaves suspensions to its hub. The chain refuses a value that it already has, so this one is used nowhere else.
  if (world.tip.state.links?.shard) world.council.demand({ kind: "set-parameters", parameters: { idleInterval: 210 } });
  else world.council.demand({ kind: "suspend-institution", bic: bicOf(1) });
  await world.until(world.council.isIdle);
  const history = world.history();
  return world.violation() ?? checkAgreement(history)[0] ?? checkGovernanceCanAct(history, livenessBoundMs)[0];
}
