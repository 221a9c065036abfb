/** Hosts on this machine for the tests of this folder, and a peer that sends raw bytes. */

import nodeTls from "node:tls";
import { generateKeyPairFromSeed } from "@libp2p/crypto/keys";
import { identify } from "@libp2p/identify";
import type { PrivateKey, Stream } from "@libp2p/interface";
import { tcp } from "@libp2p/tcp";
import { tls } from "@libp2p/tls";
import { yamux } from "@libp2p/yamux";
import { multiaddr } from "@multiformats/multiaddr";
import { createLibp2p, type Libp2p } from "libp2p";
import { expect } from "vitest";
import { sha256 } from "../../protocol/crypto/hash.ts";
import type { PeerAddress, PeerEvent, PeerName } from "../driver/io-interfaces.ts";
import type { NetworkLimits } from "./limits.ts";
import { muxerOptions } from "./muxer.ts";
import { createNetwork, type NetworkOptions, type RunningNetwork } from "./peer-network.ts";
import { directTls } from "./tls.ts";

export const chainId = "11".repeat(32);
const closers: (() => Promise<void>)[] = [];

/** Stops every host that this file started. */
export async function stopAll(): Promise<void> {
  await Promise.all(closers.splice(0).map((close) => close()));
}

let seeds = 0;
/** Returns a seed that no other host of the process has. */
export function freshSeed(): Uint8Array {
  seeds += 1;
  return sha256(Buffer.from(`seed ${seeds}`));
}

export async function startHost(options: Partial<NetworkOptions> = {}): Promise<RunningNetwork> {
  const host = await createNetwork({
    peerKeySeed: freshSeed(),
    listen: ["/ip4/127.0.0.1/tcp/0"],
    chainId,
    ...options,
  });
  closers.push(() => host.stop());
  return host;
}

export function addressOf(host: RunningNetwork): PeerAddress {
  return { peer: host.self, addresses: host.addresses };
}

/** Resolves when the host reports the event for the peer. Replaces the host's handler. */
export function peerEvent(host: RunningNetwork, peer: PeerName, wanted: PeerEvent): Promise<void> {
  return new Promise((resolve) => {
    host.onPeer((name, event) => {
      if (name === peer && event === wanted) resolve();
    });
  });
}

/** Gives every host the list of all hosts. Resolves when all are connected. */
export async function connectAll(hosts: readonly RunningNetwork[]): Promise<void> {
  const ready = hosts.map((host) => {
    const missing = new Set(hosts.filter((other) => other !== host).map(({ self }) => self));
    return new Promise<void>((resolve) => {
      host.onPeer((name, event) => {
        if (event === "connected") missing.delete(name);
        if (missing.size === 0) resolve();
      });
    });
  });
  for (const host of hosts) host.setPeers(hosts.filter((other) => other !== host).map(addressOf));
  await Promise.all(ready);
}

/** Starts hosts with these limits and connects them. */
export async function startConnected(count: number, limits: Partial<NetworkLimits> = {}): Promise<RunningNetwork[]> {
  const hosts = await Promise.all(Array.from({ length: count }, () => startHost({ limits })));
  await connectAll(hosts);
  return hosts;
}

/**
 * Resolves when every host relays to two others, and they to it. Gossipsub 17.1.1 may add a new link to its mesh only at
 * the next heartbeat, and never makes up for what it did not relay before. Consensus repeats its messages, but a test
 * that sends one only once has to wait for this.
 */
export async function waitForMesh(hosts: readonly RunningNetwork[]): Promise<void> {
  const mutualLinks = (host: RunningNetwork) =>
    hosts.filter((other) => host.stats().mesh.includes(other.self) && other.stats().mesh.includes(host.self));
  await expect.poll(() => hosts.every((host) => mutualLinks(host).length >= 2)).toBe(true);
}

/** Collects every gossip message that a host receives, and returns promises for messages by their text. */
export function createInbox(host: RunningNetwork) {
  const all: { readonly from: PeerName; readonly words: string }[] = [];
  const waiting = new Map<string, (from: PeerName) => void>();
  host.onBroadcast((from, bytes) => {
    const words = Buffer.from(bytes).toString();
    all.push({ from, words });
    waiting.get(words)?.(from);
  });
  return {
    all,
    next(words: string): Promise<PeerName> {
      const earlier = all.find((message) => message.words === words);
      return earlier ? Promise.resolve(earlier.from) : new Promise((resolve) => waiting.set(words, resolve));
    },
  };
}

/** A peer with its own key that opens streams and writes arbitrary bytes. */
export interface RawPeer {
  readonly self: PeerName;
  readonly privateKey: PrivateKey;
  readonly host: Libp2p;
  /** Connects if necessary, then opens a stream. */
  open(to: RunningNetwork, protocol: string): Promise<Stream>;
}

export async function startRawPeer(): Promise<RawPeer> {
  const privateKey = await generateKeyPairFromSeed("Ed25519", freshSeed());
  const host = await createLibp2p({
    privateKey,
    addresses: { listen: [] },
    transports: [tcp()],
    connectionEncrypters: [directTls()],
    streamMuxers: [yamux(muxerOptions)],
    connectionMonitor: { enabled: false },
    connectionGater: { denyDialMultiaddr: () => false },
    services: { identify: identify() },
  });
  closers.push(async () => host.stop());
  return {
    self: host.peerId.toString(),
    privateKey,
    host,
    async open(to, protocol) {
      const dial = () => host.dial(to.addresses.map((address) => multiaddr(`${address}/p2p/${to.self}`)));
      const connection = await dial();
      return connection.newStream(protocol).catch(async (error: unknown) => {
        if (connection.status === "open") throw error;
        // The connection was already closing.
        return (await dial()).newStream(protocol);
      });
    },
  };
}

/** Resolves when the stream has ended, for whatever reason. */
export function waitForClose(stream: Stream): Promise<void> {
  if (stream.status !== "open") return Promise.resolve();
  return new Promise((resolve) => stream.addEventListener("close", () => resolve(), { once: true }));
}

/** Starts a peer with libp2p's own TLS, which offers the process's default groups. Until `stopAll` that is only X25519. */
export async function startClassicalPeer() {
  const groups = nodeTls.DEFAULT_ECDH_CURVE;
  nodeTls.DEFAULT_ECDH_CURVE = "X25519";
  const host = await createLibp2p({
    addresses: { listen: ["/ip4/127.0.0.1/tcp/0"] },
    transports: [tcp()],
    connectionEncrypters: [tls()],
    streamMuxers: [yamux(muxerOptions)],
  });
  closers.push(async () => {
    nodeTls.DEFAULT_ECDH_CURVE = groups;
    await host.stop();
  });
  const addresses = host.getMultiaddrs().map((address) => String(address).split("/p2p/")[0]!);
  return {
    address: { peer: host.peerId.toString(), addresses },
    dial: (to: RunningNetwork) => host.dial(multiaddr(`${to.addresses[0]}/p2p/${to.self}`)),
  };
}
