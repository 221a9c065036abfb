/**
 * The trust rule for everything that comes without a certificate: believe it only if seats with more than F voting
 * power report it, because at least one of them is correct. Pure.
 */
import { highestCorroborated } from "../protocol/consensus/voting-power.ts";
import type { GetDirectoryResponse } from "../protocol/proto/validator/v1/validator_pb.js";

export interface Trust {
  /** Voting power by seat. Any other seat has none. */
  readonly powers: ReadonlyMap<string, number>;
  /** F, the voting power that may be faulty. */
  readonly faultPower: number;
}

/** Each seat counts once: during its replacement, two validators reply for it. */
export function powerOf({ powers }: Pick<Trust, "powers">, seats: Iterable<string>): number {
  let sum = 0;
  for (const seat of new Set(seats)) sum += powers.get(seat) ?? 0;
  return sum;
}

export const isBelieved = (trust: Trust, seats: Iterable<string>): boolean => powerOf(trust, seats) > trust.faultPower;

/** Returns the greatest height that a correct seat has reached; undefined if too few seats are listed. */
export function agreedHeight(trust: Trust, bySeat: ReadonlyMap<string, number>): number | undefined {
  const reports = [...bySeat]
    // One seat's NaN would break the order of all the others.
    .filter(([, value]) => !Number.isNaN(value))
    .map(([seat, value]) => ({ value, power: trust.powers.get(seat) ?? 0 }));
  return highestCorroborated(reports, trust.faultPower);
}

/**
 * The trust of a reader that has only its configuration: a third of all power may be faulty. Seats without a power
 * weigh 1, which is safe only if their real powers are equal. `unlistedPower`: that of members that cannot be asked.
 */
export function configuredTrust(
  listed: readonly { readonly seat: string; readonly power?: number | undefined }[],
  unlistedPower = 0,
): Trust {
  const powers = new Map(listed.map(({ seat, power = 1 }) => [seat, power]));
  const total = powerOf({ powers }, powers.keys()) + unlistedPower;
  return { powers, faultPower: Math.floor(total / 3) };
}

/** The trust of a reader that knows its sources only by name or address. */
export const equalTrust = (names: readonly string[]): Trust => configuredTrust(names.map((seat) => ({ seat })));

/** The powers that one validator's directory states. They count only after `believedReplies`. */
export const statedTrust = ({ members, faultPower }: GetDirectoryResponse): Trust => ({
  powers: new Map(members.map(({ seat, power }) => [seat, Number(power)])),
  faultPower: Number(faultPower),
});

export interface Reply {
  readonly seat: string;
  /** Equal for matching replies. It must cover `stated`. */
  readonly identity: string;
  /** The chain's powers according to this reply, if it names them. */
  readonly stated?: Trust;
}

/**
 * Returns matching replies that are believed; of several such groups, the first with the most power. They must satisfy
 * both `trust` and the powers that they state: a liar can claim all power, and a configuration may list too few seats.
 */
export function believedReplies<R extends Reply>(trust: Trust, replies: Iterable<R>): readonly R[] {
  let best: readonly R[] = [];
  let bestPower = 0;
  for (const group of Map.groupBy(replies, ({ identity }) => identity).values()) {
    const seats = group.map(({ seat }) => seat);
    const { stated } = group[0]!;
    if (!isBelieved(trust, seats)) continue;
    if (stated && !isBelieved(stated, seats)) continue;
    const power = powerOf(trust, seats);
    if (power <= bestPower) continue;
    best = group;
    bestPower = power;
  }
  return best;
}
