/**
 * Tracks regions: which final blocks are settled, and which regions settlement waits for
 * (internals/consensus.md, Coverage). Coverage delays settlement and never weakens a quorum.
 */

import { lateViews } from "../parameters.ts";
import type {
  Block,
  CoverageState,
  EpochConfig,
  Height,
  RegionBallot,
  RegionCertificate,
  RegionVote,
  SeatIndex,
  Verified,
} from "../types.ts";
import { digest, height as toHeight } from "../types.ts";
import { regionsIn } from "./bitmap.ts";

/**
 * Interval at which a vote on a region is sent again while it holds, ms. It may have been lost, or dropped by members
 * that saw the region sign.
 */
export const regionVoteResendMs = 1_000;

/** A final block that waits for coverage. */
export interface Unsettled {
  readonly height: Height;
  readonly payments: boolean;
}

/** A final block that not every required region has signed yet. */
interface Uncovered {
  /**
   * Monotonic ms that count until the next finalization, 0 for the newest. The chain's time is no measure: it may stand
   * still, and hours of it pass in a moment while a member catches up.
   */
  readonly time: number;
  /** Required regions that the block's finalization lacks. */
  readonly missing: readonly string[];
}

/** How many finalizations lack a region, and for how long in all, ms. */
interface Absence {
  readonly blocks: number;
  readonly time: number;
}

/** What finalizations showed of a region since it was last degraded. Times are monotonic, ms. */
interface Outage {
  /** How often it was degraded without being required for `outageResetMs` in between. */
  readonly times: number;
  readonly began: number;
  /** When it was required again; undefined while it is degraded. */
  readonly ended: number | undefined;
  /** Number of finalizations with its signature, the height of the newest, and when that was seen. */
  readonly signed: number;
  readonly height: Height;
  readonly signedAt: number;
}

/** Minimum time for which a region stays degraded. It doubles with each outage, up to `maxOutageMs`. */
const minOutageMs = 1_000;
const maxOutageMs = 60_000;
/** A region that is required for this long is treated as if it had never been degraded, ms. */
const outageResetMs = 3_600_000;

export interface CoverageTracker {
  readonly settled: Height;
  readonly unsettled: readonly Unsettled[];
  /** Newest height whose finalization covers every region required by the state that its header names. */
  readonly regional: Height;
  /** Newest finalization seen, and its monotonic time; undefined before the first. */
  readonly newest: { readonly height: Height; readonly time: number | undefined };
  /** Final blocks above `regional` that still accept late signatures, in order. */
  readonly uncovered: ReadonlyMap<Height, Uncovered>;
  /** Absences from the final blocks between `regional` and these, by region. */
  readonly absences: ReadonlyMap<string, Absence>;
  /** True once this member has seen a finalization with every required region. */
  readonly covered: boolean;
  /** Required regions that are degraded or were, as far as this member remembers. */
  readonly outages: ReadonlyMap<string, Outage>;
  /** Votes to suspect or sight a region, by ballot, one per member. */
  readonly slots: ReadonlyMap<string, ReadonlyMap<SeatIndex, RegionVote>>;
  /** Verified quorums of such votes, for leaders to put into a block. */
  readonly proven: readonly Verified<RegionCertificate>[];
  /** Ballots that this member has cast, with the monotonic time when it last sent them. */
  readonly cast: ReadonlyMap<string, number>;
}

/**
 * Returns the coverage at an epoch's anchor. A member without history hasn't seen which regions signed before, so it
 * counts from the first finalization.
 */
export function initialCoverage(config: EpochConfig, previous: CoverageTracker | undefined): CoverageTracker {
  const { height } = config.anchor;
  return {
    settled: previous?.settled ?? height,
    unsettled: previous?.unsettled ?? [],
    regional: previous?.regional ?? height,
    newest: previous?.newest ?? { height, time: undefined },
    uncovered: previous?.uncovered ?? new Map(),
    absences: previous?.absences ?? new Map(),
    covered: previous?.covered ?? false,
    outages: previous?.outages ?? new Map(),
    slots: new Map(),
    proven: [],
    cast: new Map(),
  };
}

