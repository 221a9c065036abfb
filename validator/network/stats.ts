/** Counters of the network, for the metrics. */
import type { PeerName } from "../driver/io-interfaces.ts";
import type { GossipCounters } from "./gossip/gossip.ts";

/** The current state of one peer. */
export interface PeerStats {
  readonly connected: boolean;
  readonly queuedBytes: number;
}

export interface NetworkStats {
  readonly peers: Readonly<Record<PeerName, PeerStats>>;
  readonly gossip: Readonly<GossipCounters>;
  /** The peers to which this process relays gossip. */
  readonly mesh: readonly PeerName[];
  readonly connections: number;
  /** Connections refused because the peer is not on the list, is banned, or is already connected. */
  readonly refusedConnections: number;
  readonly dialsFailed: number;
  readonly penalties: number;
}
