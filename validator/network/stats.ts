/** Counters of the network, for the metrics. */
import type { PeerName } from "../driver/io-interfaces.ts";
import type { GossipCounters } from "./gossip/gossip.ts";
import type { StreamCounters } from "./peers/session.ts";

/** The current state of one peer, with counts since the start of the process. */
export interface PeerStats extends Readonly<StreamCounters> {
  readonly connected: boolean;
  readonly requestsInFlight: number;
  readonly queuedBytes: number;
  /** Current penalties. */
  readonly penalties: number;
  /** Amount that penalties take off the gossip score. Below −300 the peer's messages are ignored. */
  readonly score: number;
  /** Round trip of the last ping, ms. */
  readonly roundTrip: number | undefined;
}

export interface NetworkStats {
  readonly peers: Readonly<Record<PeerName, PeerStats>>;
  readonly gossip: Readonly<GossipCounters>;
  readonly connections: number;
  /** Connections refused because the peer is not on the list, is banned, or is already connected. */
  readonly refusedConnections: number;
  readonly dialsFailed: number;
  readonly penalties: number;
}