/** Returns the signers' power in each region. */
function powerByRegion(config: EpochConfig, signers: readonly SeatIndex[]): Map<string, number> {
  const powers = new Map<string, number>();
  for (const seat of signers) {
    const member = config.members[seat];
    if (member) powers.set(member.region, (powers.get(member.region) ?? 0) + member.power);
  }
  return powers;
}

/** Returns the regions that the state requires and these signers do not cover, sorted. */
export function uncoveredRegions(
  config: EpochConfig,
  coverage: CoverageState,
  signers: readonly SeatIndex[],
): readonly string[] {
  const powers = powerByRegion(config, signers);
  return Object.entries(config.coverage.requiredRegions)
    .filter(([region, minPower]) => !coverage.degraded.includes(region) && (powers.get(region) ?? 0) < minPower)
    .map(([region]) => region)
    .sort();
}

/** Returns whether this member's signature would cover a region that these signers do not cover yet. */
export function addsCoverage(config: EpochConfig, signers: readonly SeatIndex[], seat: SeatIndex): boolean {
  const member = config.members[seat];
  if (!member || signers.includes(seat)) return false;
  const minPower = config.coverage.requiredRegions[member.region] ?? 1;
  const region = signers.filter((signer) => config.members[signer]?.region === member.region);
  const power = region.reduce((sum, signer) => sum + (config.members[signer]?.power ?? 0), 0);
  return power < minPower;
}

/**
 * Returns whether a finalization by `one` replaces that by `other`: it covers the first region in which they
 * differ, or the same ones with more signers. So members that know the same finalizations end with the same coverage,
 * after few replacements. Degraded regions do not count: a faulty member of one could hide a region that signs.
 */
export function coversMore(
  config: EpochConfig,
  current: CoverageState,
  one: readonly SeatIndex[],
  other: readonly SeatIndex[],
): boolean {
  const mine = coverageOf(config, current, one);
  const theirs = coverageOf(config, current, other);
  const first = mine.findIndex((covered, i) => covered !== theirs[i]);
  return mine[first] ?? one.length > other.length;
}

/** Returns for each required region, always in the same order, whether these signers cover it. */
function coverageOf(config: EpochConfig, current: CoverageState, signers: readonly SeatIndex[]): readonly boolean[] {
  const lacking = uncoveredRegions(config, current, signers);
  const regions = Object.keys(config.coverage.requiredRegions).sort();
  return regions.map((region) => !lacking.includes(region));
}

/** Adds new final blocks. Carriers have no height of their own and are not added. */
export function addFinalBlocks(tracker: CoverageTracker, blocks: readonly Block[]): CoverageTracker {
  const added = blocks.map(({ header, body }) => ({ height: header.height, payments: body.batches.length > 0 }));
  return { ...tracker, unsettled: [...tracker.unsettled, ...added] };
}

/**
 * Counts a finalization of `block`, new or extended by late votes. `required` is the coverage state that the block's
 * header names, `held` the signers of the finalization that this member keeps for the block, `time` the monotonic time.
 */
export function addFinalization(
  tracker: CoverageTracker,
  config: EpochConfig,
  block: Block,
  signers: readonly SeatIndex[],
  required: CoverageState | undefined,
  current: CoverageState,
  time: number,
  held = signers,
): CoverageTracker {
  const { height } = block.header;
  const covers = required !== undefined && uncoveredRegions(config, required, signers).length === 0;
  const regional = covers && height > tracker.regional ? height : tracker.regional;
  const newest = height > tracker.newest.height ? { height, time } : tracker.newest;
  const missing = uncoveredRegions(config, current, held);
  const outages = updateOutages(tracker, config, height, signers, current, time);
  const { suspectAfter, suspectBlocks } = config.parameters;
  // A long pause counts no more than a slow block: after an outage, fast blocks come before a far region's signatures.
  const passed = Math.min(time - (tracker.newest.time ?? time), (2 * suspectAfter) / suspectBlocks);
  const absences = countAbsences(tracker, regional, height, passed, missing);
  const next = { ...tracker, regional, newest, outages, ...absences };
  return covers ? withdrawSuspicions({ ...next, covered: true }, config) : next;
}

