/**
 * Changes of more than F power, which a set needs once it cannot spare a seat. Readers of proofs follow a new set only
 * if enough of the old one sign for it (`validator-set-handover.ts`), and a certificate may have just a quorum.
 */
import { type Member, power } from "../../../consensus/types.ts";
import { computeThresholds } from "../../../consensus/voting-power.ts";
import type { ValidatorSet } from "../../state/chain-state.ts";
import { powerIn } from "../../state/membership/site.ts";

/** Returns whether every quorum of `next` convinces a reader that trusts `before`. */
export function canReadersFollow({ members, faultModel }: ValidatorSet, next: readonly Member[]): boolean {
  const had = new Map(members.map((member) => [member.blsKey, member.power]));
  const trustedPower = (seats: readonly Member[]) =>
    powerIn(seats.map((seat) => ({ ...seat, power: Math.min(seat.power, had.get(seat.blsKey) ?? 0) })));
  const { fault } = computeThresholds(next, faultModel);
  const dispensable = Math.min(fault, trustedPower(next.filter((seat) => seat.power <= fault)));
  const needed = faultModel === "Byzantine" ? computeThresholds(members, faultModel).fault : 0;
  return trustedPower(next) - dispensable > needed;
}

/**
 * Returns the members with the power of the seat at `index`, which has new keys, halved until readers can follow. Its
 * site keeps the weight, and takes the rest back in steps. No share may do if the old keys held most of the power.
 */
export function withFollowablePower(before: ValidatorSet, next: readonly Member[], index: number): readonly Member[] {
  const seat = next[index]!;
  for (let share: number = seat.power; share >= 1; share = Math.floor(share / 2)) {
    const members = next.with(index, { ...seat, power: power(share) });
    if (canReadersFollow(before, members)) return members;
  }
  return next;
}
