/** Admits connections: only from allowed peers that are not banned, one each. */
import type { PeerAddress, PeerName } from "../../driver/io-interfaces.ts";
import type { NetworkLimits } from "../limits.ts";
import { createPenalties } from "./penalties.ts";

/** Decides who may connect, after the TLS handshake has shown the peer's identity. */
export interface PeerGater {
  /** Returns whether the peer is listed and not banned. */
  readonly isAllowed: (peer: PeerName) => boolean;
  readonly denyInbound: (peer: PeerName) => boolean;
  readonly denyOutbound: (peer: PeerName) => boolean;
  /**
   * Called when a peer has answered an own dial and its handshake begins. A TCP connection is no answer: a balancer
   * makes one while no peer is behind it.
   */
  readonly handshaking: (peer: PeerName) => void;
}

export type Admission = ReturnType<typeof createAdmission>;

export function createAdmission(self: PeerName, limits: NetworkLimits, isConnected: (peer: PeerName) => boolean) {
  const penalties = createPenalties(limits);
  /** Peers that answered an own dial, and whose handshake is running. */
  const handshaking = new Set<PeerName>();
  let allowed: ReadonlyMap<PeerName, PeerAddress> = new Map();
  let refused = 0;

  const isAllowed = (name: PeerName) => allowed.has(name) && !penalties.banned(name);

  function refuse(): true {
    refused += 1;
    return true;
  }

  const gate: PeerGater = {
    isAllowed,
    denyInbound(name) {
      if (!isAllowed(name) || isConnected(name)) return refuse();
      // If both peers dialled, the connection of the one with the smaller id stays.
      return handshaking.has(name) && self < name ? refuse() : false;
    },
    denyOutbound: (name) => (!isAllowed(name) || isConnected(name) ? refuse() : false),
    handshaking: (name) => void handshaking.add(name),
  };

  return {
    gate,
    penalties,
    /** The list, by name. */
    get allowed() {
      return allowed;
    },
    /** Replaces the list. Returns the peers that are no longer on it. */
    allow(peers: readonly PeerAddress[]): readonly PeerName[] {
      const before = allowed;
      allowed = new Map(peers.filter(({ peer }) => peer !== self).map((peer) => [peer.peer, peer]));
      return [...before.keys()].filter((name) => !allowed.has(name));
    },
    /** Ends an own dial. Returns whether the peer answered. */
    dialled: (name: PeerName): boolean => handshaking.delete(name),
    /** Number of connections refused so far. */
    get refused() {
      return refused;
    },
  };
}
