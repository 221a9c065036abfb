/** Builds the world of a scenario: drivers on simulated ports, strategies around the faulty ones, all recorded. */

import { type GovernanceTransaction, seatIndex } from "../../protocol/consensus/types.ts";
import type { GenesisDocument } from "../../protocol/ledger/state/genesis.ts";
import type { MessageOptions } from "../driver/testing/payment-messages.ts";
import { createSwarm, type Swarm, type SwarmOptions } from "../driver/testing/swarm.ts";
import { type ChainTip, createChainObserver } from "./chain-observer.ts";
import { type Council, createCouncil } from "./council.ts";
import { createDice, type Dice } from "./dice.ts";
import { createDurabilityTracker } from "./durability-tracker.ts";
import { createMemberMonitor } from "./member-monitor.ts";
import { observeNode, type Wiring, wirePort } from "./node-wiring.ts";
import { createOtherChains, type OtherChains } from "./other-chains.ts";
import { banks, createKeyring, type Keyring, siteOf } from "./parties.ts";
import { createProcesses, type Processes } from "./processes.ts";
import { createRecorder, type Recorder } from "./run-history-recorder.ts";
import { type Fact, type History, livenessBoundMs, type Violation } from "./run-history-types.ts";
import type { Trace } from "./run-log.ts";
import { isZoneBlocked, type Scenario, zoneName } from "./scenario.ts";
import { type Answer, createProgress, type Progress } from "./settlement-progress.ts";
import { type BankRecords, type Clients, createClients, idOf } from "./simulated-banks.ts";
import { withSlowJoins } from "./slow-joins.ts";

/** A world to which faults and clients are applied. Nodes are seats, followed by the second processes of twins. */
export interface HostileWorld extends Clients, Processes {
  readonly swarm: Swarm;
  readonly scenario: Scenario;
  readonly recorder: Recorder;
  /** Number of restores before this chain. */
  readonly generation: number;
  readonly tip: ChainTip;
  readonly keys: Keyring;
  readonly dice: Dice;
  readonly council: Council;
  readonly records: BankRecords;
  readonly progress: Progress;
  /** The chains that this one is linked to; undefined if there are none. They outlast its restore. */
  readonly others: OtherChains | undefined;
  readonly correct: readonly number[];
  /** Node of the learner that starts late; undefined if there is none. It is correct. */
  readonly newcomer: number | undefined;
  /** Nodes whose disks lose durable bytes, or are restored from an old copy. */
  readonly corruptible: readonly number[];
  /** Seats that have attacked: by their strategy, with a damaged volume, or by voting as the second of twins. */
  readonly attackers: ReadonlySet<number>;
  /** Cancels all pending power cuts, and ends the faults of joins. */
  cancelPendingCrashes(): void;
  /** Returns the correct nodes that were neither expelled nor lost. */
  present(): readonly number[];
  /** Returns those of them that are up and have a seat. */
  running(): readonly number[];
  /** Draws a member of genesis, which may be faulty, down or expelled. */
  anyMember(): number;
  /** Lets all machines sleep, ms. */
  passTime(milliseconds: number): void;
  /** Submits once at a running member, if there is a transaction. Returns whether it was accepted. */
  request(transaction: GovernanceTransaction | undefined): Promise<boolean>;
  /** Resends like a client until blocks have judged the messages. An answer is undefined if time runs out. */
  decide(messages: readonly MessageOptions[]): Promise<readonly (Answer | undefined)[]>;
  /** Runs until the condition holds, by default for `livenessBoundMs`. False if time runs out or something was broken. */
  until(condition: () => boolean, limitMs?: number): Promise<boolean>;
  /** Loses all nodes, and returns a world with new ones, these fields of genesis, and these facts as its past. */
  replace(genesis: Partial<GenesisDocument>, past: readonly Fact[]): HostileWorld;
  report(rule: string, detail: string): void;
  /** Returns a violation that needs no checker; undefined if there is none. */
  violation(): Violation | undefined;
  log(line: string): void;
  history(): History;
}

/** What a restored chain's world takes over. */
interface Succession {
  readonly from: HostileWorld;
  readonly genesis: Partial<GenesisDocument>;
  readonly past: readonly Fact[];
}

