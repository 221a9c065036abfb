/** A token that holds a place on each of several chains: `hub:PLACE,p1:PLACE`. Without links it is the bare place. */
import { hubName } from "../../protocol/ledger/links/peer.ts";

export const formatPlaces = (places: readonly (readonly [partition: string | undefined, place: string])[]): string =>
  places.map(([partition, place]) => (partition ? `${partition}:${place}` : place)).join();

/** Returns the places by chain. A bare one is the hub's, so a token outlives the first link. */
export function parsePlaces(token: string): Map<string, string> {
  const parts = token.split(",").map((part) => /^(?:([^:]+):)?(.*)$/s.exec(part)!);
  return new Map(parts.map(([, name = hubName, place]) => [name, place!]));
}
