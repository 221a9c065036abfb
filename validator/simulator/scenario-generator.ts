/**
 * The scenario of a seed, drawn before anything runs: the validator set, the faulty members and their strategies,
 * clocks, disks, parameters and features.
 */

import { createRandom } from "../../lib/random.ts";
import { defaultParameters, maxAllToAllMembers } from "../../protocol/consensus/parameters.ts";
import type { FaultModel } from "../../protocol/consensus/types.ts";
import { seeded } from "../driver/testing/payment-messages.ts";
import { createDice, type Dice } from "./dice.ts";
import { faultPower } from "./epoch-voting-power.ts";
import { aggregators } from "./features/aggregators.ts";
import { features } from "./features/all.ts";
import type { Feature } from "./features/feature.ts";
import type { SimClockOptions } from "./ports/sim-clock.ts";
import type { Scenario } from "./scenario.ts";
import { allStrategies, strategies, votingStrategies } from "./strategies/all.ts";
import { aggregatorStrategies } from "./strategies/faulty-aggregators.ts";
import { payloadWithholding } from "./strategies/payload-withholding.ts";
import type { Strategy } from "./strategies/strategy.ts";

/** Values fixed by the caller. The rest is drawn. */
export interface ScenarioOptions {
  /** Names of the faulty members' strategies, as many as fit into F power. Absent: they are drawn. */
  readonly strategies?: readonly string[];
  readonly members?: number;
  /** True for aggregators among up to 50 members, instead of the 17 that they need. */
  readonly large?: boolean;
  readonly rounds?: number;
  /** Names of features that the world has, and of others that it lacks. */
  readonly with?: readonly string[];
  readonly without?: readonly string[];
}

/** Returns dice of their own for one purpose, so that forcing or adding a feature changes no other draw of a seed. */
export const diceFor = (seed: number, purpose: string): Dice =>
  createDice(createRandom(Buffer.from(seeded(`${seed} ${purpose}`)).readUInt32LE()));

/** Returns the share of the seeds that have the feature under these options. */
export function probabilityOf(feature: Feature, options: ScenarioOptions): number {
  if (feature === aggregators && options.members !== undefined) return Number(options.members > maxAllToAllMembers);
  if (options.with?.includes(feature.name) || (feature === aggregators && options.large)) return 1;
  const isExcluded = features.some(({ name, excludes }) => excludes === feature.name && options.with?.includes(name));
  return isExcluded || options.without?.includes(feature.name) ? 0 : feature.probability;
}

/** One for each feature, chosen so that every pair spreads well (`scenario-generator.test.ts`). */
const primes = [
  1039, 617, 3, 2, 13, 17, 101, 5, 7, 61, 37, 29, 181, 487, 191, 307, 47, 11, 83, 823, 953, 30697, 71, 521, 1973, 677,
];

/**
 * Returns a point in [0, 1) of a Kronecker sequence. Its dimensions are independent in the long run, and with good primes
 * spread more evenly than random draws, by which one long search in twelve would miss a pair of rare features.
 */
const pointOf = (seed: number, dimension: number) => (seed * Math.sqrt(primes[dimension]!)) % 1;

export function drawScenario(seed: number, options: ScenarioOptions = {}): Scenario {
  const drawn = drawFeatures(seed, options);
  let scenario = drawn.includes(aggregators) ? drawLargeSwarm(seed, options) : drawSwarm(seed, options);
  scenario = { ...scenario, features: drawn.map(({ name }) => name) };
  const fixed = options.strategies && { faulty: scenario.faulty };
  for (const { name, shape } of drawn)
    scenario = { ...scenario, ...shape?.(scenario, diceFor(seed, `shape ${name}`)), ...fixed };
  return scenario;
}

function drawFeatures(seed: number, options: ScenarioOptions): readonly Feature[] {
  const drawn = features.filter((feature, i) => pointOf(seed, i) < probabilityOf(feature, options));
  return drawn.filter(({ excludes }) => !drawn.some(({ name }) => name === excludes));
}

