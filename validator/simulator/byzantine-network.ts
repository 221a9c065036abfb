/** Puts a strategy between a faulty member's driver and its network. */
import { decodeGossip, encodeGossip, type Gossip } from "../../protocol/codec/gossip.ts";
import type { SeatIndex } from "../../protocol/consensus/types.ts";
import type { Network, PeerName } from "../driver/io-interfaces.ts";
import type { SimNetworkPort } from "./ports/sim-network.ts";
import type { ByzantineMember, Strategy } from "./strategies/strategy.ts";

/** A Byzantine member without its functions for sending. `names`: peer names by seat. */
export type StrategyEnvironment = Omit<ByzantineMember, "broadcast" | "send" | "push"> & {
  readonly names: readonly PeerName[];
};

/** Time that a strategy's push may take, ms. */
const pushMs = 1_000;

export function createByzantineNetwork(
  port: SimNetworkPort,
  strategy: Strategy,
  environment: StrategyEnvironment,
): Network {
  const { names } = environment;
  const encoded = (message: Gossip | Uint8Array) => (message instanceof Uint8Array ? message : encodeGossip(message));
  /** Recipients of the driver's message that the strategy is handling; undefined for all. */
  let recipients: readonly PeerName[] | undefined;
  const deliver = (bytes: Uint8Array) => (recipients ? port.send(recipients, bytes) : port.broadcast(bytes));
  const { onSend, onReceive, onRequest, refuse, onReply } = strategy.misbehave({
    ...environment,
    broadcast: (message) => deliver(encoded(message)),
    send(to, message) {
      const name = names[to];
      if (name !== undefined) port.send([name], encoded(message));
    },
    push(to, batch) {
      const name = names[to];
      if (name !== undefined) void port.request(name, "batch", batch, pushMs);
    },
  });
  const seatOf = (name: PeerName) => names.indexOf(name) as SeatIndex;
  function send(peers: readonly PeerName[] | undefined, bytes: Uint8Array): void {
    const decoded = decodeGossip(bytes);
    recipients = peers;
    if (onSend && decoded.kind === "ok") onSend(decoded.value, bytes);
    else deliver(bytes);
    recipients = undefined;
  }
  return {
    ...port,
    send,
    broadcast: (bytes) => send(undefined, bytes),
    onBroadcast: (handler) =>
      port.onBroadcast((from, bytes) => {
        const decoded = onReceive && decodeGossip(bytes);
        if (decoded?.kind === "ok") onReceive?.(seatOf(from), decoded.value);
        handler(from, bytes);
      }),
    request(peer, protocol, bytes, timeoutMs) {
      const made = onRequest?.(seatOf(peer), protocol, bytes);
      if (made === undefined || made instanceof Uint8Array)
        return port.request(peer, protocol, made ?? bytes, timeoutMs);
      return Promise.resolve(made);
    },
    onRequest: (handler) =>
      port.onRequest((from, protocol, bytes) => {
        const refusal = refuse?.(seatOf(from), protocol);
        if (refusal !== undefined) return Promise.reject(new Error(refusal));
        const made = handler(from, protocol, bytes);
        return onReply ? made.then((reply) => onReply(seatOf(from), protocol, bytes, reply)) : made;
      }),
  };
}
