/** The gateway's listeners: TLS, timeouts and connection limits. The API itself is in `routes.ts`. */

import { createServer, type Server } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { Socket } from "node:net";
import { dropStalledClients } from "../../lib/net/connection-limits.ts";
import { limitPipelining } from "../../lib/net/http-pipelining-limit.ts";
import { bankOf, certificateOf, reserveNameOf } from "../api/authentication.ts";
import { createClientTlsServer, limitClientConnections } from "../api/client-tls.ts";
import type { ApiContext } from "../api/handler-context.ts";
import { stopsTheft } from "../api/permissions.ts";
import { Visit } from "../api/visit.ts";
import { createDrain, type Drain } from "./drain.ts";
import { acceptHttp2 } from "./http2.ts";
import { createRouter } from "./routes.ts";
import { withVisits } from "./visits.ts";

/** Creates the server, not listening yet, and its drain. Requests are bounded in size, number and time. */
export async function createHttpServer(
  context: ApiContext,
): Promise<{ readonly server: Server; readonly drain: Drain }> {
  const route = withVisits(context.gateway, await createRouter(context, () => drain.stopping));
  const handle = limitPipelining(route);
  const secure = createClientTlsServer(context, (tls) =>
    createTlsServer({ ...limits, ...tls, ALPNProtocols: ["h2", "http/1.1"] }, handle),
  );
  const { gateway, quotas } = context;
  const reserveOf = (socket: Socket, path: string) => {
    const bank = stopsTheft(path) && bankOf(gateway, socket);
    return bank ? ([quotas.reservedStreams(bank), reserveNameOf(certificateOf(socket))] as const) : undefined;
  };
  const quotaOf = (socket: Socket) => {
    const bank = bankOf(gateway, socket);
    return bank ? ([quotas.streams, bank] as const) : ([quotas.otherStreams, socket.remoteAddress ?? ""] as const);
  };
  const onRefused = (socket: Socket) => new Visit(gateway, socket).answered(429, "too many streams are open");
  if (secure)
    acceptHttp2(secure, route, { quotaOf, reserveOf, onRefused, requestMs: limits.requestTimeout, idleMs: unreadMs });
  const server: Server = secure ?? createServer(limits, handle);
  const drain: Drain = createDrain(server);
  dropStalledClients(server, unreadMs);
  limitClientConnections(context, server, 2_048);
  return { server, drain };
}

/** Time in which a client has to read some of its answer, ms. */
const unreadMs = 120_000;
const limits = { requestTimeout: 120_000, headersTimeout: 10_000, keepAliveTimeout: 30_000, maxHeaderSize: 16_384 };
