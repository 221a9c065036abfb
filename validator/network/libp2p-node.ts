/** Creates a member's libp2p host: TCP, TLS, yamux and gossip, only for listed peers, without discovery or relays. */

import type { GossipSub } from "@chainsafe/libp2p-gossipsub";
import { type Identify, identify } from "@libp2p/identify";
import type { PrivateKey, Transport, Upgrader } from "@libp2p/interface";
import { tcp } from "@libp2p/tcp";
import { createLibp2p, type Libp2p } from "libp2p";
import { anySignal } from "../../lib/async/any-signal.ts";
import { maxSlowdown } from "../../lib/async/slowdown.ts";
import { lookup } from "../../lib/net/dns-lookup.ts";
import type { PeerName } from "../driver/io-interfaces.ts";
import { createGossipService } from "./gossip/gossip.ts";
import type { GossipRateLimiter } from "./gossip/rate-limit.ts";
import { withStretchedDeadline } from "./lateness.ts";
import type { NetworkLimits } from "./limits.ts";
import { createMuxer } from "./muxer.ts";
import type { PeerGater } from "./peers/connection-gater.ts";
import { withNotices } from "./peers/dial-diagnosis.ts";
import { directTls } from "./tls.ts";

export interface PeerHostOptions {
  readonly privateKey: PrivateKey;
  readonly chainId: string;
  readonly listen: readonly string[];
  readonly limits: NetworkLimits;
  readonly gate: PeerGater;
  /** Returns what penalties take off a peer's gossip score, at most 0. */
  readonly score: (peer: PeerName) => number;
  readonly rateLimiter: GossipRateLimiter;
  /** Returns the factor by which this process is late. */
  readonly slowdown: () => number;
}

export type PeerHost = Libp2p<{ identify: Identify; gossip: GossipSub }>;

/** Settings of own TCP connections. The library hands them all to Node, although its types name only some. */
export const dialOpts = { noDelay: true, lookup };

const maxConnections = 1_024;
/**
 * Maximum connections per second from one address, and maximum concurrent handshakes. An address has at most 500
 * unfinished ones, each for `dialTimeoutMs`, so it takes three addresses to lock others out.
 */
const connectionsPerSecond = 100;
const maxHandshakes = 1_024;
/** More handshakes than these are a flood, and get no extra time from the lateness that they cause. */
const maxPatientHandshakes = 64;

/** Makes the transport's listeners end a handshake after the timeout, ms, or later while this process is slow. */
function withHandshakeDeadline(transport: Transport, timeoutMs: number, slowdown: () => number): Transport {
  const createListener = transport.createListener.bind(transport);
  let handshakes = 0;
  const patience = () => (handshakes > maxPatientHandshakes ? 1 : slowdown());
  transport.createListener = ({ upgrader, ...rest }) => {
    const upgradeInbound: Upgrader["upgradeInbound"] = (connection, options) => {
      handshakes += 1;
      const upgrade = (late: AbortSignal) =>
        upgrader.upgradeInbound(connection, { ...options, signal: anySignal(options.signal, late) } as never);
      return withStretchedDeadline(timeoutMs, patience, upgrade).finally(() => handshakes--);
    };
    return createListener({ ...rest, upgrader: Object.assign(Object.create(upgrader), { upgradeInbound }) });
  };
  return transport;
}

/** Creates a host that is not started yet. */
export function createPeerHost({ gate, limits, slowdown, ...options }: PeerHostOptions): Promise<PeerHost> {
  const transport = tcp({ dialOpts, listenOpts: { noDelay: true } });
  // The library's timeouts are fixed, so they must not come before ours, which stretch.
  const longestMs = maxSlowdown * limits.dialTimeoutMs;
  return createLibp2p({
    start: false,
    privateKey: options.privateKey,
    addresses: { listen: [...options.listen] },
    transports: [
      (components) => withHandshakeDeadline(withNotices(transport(components)), limits.dialTimeoutMs, slowdown),
    ],
    connectionEncrypters: [directTls(gate.handshaking)],
    streamMuxers: [createMuxer],
    // Pings on the urgent stream measure round trips and notice silence instead.
    connectionMonitor: { enabled: false },
    connectionManager: {
      maxConnections,
      inboundConnectionThreshold: connectionsPerSecond,
      maxIncomingPendingConnections: maxHandshakes,
      addressDialTimeout: longestMs,
      inboundUpgradeTimeout: longestMs,
      inboundStreamProtocolNegotiationTimeout: longestMs,
      outboundStreamProtocolNegotiationTimeout: longestMs,
      reconnectRetries: 0,
    },
    connectionGater: {
      denyDialMultiaddr: () => false,
      denyDialPeer: (peer) => !gate.isAllowed(peer.toString()),
      denyOutboundConnection: (peer) => gate.denyOutbound(peer.toString()),
      denyInboundEncryptedConnection: (peer) => gate.denyInbound(peer.toString()),
      denyOutboundEncryptedConnection: (peer) => gate.denyOutbound(peer.toString()),
      denyInboundRelayReservation: () => true,
      denyInboundRelayedConnection: () => true,
      denyOutboundRelayedConnection: () => true,
      // Peers' addresses come only from the chain and the configuration.
      filterMultiaddrForPeer: () => false,
    },
    services: {
      identify: identify({ maxObservedAddresses: 0, timeout: longestMs }),
      gossip: createGossipService(options.chainId, options.score, limits, options.rateLimiter),
    },
  });
}
