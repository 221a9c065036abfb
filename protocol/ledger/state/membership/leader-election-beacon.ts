/** The beacon from which leaders are drawn (internals/consensus.md, Leaders). Leaders' reveals seed later epochs' beacons. */
import { sha256 } from "@noble/hashes/sha2.js";
import { hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { concat, toHex } from "../../../codec/binary-reader-writer.ts";
import type { Digest, Header } from "../../../consensus/types.ts";
import { digest } from "../../../consensus/types.ts";

export interface BeaconState {
  /** The beacon in force. `next` follows it. */
  readonly current: Digest;
  readonly next: Digest;
  /** Hash over the reveals since `current` came into force, in block order. */
  readonly mixed: Digest;
  readonly reveals: number;
  /** Number of views in earlier epochs whose leaders `current` drew. */
  readonly drawn: number;
}

export function firstBeacon(chainId: Digest): BeaconState {
  const first = hashOf(chainId);
  return { current: first, next: hashOf(first), mixed: first, reveals: 0, drawn: 0 };
}

function hashOf(...parts: readonly Digest[]): Digest {
  const bytes = parts.map((part) => hexToBytes(part));
  return digest(toHex(sha256(concat(utf8ToBytes("validator-swarm/v1/beacon"), ...bytes))));
}

/**
 * Minimum number of views for one beacon. Otherwise a member that can end epochs could repeatedly choose between its
 * remaining views as leader in this epoch and its first ones in the next. Once in this many views, the choice gains it
 * less than a hundredth of them.
 */
export const minBeaconViews = 4_096;

/**
 * Adds a block's reveal to the beacon. Only reveals of the first `minBeaconViews` views count, so ending an epoch does
 * not influence which reveals are used.
 */
export function mixReveal(beacon: BeaconState, { view, reveal }: Header): BeaconState {
  if (!reveal || beacon.drawn + view > minBeaconViews) return beacon;
  const mixed = digest(toHex(sha256(concat(hexToBytes(beacon.mixed), reveal))));
  return { ...beacon, mixed, reveals: beacon.reveals + 1 };
}

/**
 * Returns the beacon after an epoch's closing block. A beacon serves several epochs if they end early, continuing its
 * draws. Its reveals seed the beacon after the next.
 */
export function advanceBeacon(beacon: BeaconState, closing: Header, minReveals: number): BeaconState {
  const drawn = beacon.drawn + closing.view;
  if (drawn < minBeaconViews) return { ...beacon, drawn };
  const { next, mixed, reveals } = beacon;
  const after = reveals >= minReveals ? hashOf(next, mixed) : hashOf(next);
  return { current: next, next: after, mixed: after, reveals: 0, drawn: 0 };
}