/** Returns the options that describe the chain and its parties. Validators and sites have new keys in each generation. */
function chainOptions(scenario: Scenario, keys: Keyring, generation: number): SwarmOptions {
  const { seed, powers, parameters, faultModel, trails, segmentBytes, regions, rules } = scenario;
  const { governors = { threshold: 1, keys: 1 }, seals = false } = scenario;
  const siteKey = (name: string) => keys.named(generation === 0 ? name : `${name} of chain ${generation}`).key;
  const sites = (seat: number) => ({
    name: siteOf(seat),
    owner: siteKey(`owner ${seat}`),
    operator: siteKey(`operator ${seat}`),
    profile: { protocolVersion: rules?.size ?? 1 },
  });
  return {
    seed,
    powers,
    parameters,
    faultModel,
    trails,
    segmentBytes,
    regions,
    roles: scenario.roles,
    seals,
    members: powers.length,
    firstKey: 100 * generation,
    signerNamed: keys.named,
    governors: {
      ...governors,
      keys: Array.from({ length: governors.keys }, (_, i) => keys.named(`governor ${i}`).key),
    },
    pendingAccounts: true,
    rules: () => rules,
    zones: powers.map((_, seat) => (scenario.zone.includes(seat) ? [zoneName] : [])),
    ...(scenario.sites && { sites }),
  };
}

/** Interval at which conditions are checked, virtual ms, because asking for a status costs more than most events. */
const pollIntervalMs = 5;

/** Maximum events in one run. A usual one has some thousands; more indicates an endless message loop. */
const maxEvents = 500_000;

export function createWorld(
  scenario: Scenario,
  trace: Trace,
  onFact?: (fact: Fact) => void,
  succession?: Succession,
): HostileWorld {
  const { powers, faulty } = scenario;
  const { from, genesis = {}, past = [] } = succession ?? {};
  const generation = from ? from.generation + 1 : 0;
  const keys = from?.keys ?? createKeyring(scenario.secondKeys === true);
  const records = from?.records ?? { submitted: new Map(), dates: new Map() };
  const others = from?.others ?? (scenario.links && createOtherChains(scenario.links, keys));
  const progress = createProgress(records.submitted);
  past.forEach(progress.onFact);
  const lost = new Set<number>();
  const twinned = [...faulty].filter(([, { twin }]) => twin).map(([seat]) => seat);
  const newcomer = scenario.newcomer === undefined ? undefined : powers.length + twinned.length;
  // A twin's second process counts as its first.
  const seatOf = (node: number) => seatIndex(node < powers.length ? node : (twinned[node - powers.length] ?? node));
  const members = powers.map((_, seat) => seat).filter((seat) => !faulty.has(seat));
  const correct = newcomer === undefined ? members : [...members, newcomer];
  const attackers = new Set<number>();
  const pendingCrashes = new Set<number>();
  const slowJoiners = new Set([newcomer]);
  const written = createDurabilityTracker(() => recorder);
  let broken: Violation | undefined;

  const log = (line: string): void => trace.log(swarm.world.now(), line);
  const reportViolation = (rule: string, detail: string) => {
    broken ??= { rule, detail, at: swarm.world.now() };
  };

  const swarm: Swarm = createSwarm({
    nextDay: true,
    ...chainOptions(scenario, keys, generation),
    world: from?.swarm.world,
    genesis,
    amendGenesis: from ? undefined : others?.found,
    twins: twinned,
    learners: newcomer === undefined ? 0 : 1,
    wrapContext: (context, node) => observer.wrap(context, correct.includes(node)),
    // The second process of a twin runs on another machine, whose clock distinguishes the two.
    clock: (node) => scenario.clocks[node] ?? { offset: 300 },
    signers: (node, signers) => recorder.signers(seatOf(node), signers),
    signingGuard(node, signingGuard) {
      const strategy = faulty.get(seatOf(node));
      // The strategy signs without the driver's knowledge, which must not stop the driver.
      if (strategy) return strategy.restores ? signingGuard : { ...signingGuard, lacks: () => false };
      return monitor.watchSigning(node, signingGuard);
    },
    store: (node, store) =>
      withSlowJoins(written.watch(node, store), node, { swarm, log, crash }, () => slowJoiners.has(node)),
    onStarted: (node) =>
      correct.includes(node) &&
      monitor.follow(node).catch((error) => reportViolation("settlement-stream", String(error))),
    port: (node, port) => wirePort(wiring, node, port),
    observe: (node, event) => observeNode(wiring, node, event),
  });
  const names = swarm.nodes.map(({ name }) => name);
  const recorder = createRecorder(
    swarm.world.now,
    scenario,
    (peer) => seatIndex(Math.max(0, names.indexOf(peer))),
    (fact) => {
      trace.fact(fact);
      progress.onFact(fact);
      council.onFact(fact);
      onFact?.(fact);
      written.check(fact);
    },
  );
  const observer = createChainObserver(swarm.chain, recorder);
  const { tip } = observer;
  const dice = createDice(swarm.world.random);
  const hasSeat = (node: number) => recorder.nodesIn(tip.state.set.epoch).includes(node);
  const present = () => correct.filter((node) => !lost.has(node) && (node === newcomer || hasSeat(node)));
  const running = () => present().filter((node) => isUp(node) && hasSeat(node));
  const firstNonce = from?.council.nextNonce() ?? 0;
  const council = createCouncil({ swarm, tip, keys, dice, recorder, log, running, firstNonce });
  const clients = createClients({
    swarm,
    recorder,
    tip,
    keys,
    records,
    correct,
    isZoneBlocked: isZoneBlocked(scenario),
  });
  const monitor = createMemberMonitor({ swarm, recorder, written });
  const shared = { swarm, scenario, recorder, correct, attackers, pendingCrashes, lost, seatOf, log, reportViolation };
  const processes = createProcesses(shared);
  const { isUp, crash, lose } = processes;
  const wiring: Wiring = { ...shared, monitor, crash };
  if (scenario.divided) divideTwins(swarm, powers.length, twinned, newcomer);

  function checkFailures(): Violation | undefined {
    if (swarm.world.events() > maxEvents) reportViolation("bounded work", `more than ${maxEvents} events`);
    for (const node of correct) {
      const { failures = [], retired = "" } = swarm.nodes[node] ?? {};
      if (retired !== "") reportViolation("stale-state check", `${node}: ${retired}`);
      const failure = failures[0];
      if (failure) reportViolation("fatal", `${node}: ${failure instanceof Error ? failure.message : String(failure)}`);
    }
    return broken;
  }

  const world: HostileWorld = {
    ...clients,
    ...processes,
    generation,
    tip,
    keys,
    dice,
    council,
    records,
    progress,
    others,
    present,
    running,
    swarm,
    scenario,
    recorder,
    correct,
    newcomer,
    corruptible: [...faulty].filter(([, { rots, restores }]) => rots || restores).map(([seat]) => seat),
    attackers,
    cancelPendingCrashes: () => {
      pendingCrashes.clear();
      slowJoiners.clear();
    },
    anyMember: () => dice.below(powers.length),
    passTime(milliseconds) {
      swarm.world.suspend(milliseconds);
      recorder.record({ kind: "time-passed", milliseconds });
    },
    request: (transaction) => request(world, transaction),
    decide: (messages) => decide(world, messages),
    replace(genesis, past) {
      swarm.nodes.keys().forEach(lose);
      return createWorld(scenario, trace, onFact, { from: world, genesis, past });
    },
    report: reportViolation,
    async until(condition, limitMs = livenessBoundMs) {
      let next = 0;
      const holds = () => {
        if (swarm.world.now() < next) return false;
        next = swarm.world.now() + pollIntervalMs;
        return condition();
      };
      await swarm.world.until(() => checkFailures() !== undefined || holds(), limitMs);
      return broken === undefined && condition();
    },
    violation: checkFailures,
    log,
    history: () => ({
      electorates: recorder.electorates,
      anchor: swarm.genesisConfig.anchor.hash,
      correct,
      clocks: scenario.clocks,
      departed: correct.filter((node) => !present().includes(node)),
      openings: openingsOf(from?.swarm ?? swarm),
      blocks: recorder.blocks,
      submitted: records.submitted,
      facts: past.length > 0 ? [...past, ...recorder.facts] : recorder.facts,
    }),
  };
  return world;
}