/**
 * Counts which regions the finalizations after the newest covered block lack. They are counted in all, not in a row:
 * otherwise faulty members of several regions could sign in turns, and no finalization would have all of them.
 * `passed`: time since the newest finalization, as far as it counts.
 */
function countAbsences(
  tracker: CoverageTracker,
  covered: Height,
  height: Height,
  passed: number,
  missing: readonly string[],
): Pick<CoverageTracker, "uncovered" | "absences"> {
  const { newest, regional } = tracker;
  const uncovered = new Map([...tracker.uncovered].filter(([at]) => at > covered));
  const absences = new Map(covered > regional ? [] : tracker.absences);
  const known = uncovered.get(height);
  const last = uncovered.get(newest.height);
  // A block counts for the time until the next one. With the time before it, a few fast blocks after a pause would be
  // enough to suspect a region that is merely far away.
  if (last && height > newest.height) uncovered.set(newest.height, { ...last, time: passed });
  // A block below the newest that is not known was covered, or is too old for late signatures.
  if (height > covered && (known || height > newest.height)) uncovered.set(height, { time: known?.time ?? 0, missing });
  for (const [at, block] of uncovered) {
    if (at > height - lateViews) break;
    uncovered.delete(at);
    for (const region of block.missing) absences.set(region, addAbsence(absences.get(region), block));
  }
  return { uncovered, absences };
}

const addAbsence = (sum: Absence = { blocks: 0, time: 0 }, { time }: Uncovered): Absence => ({
  blocks: sum.blocks + 1,
  time: sum.time + time,
});

/** Notes which regions are degraded, which are no longer, and which of the degraded ones sign. */
function updateOutages(
  { outages: before }: CoverageTracker,
  config: EpochConfig,
  height: Height,
  signers: readonly SeatIndex[],
  { degraded }: CoverageState,
  time: number,
): CoverageTracker["outages"] {
  if (before.size + degraded.length === 0) return before;
  const powers = powerByRegion(config, signers);
  const outages = new Map<string, Outage>();
  for (const [region, minPower] of Object.entries(config.coverage.requiredRegions)) {
    const last = before.get(region);
    if (degraded.includes(region)) {
      const outage = last && last.ended === undefined ? last : newOutage(last, time);
      const isNew = height > outage.height && (powers.get(region) ?? 0) >= minPower;
      outages.set(region, isNew ? { ...outage, signed: outage.signed + 1, height, signedAt: time } : outage);
    } else if (last) outages.set(region, { ...last, ended: last.ended ?? time });
  }
  return outages;
}

function newOutage(last: Outage | undefined, time: number): Outage {
  const isAnother = last?.ended !== undefined && time - last.ended < outageResetMs;
  const times = isAnother ? last.times + 1 : 1;
  return { times, began: time, ended: undefined, signed: 0, height: toHeight(-1), signedAt: time };
}

/**
 * Returns whether a degraded region signs again and may be required. The more often it failed lately, the longer it
 * stays degraded: settlement waits for `suspectAfter` each time, and a faulty member could fail for ever.
 */
function hasRecovered({ times, began, signed, signedAt }: Outage, blocks: number): boolean {
  return signed >= blocks && signedAt - began >= Math.min(minOutageMs * 2 ** (times - 1), maxOutageMs);
}

/** Returns the key under which a `suspect` or `sight` ballot is stored. */
export function regionSlotName({ kind, modeSeq, regions }: Pick<RegionBallot, "kind" | "modeSeq" | "regions">): string {
  return `${kind} ${modeSeq} ${regions}`;
}

/**
 * Drops suspicions of regions that are present. Otherwise votes cast months apart, for different silences, would add up
 * to a quorum.
 */
