/** Maps between the seats of an epoch's consensus and the peers of the network. */

import type { EpochConfig, Member, SeatIndex } from "../../../protocol/consensus/types.ts";
import { seatIndex } from "../../../protocol/consensus/types.ts";
import { computeThresholds, type PowerThresholds } from "../../../protocol/consensus/voting-power.ts";
import type { PeerName } from "../io-interfaces.ts";

interface Seat {
  readonly seat: SeatIndex;
  readonly peer: PeerName;
  readonly member: Member;
}

export interface Membership {
  readonly config: EpochConfig;
  readonly totals: PowerThresholds;
  /** Undefined for a learner. */
  readonly self: SeatIndex | undefined;
  readonly seats: readonly Seat[];
  /** Every seat but this one. */
  readonly others: readonly Seat[];
  seatOf(peer: PeerName): SeatIndex | undefined;
  peerOf(seat: SeatIndex): PeerName | undefined;
  /** Returns whether this seat may hold private data of the zone. Every member may for "". */
  inZone(seat: SeatIndex, zone: string): boolean;
  /** Returns whether this process keeps private data of the zone. A learner does only for "". */
  storesZone(zone: string): boolean;
}

/** `peerName` returns the network's name of an ed25519 public key (hexadecimal). */
export function createMembership(
  config: EpochConfig,
  ownPeerKey: string,
  peerName: (peerKey: string) => PeerName,
): Membership {
  const seats = config.members.map((member, i) => ({ seat: seatIndex(i), peer: peerName(member.peerKey), member }));
  const byPeer = new Map(seats.map(({ peer, seat }) => [peer, seat]));
  const self = seats.find(({ member }) => member.peerKey === ownPeerKey)?.seat;
  const inZone = (seat: SeatIndex, zone: string) => zone === "" || config.members[seat]?.zones.includes(zone) === true;
  return {
    config,
    totals: computeThresholds(config.members, config.faultModel),
    self,
    seats,
    others: seats.filter(({ seat }) => seat !== self),
    seatOf: (peer) => byPeer.get(peer),
    peerOf: (seat) => seats[seat]?.peer,
    inZone,
    storesZone: (zone) => (self === undefined ? zone === "" : inZone(self, zone)),
  };
}
