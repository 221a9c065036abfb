/**
 * The scenario of a seed, drawn before anything runs: the validator set, the faulty members and their strategies,
 * clocks, disks, parameters.
 */

import { createRandom } from "../../lib/random.ts";
import type { FaultModel } from "../../protocol/consensus/types.ts";
import { coversResidency } from "../../protocol/consensus/voting-power.ts";
import { faultPower } from "./epoch-voting-power.ts";
import type { SimClockOptions } from "./ports/sim-clock.ts";
import { allStrategies, strategies, votingStrategies } from "./strategies/all.ts";
import { aggregatorStrategies } from "./strategies/faulty-aggregators.ts";
import { payloadWithholding } from "./strategies/payload-withholding.ts";
import type { Strategy } from "./strategies/strategy.ts";
import { zoneBlocking } from "./strategies/zone-blocking.ts";

export interface Scenario {
  readonly seed: number;
  readonly powers: readonly number[];
  /** `Crash`: no Byzantine members, and a quorum is a majority. */
  readonly faultModel: FaultModel;
  /** True if governance activates an invented next protocol version, which comes into force during the faults. */
  readonly upgrades: boolean;
  /** Strategies of the faulty members, by seat. Their power is at most F. */
  readonly faulty: ReadonlyMap<number, Strategy>;
  /** Region of each member. */
  readonly regions: readonly string[];
  /** Members of the residency zone at the chain's beginning. */
  readonly zone: readonly number[];
  /** True if each process of a twin reaches only its own side, false if both reach everyone. */
  readonly divided: boolean;
  readonly clocks: readonly SimClockOptions[];
  /** Longest sync of each member's disk during the hostile phase, virtual ms. */
  readonly syncDelays: readonly number[];
  readonly parameters: Record<string, number | string>;
  readonly segmentBytes: number;
  /** True if days pass after the healing. Such a world has fewer rounds to make up for the time. */
  readonly days: boolean;
  /** Number of rounds of load and faults. */
  readonly rounds: number;
  /** Round in which a learner named in genesis starts with an empty volume; undefined if there is none. */
  readonly newcomer: number | undefined;
  /** True if the chain grows before the first round until members have dropped the blocks of its first epochs. */
  readonly aged: boolean;
  /** True if seats have owners, which submit transactions. */
  readonly owned: boolean;
  /** True if keys are stolen, and revoked during the faults (`key-theft-workload.ts`). */
  readonly theft: boolean;
  /** True if payments are also held, queued and scheduled (`pending-workload.ts`). */
  readonly pending: boolean;
  /** True if members keep audit trails. */
  readonly trails: boolean;
  /** True if a disk fails for moments at random writes during the hostile phase: the newcomer's, if there is one. */
  readonly flakyDisk: boolean;
}

/** Values fixed by the caller. The rest is drawn. */
export interface ScenarioOptions {
  /** Names of the faulty members' strategies, as many as fit into F power. Absent: they are drawn. */
  readonly strategies?: readonly string[];
  readonly members?: number;
  /** True for 17 to 50 members, most of whose faulty ones misbehave as aggregators. */
  readonly large?: boolean;
  readonly rounds?: number;
  readonly days?: boolean;
  readonly upgrades?: boolean;
  readonly theft?: boolean;
}

