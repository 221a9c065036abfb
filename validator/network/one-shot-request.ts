/**
 * Sends one request to an unauthenticated peer at an address. A temporary host makes the connection: it offers no
 * protocol and is on no list, so the peer can only reply.
 */
import type { PrivateKey } from "@libp2p/interface";
import { tcp } from "@libp2p/tcp";
import { multiaddr } from "@multiformats/multiaddr";
import { createLibp2p } from "libp2p";
import { deadline } from "../../lib/async/timeout-after-io.ts";
import type { Network } from "../driver/io-interfaces.ts";
import { dialOpts } from "./libp2p-node.ts";
import type { NetworkLimits } from "./limits.ts";
import { createMuxer } from "./muxer.ts";
import { bulkProtocol, createSession, failed, urgentProtocol } from "./peers/session.ts";
import { directTls } from "./tls.ts";

export function createOneShotRequester(privateKey: PrivateKey, limits: NetworkLimits): Network["requestAt"] {
  return async (address, protocol, bytes, timeoutMs) => {
    const host = await createLibp2p({
      privateKey,
      addresses: { listen: [] },
      transports: [tcp({ dialOpts })],
      connectionEncrypters: [directTls()],
      streamMuxers: [createMuxer],
      connectionMonitor: { enabled: false },
      connectionGater: { denyDialMultiaddr: () => false },
    });
    try {
      const dialOptions = { signal: deadline(limits.dialTimeoutMs) };
      const connection = await host.dial(multiaddr(address), dialOptions);
      const urgent = await connection.newStream(urgentProtocol, dialOptions);
      const session = createSession(urgent, await connection.newStream(bulkProtocol, dialOptions), {
        limits,
        handleRequest: () => Promise.reject(new Error("not a member")),
        onKey() {},
        onKeyRequest() {},
        message() {},
        onConnectionList: () => true,
        roundTrip() {},
        onViolation() {},
        closed() {},
      });
      return await session.request(protocol, bytes, timeoutMs);
    } catch {
      return failed("unreachable", "the address is unreachable, or the peer refused");
    } finally {
      await host.stop();
    }
  };
}
