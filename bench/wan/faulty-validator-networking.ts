/**
 * Members with faulty communication: the shipped validator over a network that drops or delays some of its messages.
 */

import { decodeGossip } from "../../protocol/codec/gossip.ts";
import type { Network } from "../../validator/driver/io-interfaces.ts";

/**
 * `slow-leading` sends its proposals late, but in time; `payload-withholding` shares no batch; `finalize-withholding`
 * sends no finalize votes.
 */
export const faults = ["slow-leading", "payload-withholding", "finalize-withholding"] as const;
export type Fault = (typeof faults)[number];

/**
 * Delay of a slow leader's proposals: longer than any honest leader of the matrix takes, and shorter than the minimum
 * timeout.
 */
export const slowMs = 250;

export function withFault(network: Network, fault: Fault): Network {
  const kindOf = (bytes: Uint8Array) => {
    const decoded = decodeGossip(bytes);
    if (decoded.kind === "refused") return "";
    const message = decoded.value;
    return message.kind === "vote" ? message.vote.kind : message.kind;
  };
  switch (fault) {
    case "slow-leading":
      return {
        ...network,
        broadcast(bytes, path) {
          if (kindOf(bytes) === "proposal") setTimeout(() => network.broadcast(bytes, path), slowMs);
          else network.broadcast(bytes, path);
        },
      };
    case "finalize-withholding":
      return {
        ...network,
        broadcast(bytes, path) {
          if (kindOf(bytes) !== "finalize") network.broadcast(bytes, path);
        },
      };
    case "payload-withholding":
      return {
        ...network,
        broadcast(bytes, path) {
          if (kindOf(bytes) !== "batch") network.broadcast(bytes, path);
        },
        // Pretends to its own driver that the push arrived.
        request: (peer, protocol, bytes, timeoutMs) =>
          protocol === "batch"
            ? Promise.resolve({ kind: "ok", bytes: new Uint8Array(0) })
            : network.request(peer, protocol, bytes, timeoutMs),
        onRequest: (handler) =>
          network.onRequest((from, protocol, bytes) =>
            protocol === "fetch-batches" ? Promise.reject(new Error("no")) : handler(from, protocol, bytes),
          ),
      };
  }
}