export function drawScenario(seed: number, options: ScenarioOptions = {}): Scenario {
  if (options.large) return drawLargeScenario(seed, options);
  const random = createRandom(seed ^ 0x5eed);
  const draw = <T>(from: readonly T[]): T => from[Math.floor(random() * from.length)] as T;
  const count = options.members ?? draw([4, 4, 5, 7]);
  // This draw has its own generator, like `owned` below, so that it does not change the other draws of a seed.
  const isHonest = options.strategies === undefined && createRandom(seed ^ 0xc4a5)() < 0.1;
  const faultModel: FaultModel = isHonest ? "Crash" : "Byzantine";
  const powers = drawPowers(count, faultModel, random);
  const drawn = drawFaulty(powers, isHonest ? [] : options.strategies, random);
  const faulty = options.strategies === undefined ? withWithholding(drawn, createRandom(seed ^ 0x2e0)) : drawn;
  const upgrades = options.upgrades ?? createRandom(seed ^ 0x4e5)() < 0.05;
  const theft = !upgrades && (options.theft ?? createRandom(seed ^ 0x7ef7)() < 0.15);
  const isPlain = !theft && !upgrades && options.strategies === undefined;
  const days = options.days ?? (isPlain && createRandom(seed ^ 0xda75)() < 1 / 12);
  const rounds = options.rounds ?? (days ? 2 : 12);
  const scenario = {
    seed,
    powers,
    faultModel,
    upgrades,
    theft,
    faulty,
    regions: drawRegions(count, createRandom(seed ^ 0x4e61)),
    zone: drawZone({ powers, faulty }, createRandom(seed ^ 0x20e5)),
    divided: random() < 0.5,
    clocks: drawClocks(count, createRandom(seed ^ 0xc10c)() < 0.2, random),
    syncDelays: powers.map(() => draw([0, 0, 2, 10, 40])),
    parameters: {
      timeoutPolicy: draw(["jacobson", "jacobson", "ema", "learned"]),
      maxTimeout: draw([2_000, 4_000, 10_000]),
      epochBlocks: draw([12, 40, 100_000]),
      checkpointInterval: draw([6, 16, 1_000]),
      revealInterval: draw([1, 4, 32]),
      minReveals: draw([1, 4]),
      suspectBlocks: draw([4, 8]),
    },
    segmentBytes: draw([1 << 14, 1 << 16, 1 << 18]),
    days,
    rounds,
    owned: !theft && createRandom(seed ^ 0x0e4)() < 0.25,
    pending: isPlain && !days && createRandom(seed ^ 0x401d)() < 0.4,
    trails: createRandom(seed ^ 0x7a11)() < 0.1,
    flakyDisk: createRandom(seed ^ 0xf1a4)() < 0.2,
  };
  // The value may also be after the last round, when everything has healed.
  const newcomer = random() < 0.4 ? Math.floor((rounds + 1) * random()) : undefined;
  if (newcomer === undefined || random() < 0.7) return { ...scenario, newcomer, aged: false };
  const parameters = { ...scenario.parameters, epochBlocks: 12, checkpointInterval: 5, idleInterval: 50 };
  return { ...scenario, parameters, segmentBytes: 1 << 14, newcomer, aged: true };
}

/**
 * Draws a world with aggregators, often so few that all of a view are faulty. Its cost grows with the square of its size,
 * so smaller ones are likelier, and the long workloads are left to small worlds.
 */
function drawLargeScenario(seed: number, options: ScenarioOptions): Scenario {
  const random = createRandom(seed ^ 0x1a46e);
  const draw = <T>(from: readonly T[]): T => from[Math.floor(random() * from.length)] as T;
  const members = 17 + Math.floor(34 * random() ** 4);
  const played = Array.from(
    { length: members },
    (_, i) => draw(i % 4 === 2 ? votingStrategies : aggregatorStrategies).name,
  );
  const defaults = { members, strategies: played, rounds: 6, upgrades: false, theft: false };
  const scenario = drawScenario(seed, { ...defaults, ...options, large: false });
  // Members learn of wrong clocks from blocks, so a set in which all are wrong would spend the run on that.
  const clocks = [...scenario.clocks.slice(0, 2), ...drawClocks(scenario.clocks.length - 2, false, random)];
  return { ...scenario, clocks, aged: false, parameters: { ...scenario.parameters, aggregators: draw([1, 2, 4, 4]) } };
}

/** Draws clocks as the documentation demands them or, if `areWrong`, up to 1 s and 1 % off. */
function drawClocks(count: number, areWrong: boolean, random: () => number): readonly SimClockOptions[] {
  const [offsets, rates] = areWrong ? [2_000, 0.02] : [250, 0.0002];
  return Array.from({ length: count }, () => ({
    offset: offsets * (random() - 0.5),
    rate: 1 + rates * (random() - 0.5),
  }));
}

/** Draws powers, usually unequal. No member gets more than F, because losing it could otherwise stop the swarm. */
function drawPowers(count: number, faultModel: FaultModel, random: () => number): readonly number[] {
  for (let i = 0; i < 20 && random() < 0.7; i++) {
    const powers = Array.from({ length: count }, () => 1 + Math.floor(random() * 4));
    if (Math.max(...powers) <= faultPower(powers, faultModel)) return powers;
  }
  return Array.from({ length: count }, () => 1);
}

