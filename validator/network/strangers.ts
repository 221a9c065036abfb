/**
 * Asks a question of whoever answers at an address. A host of its own makes the connection and ends with it: it offers
 * no protocol and is on no list, so that a stranger can only answer.
 */
import type { PrivateKey } from "@libp2p/interface";
import { tcp } from "@libp2p/tcp";
import { multiaddr } from "@multiformats/multiaddr";
import { createLibp2p } from "libp2p";
import { deadline } from "../../lib/async/deadline.ts";
import type { Network } from "../driver/ports.ts";
import type { NetworkLimits } from "./limits.ts";
import { muxer } from "./muxing.ts";
import { dialOpts } from "./peer-host.ts";
import { directTls } from "./secure.ts";
import { bulkProtocol, createSession, failed, urgentProtocol } from "./streams.ts";

export function createStrangers(privateKey: PrivateKey, limits: NetworkLimits): Network["requestAt"] {
  return async (address, protocol, bytes, timeoutMs) => {
    const host = await createLibp2p({
      privateKey,
      addresses: { listen: [] },
      transports: [tcp({ dialOpts })],
      connectionEncrypters: [directTls()],
      streamMuxers: [muxer],
      connectionMonitor: { enabled: false },
      connectionGater: { denyDialMultiaddr: () => false },
    });
    try {
      const inTime = { signal: deadline(limits.dialTimeoutMs) };
      const connection = await host.dial(multiaddr(address), inTime);
      const urgent = await connection.newStream(urgentProtocol, inTime);
      const session = createSession(urgent, await connection.newStream(bulkProtocol, inTime), {
        limits,
        counters: { bytesIn: 0, bytesOut: 0, answered: 0, failed: 0, timedOut: 0, overloaded: 0 },
        answer: () => Promise.reject(new Error("not a member")),
        keyReceived() {},
        keyAsked() {},
        message() {},
        reach: () => true,
        roundTrip() {},
        violated() {},
        closed() {},
      });
      return await session.request(protocol, bytes, timeoutMs);
    } catch {
      return failed("unreachable", "nobody answers there, or whoever does refuses");
    } finally {
      await host.stop();
    }
  };
}
