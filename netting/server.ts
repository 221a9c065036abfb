/** The agent's HTTPS server. It identifies a caller before it reads the request's body. */
import { createSecureServer, type Http2ServerResponse } from "node:http2";
import { Code, ConnectError, createContextValues, type Interceptor } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { limitConnections } from "../lib/net/connection-limits.ts";
import { hybridOnly } from "../lib/net/key-exchange.ts";
import { maxAgentMessageBytes } from "../protocol/netting/agent-access.ts";
import { AgentService } from "../protocol/proto/netting/v1/agent_pb.js";
import { createAuthenticator, issueCertificate, renewCertificateMs } from "./credentials.ts";
import { type Caller, callerKey, type createService } from "./service.ts";
import type { AgentState } from "./state.ts";

export const maxCallsPerCaller = 8;
const idleMs = 60_000;
const windowBytes = 4 << 20;

function refuse(response: Http2ServerResponse, status: number, code: string, message: string): void {
  response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify({ code, message }));
}

/** A call counts until its work ends, also if the client has cancelled it. */
function limitCalls({ log }: AgentState): Interceptor {
  const running = new Map<Caller, number>();
  return (next) => async (request) => {
    const caller = request.contextValues.get(callerKey);
    const count = running.get(caller) ?? 0;
    if (count >= maxCallsPerCaller) throw new ConnectError("too many concurrent calls", Code.ResourceExhausted);
    running.set(caller, count + 1);
    try {
      return await next(request);
    } catch (error) {
      if (error instanceof ConnectError) throw error;
      log.error({ method: request.method.name, error: String(error) }, "call-failed");
      throw new ConnectError("the agent failed; its log has the reason", Code.Unavailable);
    } finally {
      running.set(caller, running.get(caller)! - 1);
    }
  };
}

export async function createAgentServer(state: AgentState, service: ReturnType<typeof createService>) {
  const authenticator = createAuthenticator();
  let identity = await issueCertificate(state.sign);
  const callers = new WeakMap<object, Caller>();
  const openStreams = new Map<Caller, number>();
  const greet = connectNodeAdapter({
    readMaxBytes: 1_024,
    routes: (router) =>
      router.rpc(AgentService.method.getCertificate, async () => ({
        certificate: identity.cert,
        signature: identity.signature,
        auditorToken: await authenticator.auditorToken(state.view!.group.auditorKey),
      })),
  });
  const serve = connectNodeAdapter({
    readMaxBytes: maxAgentMessageBytes,
    acceptCompression: [],
    interceptors: [limitCalls(state)],
    contextValues: (request) => createContextValues().set(callerKey, callers.get(request)!),
    routes: (router) => router.service(AgentService, service),
  });
  const settings = { maxConcurrentStreams: 32, initialWindowSize: windowBytes };
  const server = createSecureServer(
    { ...hybridOnly, ...identity, settings, maxSessionMemory: 64 },
    (request, response) => {
      request.setTimeout(idleMs, () => request.stream.destroy());
      if (!state.view) return refuse(response, 503, "unavailable", "the agent has not read its group yet");
      if (request.url?.endsWith("/GetCertificate")) return greet(request, response);
      const caller = authenticator.identify(state.view, request.headers.authorization ?? "", Date.now());
      if (caller === "anonymous")
        return refuse(response, 401, "unauthenticated", "the token is invalid or has expired");
      const open = openStreams.get(caller) ?? 0;
      if (open >= maxCallsPerCaller) return refuse(response, 429, "resource_exhausted", "too many concurrent calls");
      openStreams.set(caller, open + 1);
      request.stream.once("close", () => openStreams.set(caller, openStreams.get(caller)! - 1));
      if (caller !== "auditor") state.noteCall(caller);
      callers.set(request, caller);
      serve(request, response);
    },
  );
  server.setTimeout(idleMs).on("session", (session) => session.setLocalWindowSize(windowBytes));
  limitConnections(server, { maxOpen: 256, firstRequestMs: 10_000 });

  async function renew(): Promise<void> {
    identity = await issueCertificate(state.sign);
    server.setSecureContext({ ...hybridOnly, ...identity });
  }
  const onFailure = ({ message }: Error) => state.log.error({ error: message }, "certificate-not-renewed");
  const renewal = setInterval(() => renew().catch(onFailure), renewCertificateMs).unref();
  return server.once("close", () => clearInterval(renewal));
}
