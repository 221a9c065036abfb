/** Dials members and learners, and reports their connections to the other components. */
import type { SeatIndex } from "../../../protocol/consensus/types.ts";
import type { Learner } from "../../../protocol/ledger/state/chain-state.ts";
import type { Membership } from "../chain/seat-mapping.ts";
import type { Network, PeerAddress, PeerName } from "../io-interfaces.ts";
import type { DriverContext } from "../options.ts";

export interface PeersOptions
  extends Pick<DriverContext, "membership" | "peerName" | "addressesOf" | "observe" | "feed"> {
  readonly network: Pick<Network, "setPeers" | "onPeer" | "onRoundTrip">;
  readonly learners: () => readonly Learner[];
  /** The newest members known here, perhaps of a later epoch. */
  readonly newest: () => Membership;
  /** This member's peer key, hexadecimal. */
  readonly ownKey: string;
  /** Is told what the validator's status reports about each member's connection. */
  readonly status: {
    peer(peer: PeerName, connected: boolean): void;
    roundTrip(peer: PeerName, milliseconds: number): void;
  };
  /** Called when a member's connection is up. */
  readonly connected: (seat: SeatIndex) => void;
}

export interface Peers {
  /** Connects to the members and learners of the current epoch, and to the newest members known. */
  dial(): void;
  /** Returns the names of members and learners except this one. */
  all(): readonly PeerName[];
  isConnected(peer: PeerName): boolean;
  /** Reports the members that no peer can reach to the core of a new epoch. */
  reportUnreachable(): void;
}

export function createPeers(options: PeersOptions): Peers {
  const { network, membership, status, observe, feed } = options;
  const connected = new Set<PeerName>();
  /** Peers that no other peer reaches. */
  const gone = new Set<PeerName>();

  function reportPresence(peer: PeerName): void {
    const seat = membership().seatOf(peer);
    if (seat !== undefined) feed({ kind: "presence", seat, gone: gone.has(peer) });
  }

  const nameOf = (seat: SeatIndex) => membership().seats[seat]?.member.id ?? "";

  network.onRoundTrip((peer, milliseconds) => {
    const seat = membership().seatOf(peer);
    if (seat === undefined) return;
    status.roundTrip(peer, milliseconds);
    observe({ kind: "round-trip", seat: nameOf(seat), milliseconds });
    feed({ kind: "round-trip", seat, milliseconds });
  });
  network.onPeer((peer, event) => {
    if (event === "gone") {
      gone.add(peer);
      return reportPresence(peer);
    }
    if (gone.delete(peer)) reportPresence(peer);
    if (event === "relayed") return;
    if (event === "connected") connected.add(peer);
    else connected.delete(peer);
    status.peer(peer, event === "connected");
    const seat = membership().seatOf(peer);
    if (seat === undefined) return;
    observe({ kind: "peer", seat: nameOf(seat), connected: event === "connected" });
    if (event === "connected") options.connected(seat);
  });

  const otherLearners = () => options.learners().filter(({ peerKey }) => peerKey !== options.ownKey);

  return {
    all: () => [
      ...membership().others.map(({ peer }) => peer),
      ...otherLearners().map(({ peerKey }) => options.peerName(peerKey)),
    ],
    dial() {
      const { others } = membership();
      const learners = otherLearners();
      const successors = options.newest().others.filter(({ peer }) => membership().seatOf(peer) === undefined);
      const peers: PeerAddress[] = [
        ...[...others, ...successors].map(({ peer, member }) => ({ peer, addresses: options.addressesOf(member.id) })),
        ...learners.map(({ id, peerKey }): PeerAddress => {
          return { peer: options.peerName(peerKey), addresses: options.addressesOf(id), learner: true };
        }),
      ];
      network.setPeers(peers);
    },
    isConnected: (peer) => connected.has(peer),
    reportUnreachable() {
      for (const peer of gone) reportPresence(peer);
    },
  };
}
