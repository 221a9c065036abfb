/**
 * The driver's interfaces to the outside world. `network/`, `storage/` and the system clock implement them; the
 * simulator has the only other implementation.
 */
import type { Time } from "../../protocol/consensus/types.ts";

export interface Clock {
  now(): Time;
  /** Returns for how long the machine was suspended in all, ms. The monotonic clock may leave that out. */
  suspendedMs?(): number;
  /** Returns the CPU time that the process has used, ms. Without it this member paces no blocks. */
  cpuMs?(): number;
  /** Calls `call` once after the delay. The function that it returns cancels the call. */
  after(milliseconds: number, call: () => void): () => void;
  /** Resolves after all pending work (votes, replies) has run. Long work yields between slices. */
  yield(): Promise<void>;
}

/** A libp2p peer id in text form; members' ids derive from their `peerKey`. */
export type PeerName = string;

/** A request-response protocol between members. Payloads are the messages of `protocol/proto/validator/v1/peer.proto`. */
export type StreamProtocol =
  | "batch"
  | "fetch-batches"
  | "fetch-blocks"
  | "fetch-checkpoint"
  | "fetch-signed"
  | "fetch-leaves"
  | "fetch-payload"
  | "fetch-outcome"
  | "fetch-seal-share"
  | "fetch-seals";

export interface PeerAddress {
  readonly peer: PeerName;
  /** Multiaddresses to dial, e.g. `/ip4/127.0.0.1/tcp/7100`. */
  readonly addresses: readonly string[];
  /** True for a process without a vote: it fetches what it misses, and nothing is relayed for it. Absent: a member. */
  readonly learner?: true;
}

export type RequestFailure = {
  readonly kind: "unreachable" | "timeout" | "refused" | "overloaded";
  readonly message: string;
};
export type Reply =
  { readonly kind: "ok"; readonly bytes: Uint8Array } | { readonly kind: "failed"; readonly failure: RequestFailure };

/**
 * One of the last two follows `disconnected`. `gone`: no peer of this process is connected to the peer either.
 * `relayed`: some peer is.
 */
export type PeerEvent = "connected" | "disconnected" | "gone" | "relayed";

export interface Network {
  readonly self: PeerName;
  /** Replaces the set of peers that may connect and are dialled. Other connections are closed. */
  setPeers(peers: readonly PeerAddress[]): void;
  /**
   * Sends a message to every allowed peer. It never blocks and does not deliver to the sender. With the path "gossip"
   * the message is published on gossipsub; otherwise the network may use direct streams.
   */
  broadcast(bytes: Uint8Array, path?: "gossip"): void;
  /** Sends a message to these peers on direct streams. They receive it like a broadcast. It never blocks. */
  send(peers: readonly PeerName[], bytes: Uint8Array): void;
  /** Sends one request on the long-lived stream to the peer and returns the answer. */
  request(peer: PeerName, protocol: StreamProtocol, bytes: Uint8Array, timeoutMs: number): Promise<Reply>;
  /** Sends one request to the peer at a multiaddress, allowed or not, over a connection used for nothing else. */
  requestAt(address: string, protocol: StreamProtocol, bytes: Uint8Array, timeoutMs: number): Promise<Reply>;
  /** Returns the last failure at each address of a peer that is not connected. */
  dialErrors?(peer: PeerName): readonly DialError[];
  /** Sets the single handler of gossip messages. `from` is the message's signer, not the peer that relayed it. */
  onBroadcast(handler: (from: PeerName, bytes: Uint8Array) => void): void;
  /** Sets the handler of requests, at most one. A rejection becomes `refused`. */
  onRequest(handler: (from: PeerName, protocol: StreamProtocol, bytes: Uint8Array) => Promise<Uint8Array>): void;
  onPeer(handler: (peer: PeerName, event: PeerEvent) => void): void;
  onRoundTrip(handler: (peer: PeerName, milliseconds: number) => void): void;
  /** Lowers the score of a peer that violated the protocol, and disconnects it if it continues. */
  penalize(peer: PeerName, reason: string): void;
}

export interface DialError {
  readonly address: string;
  /** A key of `dialFailures`. */
  readonly reason: string;
}