/** Draws four regions, or one for each member: then several faulty members may each be alone in theirs. */
function drawRegions(count: number, random: () => number): readonly string[] {
  const regionCount = random() < 0.5 ? 4 : count;
  return Array.from({ length: count }, (_, seat) => `region-${seat % regionCount}`);
}

/** Draws the faulty members, as many as F allows in random order. One world in twelve has none. */
function drawFaulty(
  powers: readonly number[],
  named: readonly string[] | undefined,
  random: () => number,
): ReadonlyMap<number, Strategy> {
  const faulty = new Map<number, Strategy>();
  if (named === undefined && random() < 1 / 12) return faulty;
  let left = faultPower(powers);
  const order = powers.map((_, seat) => ({ seat, key: random() })).sort((a, b) => a.key - b.key);
  for (const { seat } of order) {
    const units = powers[seat] ?? 0;
    if (units > left) continue;
    const name = named?.[faulty.size];
    if (named !== undefined && name === undefined) break;
    const strategy =
      name === undefined
        ? strategies[Math.floor(random() * strategies.length)]
        : allStrategies.find((known) => known.name === name);
    if (!strategy)
      throw new Error(`no strategy ${name}; there are ${allStrategies.map((known) => known.name).join(", ")}`);
    left -= units;
    faulty.set(seat, strategy);
  }
  return faulty;
}

/** Makes the first faulty member withhold payloads in every third run, which matters in a small residency zone. */
function withWithholding(faulty: ReadonlyMap<number, Strategy>, random: () => number): ReadonlyMap<number, Strategy> {
  const [first] = faulty.keys();
  return first === undefined || random() > 1 / 3 ? faulty : new Map([...faulty, [first, payloadWithholding]]);
}

/** Returns one line that names the faulty members and their strategies. */
export function describeScenario(scenario: Scenario): string {
  const { powers, faultModel, faulty, zone, parameters, divided, newcomer, aged } = scenario;
  const mix = [...faulty].map(
    ([seat, { name, twin }]) => `${seat} ${name}${twin ? (divided ? " (divided)" : " (heard by all)") : ""}`,
  );
  const words = Object.entries(parameters).map(([name, value]) => `${name} ${value}`);
  return `powers ${powers.join(" ")}; ${faultModel === "Crash" ? "majorities decide; " : ""}faulty: ${mix.join(", ") || "none"}; zone of ${zone.join(" ")}; ${newcomer === undefined ? "" : `a learner comes ${aged ? "late, " : ""}in round ${newcomer}; `}${words.join(", ")}`;
}

/** Name of the zone, which has index 1 in messages. */
export const zoneName = "EU";

/**
 * Draws the smallest zone that tolerates a faulty member: its batches are certified by the signatures of more
 * than two thirds of its power, so correct members have more than that. Without the faulty member, all other members of
 * the zone are needed. Usually no quorum needs any of them. A member that blocks its zone gets one that needs it.
 */
export function drawZone(
  { powers, faulty }: Pick<Scenario, "powers" | "faulty">,
  random: () => number,
): readonly number[] {
  const inOrder = powers.map((_, seat) => ({ seat, key: random() })).sort((a, b) => a.key - b.key);
  const seats = inOrder.map(({ seat }) => seat);
  const total = (zone: readonly number[]) => zone.reduce((sum, seat) => sum + (powers[seat] ?? 0), 0);
  const blocker = seats.find((seat) => faulty.get(seat) === zoneBlocking);
  if (blocker !== undefined) {
    const needsBlocker = (seat: number) => !faulty.has(seat) && !coversResidency(total([seat]), total([seat, blocker]));
    return [blocker, ...seats.filter(needsBlocker).slice(0, 1)].sort((a, b) => a - b);
  }
  const byzantineSeats = seats.filter((seat) => faulty.has(seat));
  const byzantine = byzantineSeats
    .filter((seat) => faulty.get(seat) === payloadWithholding)
    .concat(byzantineSeats)
    .slice(0, 1);
  const zone: number[] = [];
  for (const seat of seats)
    if (!faulty.has(seat) && !coversResidency(total(zone), total([...byzantine, ...zone]))) zone.push(seat);
  return [...byzantine, ...zone].sort((a, b) => a - b);
}

export const isZoneBlocked = ({ faulty }: Scenario): boolean => faulty.values().some((each) => each === zoneBlocking);