function withdrawSuspicions(tracker: CoverageTracker, config: EpochConfig): CoverageTracker {
  const { slots, proven, cast } = tracker;
  if (slots.size + proven.length + cast.size === 0) return tracker;
  const isPresent = (region: string) => isRegionPresent(tracker, config, region);
  const stands = (key: string) =>
    !key.startsWith("suspect") || !regionsIn(config, digest(key.slice(-64))).some(isPresent);
  return {
    ...tracker,
    slots: new Map([...slots].filter(([key]) => stands(key))),
    proven: proven.filter((certificate) => stands(regionSlotName(certificate))),
    cast: new Map([...cast].filter(([key]) => stands(key))),
  };
}

/**
 * Returns whether finalizations since the newest covered block lack the region so often, and for so long in all, that
 * it is suspected. `share`: the part of both limits that is enough.
 */
function isMissing({ uncovered, absences }: CoverageTracker, config: EpochConfig, region: string, share = 1): boolean {
  const { suspectBlocks, suspectAfter } = config.parameters;
  const lacking = [...uncovered.values()].filter(({ missing }) => missing.includes(region));
  const { blocks, time } = lacking.reduce(addAbsence, absences.get(region) ?? { blocks: 0, time: 0 });
  return blocks >= share * suspectBlocks && time >= share * suspectAfter;
}

/**
 * Returns whether the region signed the newest covered block and is hardly missing since. Then no old suspicions
 * degrade it, however many there are.
 */
export function isRegionPresent(tracker: CoverageTracker, config: EpochConfig, region: string): boolean {
  return tracker.covered && !isMissing(tracker, config, region, 1 / 2);
}

/** Settles every final block that is covered by now, in order: a payment may spend what any earlier one credited. */
export function settleCovered(tracker: CoverageTracker): CoverageTracker {
  let settled = tracker.settled;
  let count = 0;
  for (const { height } of tracker.unsettled) {
    if (height > tracker.regional) break;
    settled = height;
    count += 1;
  }
  return count === 0 ? tracker : { ...tracker, settled, unsettled: tracker.unsettled.slice(count) };
}

/** Returns whether this member suspects a region. */
export function isSuspecting({ cast }: CoverageTracker): boolean {
  return [...cast.keys()].some((key) => key.startsWith("suspect"));
}

interface RegionMode {
  readonly kind: RegionBallot["kind"];
  readonly regions: readonly string[];
}

/**
 * Returns the ballots that this member would cast now: one `suspect` for all silent regions, one `sight` for all
 * degraded ones that are back. Faulty members can keep these lists different among correct members, so a region that
 * is overdue also gets a ballot of its own.
 */
export function regionBallots(
  tracker: CoverageTracker,
  config: EpochConfig,
  { degraded }: CoverageState,
): readonly RegionMode[] {
  const { parameters, coverage } = config;
  const silent = Object.keys(coverage.requiredRegions).filter(
    (region) => !degraded.includes(region) && isMissing(tracker, config, region),
  );
  const isBack = (region: string, blocks: number) => {
    const outage = tracker.outages.get(region);
    return outage !== undefined && hasRecovered(outage, blocks);
  };
  const back = degraded.filter((region) => isBack(region, parameters.suspectBlocks));
  return [
    ...ballotsFor("suspect", silent.sort(), (region) => isMissing(tracker, config, region, 2)),
    ...ballotsFor("sight", back, (region) => isBack(region, parameters.suspectBlocks + lateViews)),
  ];
}

function ballotsFor(kind: RegionMode["kind"], regions: readonly string[], isOverdue: (region: string) => boolean) {
  if (regions.length === 0) return [];
  const alone = regions.length > 1 ? regions.filter(isOverdue) : [];
  return [{ kind, regions }, ...alone.map((region) => ({ kind, regions: [region] }))];
}

/** Drops votes and proofs of other modes: each names its modeSeq and is void once the mode changes. */
export function pruneOtherModes(tracker: CoverageTracker, modeSeq: number): CoverageTracker {
  const slots = new Map(
    [...tracker.slots].filter(([, slot]) => [...slot.values()].every((vote) => vote.modeSeq === modeSeq)),
  );
  const proven = tracker.proven.filter((certificate) => certificate.modeSeq === modeSeq);
  const cast = new Map([...tracker.cast].filter(([key]) => key.split(" ")[1] === `${modeSeq}`));
  return { ...tracker, slots, proven, cast };
}
