/**
 * Round trips between four regions, and the least time that the protocol needs on them. The values are the yearly
 * medians that cloudping.co publishes for AWS regions (eu-west-1, us-east-1, ap-south-1, eu-north-1), rounded to
 * milliseconds; inside a region they are those of one machine.
 */

export const regions = ["eu-west", "us-east", "ap-south", "eu-north"] as const;
export type Region = (typeof regions)[number];

/** Round trips in milliseconds. */
const roundTrips: readonly (readonly [Region, Region, number])[] = [
  ["eu-west", "us-east", 68],
  ["eu-west", "ap-south", 122],
  ["eu-west", "eu-north", 40],
  ["us-east", "ap-south", 188],
  ["us-east", "eu-north", 112],
  ["ap-south", "eu-north", 142],
];

/** One-way delay, ms: half of the round trip. */
export function oneWayDelayMs(from: Region, to: Region): number {
  const found = roundTrips.find(([a, b]) => (a === from && b === to) || (a === to && b === from));
  return found ? found[2] / 2 : 0;
}

/** The links between all regions, in the form of the ConfigMap `<swarm>-links`. */
export function buildLinkConfig(): Readonly<Record<string, string>> {
  const pairs = regions.flatMap((from) => regions.filter((to) => to !== from).map((to) => [from, to] as const));
  return Object.fromEntries(pairs.map(([from, to]) => [`${from}.${to}`, `delay=${oneWayDelayMs(from, to)}ms`]));
}

/** Lower bounds on latency from a leader's proposal, ms, counting only link delays. */
export interface LatencyFloor {
  /** Until enough observers know that the block is final: proposal, notarize votes, finalize votes. */
  readonly final: number;
  /** Until enough observers have the finalize votes of every region. */
  readonly settled: number;
}

/** Members whose reports reach a client; `count` (F + 1) of them are needed. */
export interface Observers {
  readonly regions: readonly Region[];
  readonly count: number;
  /** Where the client is. Absent: reports take no time. */
  readonly client?: Region;
}

/** Equal members, one in each region. */
interface Members {
  readonly regions: readonly Region[];
  readonly quorum: number;
}

const fourMembers: Members = { regions, quorum: 3 };

export function floorOf(leader: Region, observers: Observers, { regions, quorum } = fourMembers): LatencyFloor {
  const nth = (values: readonly number[], n: number) => values.toSorted((a, b) => a - b)[n - 1] ?? Number.NaN;
  // A member votes when it has the proposal, and finalizes when it has a quorum's notarize votes, including its own.
  const proposed = new Map(regions.map((region) => [region, oneWayDelayMs(leader, region)]));
  const arrivalTimes = (sent: ReadonlyMap<Region, number>, region: Region) =>
    regions.map((from) => (sent.get(from) ?? 0) + oneWayDelayMs(from, region));
  const notarized = new Map(regions.map((region) => [region, nth(arrivalTimes(proposed, region), quorum)]));
  const toClient = (region: Region) => oneWayDelayMs(region, observers.client ?? region);
  const nthVoteTimes = (n: number) =>
    observers.regions.map((region) => nth(arrivalTimes(notarized, region), n) + toClient(region));
  return {
    final: nth(nthVoteTimes(quorum), observers.count),
    settled: nth(nthVoteTimes(regions.length), observers.count),
  };
}

/** Mean over all leaders, which rotate. */
export function meanFloor(observers: Observers): LatencyFloor {
  const floors = regions.map((leader) => floorOf(leader, observers));
  const mean = (of: (floor: LatencyFloor) => number) =>
    floors.reduce((sum, floor) => sum + of(floor), 0) / floors.length;
  return { final: mean(({ final }) => final), settled: mean(({ settled }) => settled) };
}
