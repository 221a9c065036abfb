/**
 * A series of requests to one peer for the pieces of something large. A peer that trickles data would stall the
 * requester without ever timing out, so a transfer has a minimum rate.
 */

import type { Clock, Network, PeerName, StreamProtocol } from "../io-interfaces.ts";
import type { Limits } from "../limits.ts";

/** Returns the peer's answer; undefined if there is none, or once the transfer is too slow. */
export type Transfer = (protocol: StreamProtocol, request: Uint8Array) => Promise<Uint8Array | undefined>;

export interface TransferPorts {
  readonly clock: Pick<Clock, "now">;
  readonly network: Pick<Network, "request">;
  readonly limits: Pick<Limits, "requestTimeoutMs">;
}

/** Minimum transfer rate. It applies after the first `gracePeriodMs`. */
const minBytesPerSecond = 32 * 1024;
const gracePeriodMs = 20_000;

/** `maxDurationMs`: time after which the transfer ends, however fast it is. Only waiting for the peer counts. */
export function beginTransfer(
  { clock, network, limits }: TransferPorts,
  peer: PeerName,
  maxDurationMs = Number.POSITIVE_INFINITY,
): Transfer {
  let waitedMs = 0;
  let receivedBytes = 0;
  return async (protocol, request) => {
    const allowed = Math.min(maxDurationMs, gracePeriodMs + (1_000 * receivedBytes) / minBytesPerSecond);
    if (waitedMs > allowed) return undefined;
    const began = clock.now().monotonic;
    const reply = await network.request(peer, protocol, request, limits.requestTimeoutMs);
    waitedMs += clock.now().monotonic - began;
    if (reply.kind === "failed") return undefined;
    receivedBytes += reply.bytes.length;
    return reply.bytes;
  };
}
