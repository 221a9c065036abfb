/**
 * The cursor of a hub with shards: the hub's own cursor, then `_NAME.CURSOR` for each shard. A chain that it
 * does not name is read from its beginning, so the cursors of a swarm without links are of this form too.
 * Feeds, webhooks, notifications and the pages of a search all use it.
 */
import { hubName } from "../../protocol/ledger/state/links/peer.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { CURSOR_FORM, formatCursor, lastCursorOfBlock, type Resume } from "./feed-cursor.ts";

/** Each chain's own cursor, by the chain's name. */
export type Places = Map<string, string>;

/** Writes the cursor that a bank gets for a place in one chain. */
export type WriteCursor = (resume: Resume) => string;

/** Returns undefined for text that is not a cursor. `form`: that of one chain's place, besides `0`. */
export function splitPlaces(text: string, form = CURSOR_FORM): Places | undefined {
  const [ofHub = "", ...others] = text.split("_");
  const places: Places = new Map([[hubName, ofHub]]);
  for (const other of others) {
    const [, name, place] = /^([A-Za-z0-9-]+)\.(.+)$/.exec(other) ?? [];
    if (name === undefined || places.has(name)) return undefined;
    places.set(name, place!);
  }
  return places.values().every((place) => place === "0" || form.test(place)) ? places : undefined;
}

export function joinPlaces(places: ReadonlyMap<string, string>): string {
  const shards = [...places.keys()].filter((name) => name !== hubName).sort();
  return (places.get(hubName) ?? "0") + shards.map((name) => `_${name}.${places.get(name)}`).join("");
}

/** The cursor `0` asks for the oldest entries that are kept, in each of these chains. Any other stays as it is. */
export const expandOldest = (places: Places, names: readonly string[]): Places =>
  joinPlaces(places) === "0" ? new Map(names.map((name) => [name, "0"])) : places;

/**
 * Returns one chain's own cursor. A chain that is not named was linked after the cursor was issued. All its blocks are
 * due, so it starts before the first: `0` would pass over pruned ones without a 410.
 */
export const placeIn = (places: ReadonlyMap<string, string>, chain: Directory): string =>
  places.get(chain.name) ?? formatCursor(chain, { cursor: lastCursorOfBlock(0) });

/** Returns the cursor in which one chain has another place. */
export const withPlace = (places: ReadonlyMap<string, string>, name: string, place: string): string =>
  joinPlaces(new Map(places).set(name, place));
