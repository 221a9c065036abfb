/**
 * Manages the links to peers. Takes connections and streams as the library reports them, and reports peers that come
 * and go, and their messages. A link is ready once requests and gossip work both ways.
 */

import { performance } from "node:perf_hooks";
import type { Connection, Stream } from "@libp2p/interface";
import type { Network, PeerName } from "../../driver/io-interfaces.ts";
import type { GossipCipher } from "../gossip/encryption.ts";
import type { Gossip, GossipCounters } from "../gossip/gossip.ts";
import type { Lateness } from "../lateness.ts";
import type { NetworkLimits } from "../limits.ts";
import { skipUnobservedEvents } from "../muxer.ts";
import type { PeerStats } from "../stats.ts";
import type { Admission } from "./connection-gater.ts";
import type { Connectivity } from "./connectivity-graph.ts";
import { selectPings } from "./ping-schedule.ts";
import { bulkProtocol, createSession, type Session, urgentProtocol } from "./session.ts";

interface Link {
  readonly name: PeerName;
  connection: Connection | undefined;
  connectedAt: number;
  urgent: Stream | undefined;
  bulk: Stream | undefined;
  session: Session | undefined;
  /** True once requests and gossip work both ways and the peer was reported as connected. */
  ready: boolean;
  pingedAt: number;
  unanswered: number;
  keyAskedAt: number;
  /** True once the peer's sender key came over this connection, which shows that both sides accepted it. */
  keyed: boolean;
  readyTimer: NodeJS.Timeout | undefined;
}

/** Handlers of the `Network` port. */
export interface Handlers {
  broadcast: Parameters<Network["onBroadcast"]>[0];
  request: Parameters<Network["onRequest"]>[0];
  peer: Parameters<Network["onPeer"]>[0];
  roundTrip: Parameters<Network["onRoundTrip"]>[0];
}

export interface LinksOptions {
  readonly limits: NetworkLimits;
  readonly lateness: Lateness;
  readonly admission: Admission;
  readonly sealing: GossipCipher;
  readonly reach: Connectivity;
  readonly gossip: () => Gossip;
  readonly counters: GossipCounters;
  readonly handlers: Handlers;
  /** Called when a ready link ended. */
  readonly onLost: (peer: PeerName) => void;
}

/**
 * Returns the wait before a connection of this age is checked again until gossip works both ways, ms. The library has no
 * event for it.
 */
const readyPollMs = (ageMs: number): number => Math.min(1_000, 5 + ageMs / 8);

const disconnectedState = {
  connection: undefined,
  urgent: undefined,
  bulk: undefined,
  session: undefined,
  ready: false,
  keyed: false,
  pingedAt: 0,
  unanswered: 0,
};