/** Draws a scenario without features. */
function drawSwarm(seed: number, options: ScenarioOptions): Scenario {
  const random = createRandom(seed ^ 0x5eed);
  const draw = <T>(from: readonly T[]): T => from[Math.floor(random() * from.length)] as T;
  const count = options.members ?? draw([4, 4, 5, 7]);
  // This draw has its own generator, so that it does not change the other draws of a seed.
  const isHonest = options.strategies === undefined && createRandom(seed ^ 0xc4a5)() < 0.1;
  const faultModel: FaultModel = isHonest ? "Crash" : "Byzantine";
  const powers = drawPowers(count, faultModel, random);
  const drawn = drawFaulty(powers, isHonest ? [] : options.strategies, random);
  const faulty = options.strategies === undefined ? withWithholding(drawn, createRandom(seed ^ 0x2e0)) : drawn;
  const { rounds = 12 } = options;
  const pacing = diceFor(seed, "pacing");
  const scenario = {
    seed,
    powers,
    faultModel,
    features: [],
    faulty,
    regions: drawRegions(count, createRandom(seed ^ 0x4e61)),
    zone: [],
    divided: random() < 0.5,
    clocks: drawClocks(count, createRandom(seed ^ 0xc10c)() < 0.2, random).map((clock) => ({
      ...clock,
      // From machines that hardly pace to those that take all that they are allowed.
      cpu: pacing.pick([0.1, 1, 10]),
    })),
    syncDelays: powers.map(() => draw([0, 0, 2, 10, 40])),
    parameters: {
      timeoutPolicy: draw(["jacobson", "jacobson", "ema", "learned"]),
      maxTimeout: draw([2_000, 4_000, 10_000]),
      epochBlocks: draw([12, 40, 100_000]),
      checkpointInterval: draw([6, 16, 1_000]),
      revealInterval: draw([1, 4, 32]),
      minReveals: draw([1, 4]),
      suspectBlocks: draw([4, 8]),
      idleInterval: defaultParameters.idleInterval,
      maxPace: pacing.pick([0, 100, 400, 400]),
    },
    segmentBytes: draw([1 << 14, 1 << 16, 1 << 18]),
    rounds,
    trails: createRandom(seed ^ 0x7a11)() < 0.1,
    flakyDisk: createRandom(seed ^ 0xf1a4)() < 0.2,
  };
  // The value may also be after the last round, when everything has healed.
  const newcomer = random() < 0.4 ? Math.floor((rounds + 1) * random()) : undefined;
  if (newcomer === undefined || random() < 0.7) return { ...scenario, newcomer, aged: false };
  const parameters = { ...scenario.parameters, epochBlocks: 12, checkpointInterval: 5, idleInterval: 50 };
  return { ...scenario, parameters, segmentBytes: 1 << 14, newcomer, aged: true };
}

/** Most of its faulty members misbehave as aggregators. Its cost grows with the square of its size, so smaller ones are likelier. */
function drawLargeSwarm(seed: number, options: ScenarioOptions): Scenario {
  const random = createRandom(seed ^ 0x1a46e);
  const draw = <T>(from: readonly T[]): T => from[Math.floor(random() * from.length)] as T;
  const members = maxAllToAllMembers + 1 + (options.large ? Math.floor(34 * random() ** 4) : 0);
  const played = Array.from(
    { length: members },
    (_, i) => draw(i % 4 === 2 ? votingStrategies : aggregatorStrategies).name,
  );
  const scenario = drawSwarm(seed, { members, strategies: played, rounds: 6, ...options });
  // Members learn of wrong clocks from blocks, so a set in which all are wrong would spend the run on that.
  const right = drawClocks(scenario.clocks.length - 2, false, random);
  const clocks = scenario.clocks.map((clock, seat) => ({ ...clock, ...right[seat - 2] }));
  return { ...scenario, clocks, aged: false };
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
