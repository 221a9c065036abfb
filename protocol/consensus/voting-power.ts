/** Quorum arithmetic (internals/consensus.md, Model). */
import type { EpochConfig, FaultModel, SeatIndex } from "./types.ts";

interface Weighted {
  readonly power: number;
}

export interface PowerThresholds {
  /** W, all voting power. */
  readonly total: number;
  /** F, the power that may be faulty: ⌊(W−1)/3⌋ Byzantine, ⌊(W−1)/2⌋ crash. */
  readonly fault: number;
  /** Q = W − F. */
  readonly quorum: number;
}

export function computeThresholds(members: readonly Weighted[], faultModel: FaultModel): PowerThresholds {
  const total = members.reduce((sum, member) => sum + member.power, 0);
  const fault = Math.floor((total - 1) / (faultModel === "Byzantine" ? 3 : 2));
  return { total, fault, quorum: total - fault };
}

/** Power of distinct seats; a seat outside the set counts nothing. */
export function powerOf(config: EpochConfig, seats: Iterable<SeatIndex>): number {
  let sum = 0;
  for (const seat of seats) sum += config.members[seat]?.power ?? 0;
  return sum;
}

/**
 * Returns the highest value that members with more than `fault` power reach together: at least one of them is correct.
 * Undefined if all members with a value hold no more power than that.
 */
export function highestCorroborated(
  reports: readonly { readonly value: number; readonly power: number }[],
  fault: number,
): number | undefined {
  let power = 0;
  for (const each of reports.toSorted((a, b) => b.value - a.value)) {
    power += each.power;
    if (power > fault) return each.value;
  }
  return undefined;
}

/** Returns whether a quorum can be reached without any one member: none holds more than F. */
export function isRotatable(members: readonly Weighted[], faultModel: FaultModel): boolean {
  const { fault } = computeThresholds(members, faultModel);
  return members.every((member) => member.power <= fault);
}

/** Returns whether more than 2/3 of a zone's power signed. A zone without power is never covered. */
export const coversResidency = (signed: number, total: number): boolean => total > 0 && 3 * signed > 2 * total;

/** Returns the seats of a residency zone's members, ascending. */
export const seatsInZone = ({ members }: EpochConfig, zone: string): readonly SeatIndex[] =>
  members.flatMap(({ zones }, seat) => (zones.includes(zone) ? [seat as SeatIndex] : []));

/** Returns whether these seats have more than 2/3 of the zone's power. Seats outside it count nothing. */
export function coversZone(config: EpochConfig, zone: string, seats: readonly SeatIndex[]): boolean {
  const inside = seatsInZone(config, zone);
  const present = inside.filter((seat) => seats.includes(seat));
  return coversResidency(powerOf(config, present), powerOf(config, inside));
}

/** Returns how many of these validators may fail within `budget` voting power, whichever they are. */
export function countTolerableFailures(validators: readonly Weighted[], budget: number): number {
  const powers = validators.map(({ power }) => power).filter((power) => power > 0);
  let lost = 0;
  for (const [count, power] of powers.sort((a, b) => b - a).entries()) {
    lost += power;
    if (lost > budget) return count;
  }
  return powers.length;
}