export function createLinks(options: LinksOptions) {
  const { limits, lateness, admission, sealing, reach, gossip, counters, handlers } = options;
  const { penalties } = admission;
  const links = new Map<PeerName, Link>();

  function linkTo(name: PeerName): Link {
    const known = links.get(name);
    if (known) return known;
    const link: Link = {
      name,
      connectedAt: 0,
      keyAskedAt: Number.NEGATIVE_INFINITY,
      readyTimer: undefined,
      ...disconnectedState,
    };
    links.set(name, link);
    return link;
  }

  function opened(connection: Connection): void {
    const name = connection.remotePeer.toString();
    const link = linkTo(name);
    if (!admission.gate.isAllowed(name) || link.connection) return abortConnection(connection, "not wanted");
    link.connection = connection;
    link.connectedAt = performance.now();
    if (connection.direction === "inbound") return;
    for (const protocol of [urgentProtocol, bulkProtocol])
      connection.newStream(protocol).then(
        (stream) => adopt(stream, connection, protocol),
        () => abortConnection(connection, "no stream"),
      );
  }

  /** Takes a stream that the dialling side opened. Both streams together make a session. */
  function adopt(stream: Stream, connection: Connection, protocol: string): void {
    const link = linkTo(connection.remotePeer.toString());
    const slot = protocol === urgentProtocol ? "urgent" : "bulk";
    if (link.connection !== connection || link[slot]) return stream.abort(new Error("one stream of each kind"));
    link[slot] = skipUnobservedEvents(stream);
    if (!link.urgent || !link.bulk) return;
    link.session = createSession(link.urgent, link.bulk, {
      limits,
      handleRequest: async (requestProtocol, bytes) => handlers.request(link.name, requestProtocol, bytes),
      onKey: (key) => handleSenderKey(link, key),
      onKeyRequest: () => link.session?.sendKey(sealing.ownKey),
      message: (bytes) => handleDirectMessage(link.name, bytes),
      onConnectionList(bytes) {
        const understood = reach.receiveList(link.name, bytes);
        reportReachability();
        return understood;
      },
      roundTrip(milliseconds) {
        lateness.recordRoundTrip(link.name, milliseconds);
        handlers.roundTrip(link.name, milliseconds);
      },
      onViolation: (reason) => penalize(link.name, reason),
      closed: () => disconnect(link.name, "the streams ended"),
    });
    link.session.sendKey(sealing.ownKey);
  }

  function handleSenderKey(link: Link, key: Uint8Array): void {
    if (!gossip().addSenderKey(link.name, key)) {
      penalize(link.name, "a sender key of the wrong length");
      return;
    }
    link.keyed = true;
    checkReady(link);
  }

  /** Reports the peer as connected once broadcasts arrive in both directions. */
  function checkReady(link: Link): void {
    clearTimeout(link.readyTimer);
    if (link.ready || !link.session || !link.connection) return;
    if (!link.keyed || !isGossipReady(link.name, link.connection)) {
      link.readyTimer = setTimeout(() => checkReady(link), readyPollMs(performance.now() - link.connectedAt));
      return;
    }
    link.ready = true;
    link.session.ping();
    reach.connected(link.name);
    broadcastConnections();
    handlers.peer(link.name, "connected");
  }

  function broadcastConnections(): void {
    const bytes = reach.encode();
    for (const { ready, session } of links.values()) if (ready) session?.sendConnectionList(bytes);
  }

  function reportReachability(): void {
    for (const { peer, event } of reach.changes()) handlers.peer(peer, event);
  }

  /** Takes a broadcast on the sender's own stream, where TLS authenticates and encrypts it. */
  function handleDirectMessage(name: PeerName, bytes: Uint8Array): void {
    if (!admission.allowed.has(name)) return;
    if (bytes.length > limits.gossipBytes) return penalize(name, "a message above the size limit");
    counters.directIn += 1;
    handlers.broadcast(name, bytes);
  }

  function isGossipReady(name: PeerName, connection: Connection): boolean {
    return connection.streams.some(isWritableGossipStream) && gossip().subscribed(name);
  }

  function closed(connection: Connection): void {
    const link = links.get(connection.remotePeer.toString());
    if (!link || link.connection !== connection) return;
    const { session, ready, name } = link;
    Object.assign(link, disconnectedState);
    clearTimeout(link.readyTimer);
    session?.close();
    if (!admission.allowed.has(name)) {
      links.delete(name);
      sealing.forget(name);
    }
    reach.disconnected(name);
    if (!ready) return;
    broadcastConnections();
    handlers.peer(name, "disconnected");
    reportReachability();
    options.onLost(name);
  }

  function disconnect(name: PeerName, reason: string): void {
    const connection = links.get(name)?.connection;
    if (!connection) return;
    abortConnection(connection, reason);
    // The library reports the end of the connection later. For the members it is over now.
    closed(connection);
  }

  function penalize(name: PeerName, reason: string): void {
    if (penalties.add(name) === "disconnect") disconnect(name, reason);
  }

  /** Returns why a link has to end now; undefined if it does not. */
  function faultOf(link: Link, connection: Connection, now: number): string | undefined {
    const { session, ready, connectedAt } = link;
    const slowdown = lateness.of(link.name);
    if (!session || !ready) return now - connectedAt > limits.dialTimeoutMs * slowdown ? "no session" : undefined;
    if (unansweredPings(link) >= 2 && now - session.lastReceivedAt > limits.unreachableAfterMs * slowdown)
      return "silent";
    // A gossip stream that was reset is opened again only on a new connection.
    return isGossipReady(link.name, connection) ? undefined : "no gossip stream";
  }

  return {
    all: links as ReadonlyMap<PeerName, Link>,
    opened,
    closed,
    adopt,
    disconnect,
    penalize,
    forget(name: PeerName): void {
      disconnect(name, "not a member");
      links.delete(name);
      sealing.forget(name);
      lateness.forget(name);
    },
    requestKey(name: PeerName): void {
      const link = links.get(name);
      const now = performance.now();
      // At most one request a second is sent, because the peer can invent any number of unknown keys.
      if (!link?.session || now - link.keyAskedAt < 1_000) return;
      link.keyAskedAt = now;
      link.session.requestKey();
    },
    /** Disconnects silent peers and pings the others. */
    tick(): void {
      const now = performance.now();
      for (const link of [...links.values()]) {
        const fault = link.connection && faultOf(link, link.connection, now);
        if (fault !== undefined) disconnect(link.name, fault);
      }
      pingInTurns(links.values(), options, now);
    },
    stats(name: PeerName): PeerStats {
      const { ready, session } = linkTo(name);
      return { connected: ready, queuedBytes: session?.queuedBytes ?? 0 };
    },
  };
}

const unansweredPings = ({ session, pingedAt, unanswered }: Link): number =>
  session && session.lastReceivedAt < pingedAt ? unanswered : 0;

/** Learners take their own turns, so that a rollout does not slow down the detection of failed members. */
function pingInTurns(
  links: Iterable<Link>,
  { admission: { allowed }, lateness, limits }: LinksOptions,
  now: number,
): void {
  // Consensus learns of a slowdown from members' answers, so their pings thin out only once these are late.
  const slowdownOf = (name: PeerName) => (allowed.get(name)?.learner ? lateness.of(name) : lateness.seenIn(name) / 2);
  const isDue = ({ name, pingedAt }: Link) => now - pingedAt >= (slowdownOf(name) - 1) * limits.pingIntervalMs;
  const ready = [...links].filter((link) => link.ready);
  for (const link of ready) link.unanswered = unansweredPings(link);
  const groups = Map.groupBy(ready.filter(isDue), ({ name }) => allowed.get(name)?.learner);
  for (const link of groups.values().flatMap(selectPings)) {
    link.pingedAt = now;
    link.unanswered += 1;
    link.session?.ping();
  }
}

/**
 * Gossipsub 17.2.9 keeps its state by peer, not by connection. When a peer's newest stream fails, as with a spare
 * connection, it half-closes its outbound stream on the live one and never reopens it, but keeps reading. That stream's
 * `status` stays "open".
 */
function isWritableGossipStream({ protocol, direction, writeStatus }: Stream): boolean {
  return protocol.startsWith("/meshsub/") && direction === "outbound" && writeStatus === "writable";
}

/** Ends a connection without waiting for queued data. */
function abortConnection(connection: Connection, reason: string): void {
  try {
    connection.abort(new Error(reason));
  } catch {
    // The transport ended before, so the library could not close it.
  }
}
