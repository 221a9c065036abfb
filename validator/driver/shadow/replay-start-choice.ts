/**
 * Chooses the state from which a replay begins. Honest members keep the same states, so the choice follows the most
 * regions: one member, or one site with many seats, cannot hide the last payments by offering a state after them.
 */
import type { Member } from "../../../protocol/consensus/types.ts";

interface OfMember {
  readonly member: Pick<Member, "region" | "power">;
}

/** Each answer carries a part of a state, so not every member is asked. */
const maxWitnesses = 4;

/** Returns the seats to ask: no region's second before every region's first. */
export function chooseWitnesses<Seat extends OfMember>(seats: readonly Seat[]): readonly Seat[] {
  return [...Map.groupBy(seats, ({ member }) => member.region).values()]
    .flatMap((ofRegion) => ofRegion.map((seat, turn) => ({ seat, turn })))
    .toSorted((a, b) => a.turn - b.turn)
    .slice(0, maxWitnesses)
    .map(({ seat }) => seat);
}

/** Returns the offers best first: by the regions that name their height, then by those members' power, then older ones. */
export function rankOffers<Offer extends OfMember & { readonly height: number }>(
  offers: readonly Offer[],
): readonly Offer[] {
  const backers = ({ height }: Offer) => offers.filter((each) => each.height === height).map(({ member }) => member);
  const regions = (offer: Offer) => new Set(backers(offer).map(({ region }) => region)).size;
  const power = (offer: Offer) => backers(offer).reduce((sum, member) => sum + member.power, 0);
  return offers.toSorted((a, b) => regions(b) - regions(a) || power(b) - power(a) || a.height - b.height);
}
