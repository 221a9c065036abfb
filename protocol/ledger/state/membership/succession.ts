/** Follows a seat's weight through a change of the set. */
import type { Member } from "../../../consensus/types.ts";

export interface SitedSeats {
  readonly members: readonly Member[];
  readonly siteOf: Readonly<Record<string, string>>;
}

/** Returns 0 for a seat that is not in the set. */
export const powerOfSeat = ({ members }: SitedSeats, seat: string): number =>
  members.find(({ id }) => id === seat)?.power ?? 0;

/**
 * Returns the one seat that has taken the place of a seat that lost power or its name: the holder of its key under
 * another name, or else a seat of its site that owes at least half of its power to this change. Undefined if the seat
 * lost nothing, or its weight was spread thinly.
 */
export function successorOf(seat: Member, from: SitedSeats, to: SitedSeats): Member | undefined {
  const renamed = to.members.find(({ id, blsKey }) => blsKey === seat.blsKey && id !== seat.id);
  const site = from.siteOf[seat.id];
  if (renamed || site === undefined || powerOfSeat(to, seat.id) >= seat.power) return renamed;
  const grown = to.members
    .filter(({ id, power }) => to.siteOf[id] === site && power > 0 && power >= 2 * powerOfSeat(from, id))
    .sort((a, b) => b.power - a.power);
  return grown.find(({ region }) => region === seat.region) ?? grown[0];
}
