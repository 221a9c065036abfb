/** The network of one member: a libp2p host that talks only to the peers on its list. */

import { privateKeyFromRaw } from "@libp2p/crypto/keys";
import { peerIdFromPrivateKey } from "@libp2p/peer-id";
import { multiaddr } from "@multiformats/multiaddr";
import { ed25519Signer } from "../../lib/keys/ed25519.ts";
import { hasIpv6 } from "../../lib/net/listen-host.ts";
import type { Network, PeerName } from "../driver/io-interfaces.ts";
import { createBroadcast } from "./broadcast.ts";
import { createGossipCipher } from "./gossip/encryption.ts";
import { createGossip, type Gossip, type GossipCounters } from "./gossip/gossip.ts";
import { createGossipRateLimiter } from "./gossip/rate-limit.ts";
import { createLateness, type Lateness, withStretchedDeadline } from "./lateness.ts";
import { createPeerHost, type PeerHost } from "./libp2p-node.ts";
import { defaultNetworkLimits, type NetworkLimits } from "./limits.ts";
import { createOneShotRequester } from "./one-shot-request.ts";
import { type Admission, createAdmission } from "./peers/connection-gater.ts";
import { createConnectivity } from "./peers/connectivity-graph.ts";
import { createDiagnosis } from "./peers/dial-diagnosis.ts";
import { createDialer, type Dialer, type DialResult } from "./peers/dialer.ts";
import { createLinks, type Handlers } from "./peers/links.ts";
import { bulkProtocol, failed, urgentProtocol } from "./peers/session.ts";
import type { NetworkStats } from "./stats.ts";

export interface NetworkOptions {
  /** The 32-byte ed25519 seed of this member's peer key. */
  readonly peerKeySeed: Uint8Array;
  /** Name of the chain, e.g. its id in hexadecimal. Members of other chains share no topic. */
  readonly chainId: string;
  /** Multiaddresses to listen on, e.g. `/ip4/127.0.0.1/tcp/7100`. Port 0 takes a free one. */
  readonly listen: readonly string[];
  /** Sends every broadcast through gossipsub, and none on the direct streams. */
  readonly gossipOnly?: boolean;
  readonly limits?: Partial<NetworkLimits>;
}

/** The `Network` port, with what its owner needs in addition. */
export interface RunningNetwork extends Network {
  /** Closes every connection. Pending requests end as unreachable. */
  stop(): Promise<void>;
  /** The bound addresses, with their actual ports. */
  readonly addresses: readonly string[];
  stats(): NetworkStats;
}

const noGossip: Readonly<GossipCounters> = {
  messagesIn: 0,
  messagesOut: 0,
  bytesIn: 0,
  bytesOut: 0,
  unsealedDropped: 0,
  parked: 0,
  replayed: 0,
  refused: 0,
  publishFailed: 0,
  directIn: 0,
  directOut: 0,
  directFailed: 0,
};

/** libp2p would derive the public key in JavaScript, which takes a tenth of a second. */
const peerKeyOf = (seed: Uint8Array) => privateKeyFromRaw(Uint8Array.of(...seed, ...ed25519Signer(seed).publicKey));

