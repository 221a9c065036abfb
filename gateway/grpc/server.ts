/** The gRPC listener: TLS, limits of connections, and draining. */
import { createSecureServer, createServer, type Http2Server, type ServerHttp2Session } from "node:http2";
import type { Socket } from "node:net";
import { enforceKeepalive } from "../../lib/net/http2-keepalive.ts";
import { certificateOf, REAUTHENTICATE_MS } from "../api/authentication.ts";
import { createClientTlsServer, limitClientConnections } from "../api/client-tls.ts";
import type { ApiContext } from "../api/handler-context.ts";
import { createService } from "./service.ts";

const OPTIONS = {
  // The window bounds what a stream buffers while it waits for quota.
  settings: { enablePush: false, maxConcurrentStreams: 64, initialWindowSize: 256 * 1024, maxHeaderListSize: 16_384 },
  /** Megabytes: enough for one pending write of every stream. */
  maxSessionMemory: 64,
  streamResetBurst: 200,
  streamResetRate: 33,
  unknownProtocolTimeout: 1_000,
};
const CONNECTION_WINDOW_BYTES = 4 * 2 ** 20;
/** Time for ending streams to send their last entries, ms. */
const FINAL_FLUSH_MS = 1_000;

/** Creates the server, not listening yet. `stopWaiting` ends feeds once they are up to date. */
export function createGrpcServer(context: ApiContext, stopWaiting: AbortSignal) {
  const server: Http2Server =
    createClientTlsServer(context, (tls) => createSecureServer({ ...OPTIONS, ...tls })) ?? createServer(OPTIONS);
  const service = createService(context, stopWaiting);
  const sockets = new Set<Socket>();
  const sessions = new Set<ServerHttp2Session>();
  limitClientConnections(context, server, 1_024);
  server.on("stream", service.serve);
  server.on("connection", (socket: Socket) => {
    sockets.add(socket);
    socket.once("close", () => sockets.delete(socket));
  });
  server.on("session", (session) => {
    if (!server.listening) return session.destroy();
    sessions.add(session);
    session.setLocalWindowSize(CONNECTION_WINDOW_BYTES);
    enforceKeepalive(session, sockets);
    // GOAWAY makes the client connect again, with its renewed certificate.
    const expires = certificateOf(session.socket)?.expires ?? Number.POSITIVE_INFINITY;
    const timer = setInterval(() => Date.now() > expires && session.close(), REAUTHENTICATE_MS);
    session.once("close", () => {
      sessions.delete(session);
      clearInterval(timer);
    });
  });
  const closeAllConnections = () => {
    for (const socket of sockets) socket.destroy();
  };
  return {
    server,
    closeAllConnections,
    stopIntake: service.stop,
    /** Sends GOAWAY, and resolves when the last connection has closed. They are cut soon after `grace` aborts. */
    end(grace: AbortSignal): Promise<void> {
      grace.addEventListener("abort", () => setTimeout(closeAllConnections, FINAL_FLUSH_MS).unref());
      for (const session of sessions) session.close();
      return new Promise((resolve) => server.close(() => resolve()));
    },
  };
}