/** A shard gets its accounts later, and empty. */
const openingsOf = ({ chain, openings }: Swarm) =>
  chain.genesis.shard ? new Array<bigint>(3 * banks.length).fill(0n) : openings;

async function request({ swarm, dice, running }: HostileWorld, transaction: GovernanceTransaction | undefined) {
  if (!transaction || running().length === 0) return false;
  const result = await swarm.driver(dice.pick(running())).services.submitGovernance(transaction.bytes);
  return result.kind === "accepted";
}

async function decide(world: HostileWorld, messages: readonly MessageOptions[]) {
  const resendMs = 1_000;
  const answerTo = (message: MessageOptions) => world.progress.answerTo(idOf(message));
  for (let waited = 0; waited < livenessBoundMs && !world.violation(); waited += resendMs) {
    const node = world.dice.pick(world.running());
    for (const message of messages) if (!answerTo(message)) world.submit(node, message);
    if (await world.until(() => messages.every(answerTo), resendMs)) break;
  }
  return messages.map(answerTo);
}

/** Lets each process of a twin reach only its own side. Correct members reach one process of it, and each other. */
function divideTwins(swarm: Swarm, seats: number, twinned: readonly number[], newcomer: number | undefined): void {
  const side = (node: number) =>
    node === newcomer ? undefined : node >= seats ? 1 : twinned.includes(node) ? 0 : undefined;
  const nodeAt = (address: string) => Number(address.replace("node ", ""));
  swarm.network.divide((a, b) => {
    const [one, other] = [nodeAt(a), nodeAt(b)];
    const [sideA, sideB] = [side(one), side(other)];
    if (sideA === undefined && sideB === undefined) return false;
    if (sideA !== undefined && sideB !== undefined) return sideA !== sideB;
    const member = sideA === undefined ? one : other;
    return (sideA ?? sideB) !== member % 2;
  });
}
