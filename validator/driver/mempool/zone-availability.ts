/**
 * Estimates whether a residency zone can certify batches, from this validator's view. It only affects replies to
 * clients and probes; no vote depends on it.
 */
import { tickMs } from "../../../protocol/consensus/parameters.ts";
import type { State } from "../../../protocol/consensus/state.ts";
import type { SeatIndex } from "../../../protocol/consensus/types.ts";
import { coversZone, seatsInZone } from "../../../protocol/consensus/voting-power.ts";

type Presence = Pick<State, "config" | "gone" | "activity" | "finalAt">;

/** Time beyond a tick for which blocks become final without any vote of a member before it counts as absent. */
const maxSilenceMs = 2_000;

/** Returns the zone's members that are unreachable or silent, if it cannot do without them; otherwise undefined. */
export function absentSeats(
  { config, gone, activity, finalAt }: Presence,
  zone: string,
): readonly SeatIndex[] | undefined {
  const since = finalAt - tickMs(config.parameters) - maxSilenceMs;
  const isAbsent = (seat: SeatIndex) => gone.has(seat) || (activity.get(seat)?.at ?? finalAt) < since;
  const inside = seatsInZone(config, zone);
  const present = inside.filter((seat) => !isAbsent(seat));
  return coversZone(config, zone, present) ? undefined : inside.filter(isAbsent);
}

/**
 * Returns why the zone's payments cannot be ordered now; "" if they can. `hasAttested` is given if a batch of this
 * validator has waited too long for its certificate: members may vote and still not attest.
 */
export function describeZoneOutage(state: Presence, zone: string, hasAttested?: (seat: SeatIndex) => boolean): string {
  const { config } = state;
  const lacking =
    absentSeats(state, zone) ?? (hasAttested && seatsInZone(config, zone).filter((seat) => !hasAttested(seat)));
  if (!lacking) return "";
  const names = lacking.map((seat) => config.members[seat]?.id).join(", ");
  return `residency zone ${zone} cannot sign: its payments wait for ${names || "a member with power"}`;
}
