/** Bounds on everything a peer can make this process hold, wait for or repeat, in bytes, milliseconds or counts. */
export interface NetworkLimits {
  /** Largest payload of one frame: a reply of the driver, including private payloads. */
  readonly frameBytes: number;
  /** Largest gossip message before sealing. */
  readonly gossipBytes: number;
  /** Maximum requests in flight per peer, in each direction. */
  readonly requestsInFlight: number;
  /** Maximum bytes queued for one peer, and maximum bytes of its requests being served. */
  readonly queuedBytes: number;
  /** Interval between pings of a peer, idle or busy. */
  readonly pingIntervalMs: number;
  /** Time without any bytes from a peer after which it is disconnected, if it also owes two pings an answer. */
  readonly unreachableAfterMs: number;
  /** First and longest wait between dials of one peer. Up to half of the wait is added at random. */
  readonly redialMs: number;
  readonly redialMaxMs: number;
  /** Longest wait before the next dial of a peer that answers but refuses, because handshakes cost both sides. */
  readonly refusedMaxMs: number;
  /** Longest time for one attempt to connect to one address, including handshakes. */
  readonly dialTimeoutMs: number;
  /** Time for which the peer with the larger id leaves dialling to the other. */
  readonly dialGraceMs: number;
  /** Number of penalties that disconnect a peer, time after which one is forgiven, and length of the ban. */
  readonly penaltiesToDisconnect: number;
  readonly forgiveOneAfterMs: number;
  readonly banMs: number;
}

export const defaultNetworkLimits: NetworkLimits = {
  frameBytes: 8 * 1024 * 1024,
  gossipBytes: 352 * 1024,
  requestsInFlight: 256,
  queuedBytes: 32 * 1024 * 1024,
  pingIntervalMs: 1_000,
  unreachableAfterMs: 3_000,
  redialMs: 50,
  redialMaxMs: 2_000,
  refusedMaxMs: 10_000,
  dialTimeoutMs: 5_000,
  dialGraceMs: 200,
  penaltiesToDisconnect: 5,
  forgiveOneAfterMs: 10_000,
  banMs: 10_000,
};

/** Responsive members that are pinged in one interval, and as many learners. More peers take turns. */
export const maxPingsPerInterval = 32;

/** Returns by how many ms taking turns among so many peers lengthens the default interval between two pings of one. */
export const pingSpreadMs = (peers: number): number =>
  Math.max(0, Math.ceil(peers / maxPingsPerInterval) - 1) * defaultNetworkLimits.pingIntervalMs;