/** Listens, and dials the peers set by `setPeers`. Rejects with the reason if an address cannot be bound. */
export async function createNetwork({ gossipOnly = false, ...options }: NetworkOptions): Promise<RunningNetwork> {
  const limits: NetworkLimits = { ...defaultNetworkLimits, ...options.limits };
  const privateKey = peerKeyOf(options.peerKeySeed);
  const self = peerIdFromPrivateKey(privateKey).toString();
  const sealing = createGossipCipher(options.chainId, self);
  const reach = createConnectivity(self);
  const counters: GossipCounters = { ...noGossip };
  const handlers: Handlers = {
    broadcast() {},
    request: () => Promise.reject(new Error("not ready")),
    peer() {},
    roundTrip() {},
  };
  const isConnected = (name: PeerName): boolean => links.all.get(name)?.connection !== undefined;
  const admission = createAdmission(self, limits, isConnected);
  const { penalties } = admission;
  const lateness = createLateness();
  const links = createLinks({
    limits,
    lateness,
    admission,
    sealing,
    reach,
    gossip: () => gossip,
    counters,
    handlers,
    onLost: (name) => dialer.lost(name),
  });
  const rateLimiter = createGossipRateLimiter(sealing, admission);
  const host = await createPeerHost({
    privateKey,
    chainId: options.chainId,
    listen: await withoutMissingFamily(options.listen),
    limits,
    gate: admission.gate,
    score: (name) => -penalties.of(name),
    rateLimiter,
    slowdown: lateness.own,
  });
  const dials = createDials({ host, limits, admission, lateness, isConnected });
  host.addEventListener("connection:open", ({ detail }) => links.opened(detail));
  host.addEventListener("connection:close", ({ detail }) => links.closed(detail));
  for (const protocol of [urgentProtocol, bulkProtocol])
    await host.handle(protocol, (stream, connection) => links.adopt(stream, connection, protocol), {
      maxInboundStreams: 1,
      maxOutboundStreams: 1,
    });
  const gossip: Gossip = createGossip({
    service: host.services.gossip,
    chainId: options.chainId,
    sealing,
    limits,
    counters,
    signer: ed25519Signer(options.peerKeySeed),
    rateLimiter,
    shouldForward: (author) => gossipOnly || reach.needsRelayFor(author),
    deliver: (from, bytes) => handlers.broadcast(from, bytes),
    penalize: links.penalize,
    requestKey: links.requestKey,
  });
  const dialer: Dialer = createDialer({
    self,
    limits,
    state(name) {
      const link = links.all.get(name);
      return link?.ready ? "ready" : link?.connection ? "connecting" : "none";
    },
    banned: (name) => penalties.banned(name),
    slowdown: lateness.own,
    dial: dials.dial,
  });
  try {
    await host.start();
  } catch (error) {
    await host.stop();
    throw error;
  }
  gossip.join();
  const ticker = startTicker(limits.pingIntervalMs, lateness, links.tick);

  return {
    self,
    addresses: host.getMultiaddrs().map((address) => address.decapsulateCode(p2pCode).toString()),
    async stop() {
      clearInterval(ticker);
      dialer.stop();
      for (const name of [...links.all.keys()]) links.disconnect(name, "stopping");
      await host.stop();
    },
    setPeers(list) {
      const removed = admission.allow(list);
      const { allowed } = admission;
      reach.setPeers(new Set([...allowed.values()].flatMap(({ peer, learner }) => (learner ? [] : peer))));
      removed.forEach(links.forget);
      // Each epoch brings a new list and a new key. A listed peer that cannot be given the new key still has to read
      // relayed messages, so the old key stays in use until a peer that has it is removed.
      if (removed.length > 0 || [...allowed.keys()].every((name) => links.all.get(name)?.session)) {
        sealing.rotate();
        for (const { session } of links.all.values()) session?.sendKey(sealing.ownKey);
      }
      dialer.setPeers([...allowed.values()]);
    },
    ...createBroadcast({ gossipOnly, gossip, links: links.all, reach, limits, counters }),
    async request(name, protocol, bytes, timeoutMs) {
      const link = links.all.get(name);
      if (!link?.ready || !link.session) return failed("unreachable", "not connected");
      return await link.session.request(protocol, bytes, timeoutMs);
    },
    dialErrors: dialer.errors,
    requestAt: createOneShotRequester(privateKey, limits),
    onBroadcast(handler) {
      handlers.broadcast = handler;
    },
    onRequest(handler) {
      handlers.request = handler;
    },
    onPeer(handler) {
      handlers.peer = handler;
    },
    onRoundTrip(handler) {
      handlers.roundTrip = handler;
    },
    penalize: links.penalize,
    stats() {
      return {
        peers: Object.fromEntries([...admission.allowed.keys()].map((name) => [name, links.stats(name)])),
        gossip: { ...counters },
        mesh: gossip.mesh(),
        connections: host.getConnections().length,
        refusedConnections: admission.refused,
        dialsFailed: dials.failed(),
        penalties: penalties.total,
      };
    },
  };
}

/** Ticks after pending reads, so that no peer counts as silent while its frames wait in the socket. */
function startTicker(intervalMs: number, lateness: Lateness, tick: () => void): NodeJS.Timeout {
  let firedAt = performance.now();
  return setInterval(() => {
    const dueAt = firedAt + intervalMs;
    firedAt = performance.now();
    setImmediate(() => {
      lateness.recordTick(performance.now() - dueAt);
      tick();
    });
  }, intervalMs);
}

interface DialsOptions {
  readonly host: PeerHost;
  readonly limits: NetworkLimits;
  readonly admission: Admission;
  readonly lateness: Lateness;
  readonly isConnected: (peer: PeerName) => boolean;
}

/** A handshake takes about as long as this many round trips. */
const roundTripsPerHandshake = 8;

/** Makes single attempts to connect, and counts the failed ones. */
function createDials({ host, limits, admission, lateness, isConnected }: DialsOptions) {
  const diagnose = createDiagnosis(limits.dialTimeoutMs, lateness.own);
  let failed = 0;

  /** Returns whether the peer answered. If it did so slowly, its session or the next attempt gets more time. */
  function finish(peer: PeerName, began: number): boolean {
    const answered = admission.dialled(peer);
    if (answered) lateness.recordRoundTrip(peer, (performance.now() - began) / roundTripsPerHandshake);
    else lateness.forget(peer);
    return answered;
  }

  async function dial(peer: PeerName, address: string): Promise<DialResult> {
    const began = performance.now();
    const connect = async (signal: AbortSignal) => host.dial(multiaddr(`${address}/p2p/${peer}`), { signal });
    try {
      await withStretchedDeadline(limits.dialTimeoutMs, () => lateness.of(peer), connect);
      return { answered: finish(peer, began) };
    } catch (error) {
      failed += 1;
      const answered = finish(peer, began);
      return { answered, failure: isConnected(peer) ? undefined : diagnose(address, error, answered) };
    }
  }

  return { dial, failed: () => failed };
}

/** Lets one configuration name the wildcards of both IP families, also where the kernel has no IPv6. */
async function withoutMissingFamily(listen: readonly string[]): Promise<readonly string[]> {
  const others = listen.filter((address) => !address.startsWith("/ip6/::/"));
  return others.length === 0 || others.length === listen.length || (await hasIpv6()) ? listen : others;
}

/** The multicodec code of `/p2p` in a multiaddress. */
const p2pCode = 421;
