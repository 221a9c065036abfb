/**
 * The gateway's API. Fastify routes and validates requests. Bodies bypass its parsers and serializers: a file or a
 * report can have 200,000 payments, and must be processed in time slices and with backpressure.
 */
import type { RequestListener } from "node:http";
import swagger from "@fastify/swagger";
import {
  type FastifyError,
  type FastifyInstance,
  type FastifyReply,
  type FastifySchemaValidationError,
  fastify,
} from "fastify";
import { serializerCompiler, validatorCompiler, type ZodTypeProvider } from "fastify-type-provider-zod";
import type { Logger } from "pino";
import { checkHostAndOrigin } from "../../lib/net/host-origin-check.ts";
import { runAsInstitution } from "../runtime/fair-cpu-scheduler.ts";
import {
  type HttpResponse,
  NOT_FOUND,
  onResponseClosed,
  problem,
  type ReserveCapacity,
  retryLater,
  sendResponse,
  wantsXml,
} from "../runtime/http-responses.ts";
import { StorageError } from "../store/database.ts";
import { getAccountsResponse } from "./account-balances-handler.ts";
import { authenticateCaller, certificateSubject } from "./authentication.ts";
import { serveFeed } from "./feed-handler.ts";
import type { GatewayContext } from "./handler-context.ts";
import { OPENAPI_OPTIONS } from "./openapi.ts";
import { getInstitutionsResponse } from "./participant-directory-handler.ts";
import { PROBES } from "./probes.ts";
import { createQuotas, type Quotas } from "./quotas.ts";
import * as schemas from "./schemas.ts";
import { getFileStatus, getPaymentStatus, runStatusQuery } from "./status-query-handlers.ts";
import { type Exchange, handleFileUpload, withConnectionClose } from "./upload.ts";

const INVALID_PATH = problem(400, "the path is not valid");

/** Returns the request listener of the client port. `stopping` returns the signal that ends long polls and streams. */
export async function createRouter(
  gateway: GatewayContext,
  log: Logger,
  stopping: () => AbortSignal,
): Promise<RequestListener> {
  const app = fastify({
    exposeHeadRoutes: false,
    // A timeout would only fail the start on a busy host: no plugin here waits for I/O.
    pluginTimeout: 0,
    // The server's header limit bounds the path.
    routerOptions: { maxParamLength: Number.MAX_SAFE_INTEGER },
    frameworkErrors: (_error, _request, reply) => void send(reply, INVALID_PATH),
    schemaErrorFormatter: (errors) => new Error(errors.map(describeInvalidParameter).join("; ")),
  });
  app.setValidatorCompiler(validatorCompiler).setSerializerCompiler(serializerCompiler);
  app.removeAllContentTypeParsers();
  app.addContentTypeParser("*", (_request, _body, done) => done(null));
  app.setErrorHandler<FastifyError>((error, { method }, reply) => {
    const { statusCode = 500, message } = error;
    if (statusCode >= 500) return reportFailure(log, reply, error);
    if (method !== "POST") return send(reply, problem(statusCode, message));
    return send(reply, withConnectionClose(problem(statusCode, `nothing was executed: ${message}`)));
  });
  app.setNotFoundHandler(({ url }, reply) => {
    const allow = ["GET", "POST"].find((method) => app.findRoute({ method, url }));
    if (allow) return send(reply, { ...problem(405, "the method is not allowed here"), headers: { allow } });
    return send(reply, URL.canParse(url, "http://gateway") ? NOT_FOUND : INVALID_PATH);
  });
  if (gateway.config.allowInsecureInstitutionHeader)
    app.addHook("onRequest", async ({ raw }, reply) => {
      const refusal = certificateSubject(raw) === undefined && checkHostAndOrigin(raw);
      if (refusal) await send(reply, problem(403, refusal));
    });

  await app.register(swagger, OPENAPI_OPTIONS);
  for (const path of ["/healthz", "/readyz", "/metrics"] as const)
    app.get(path, { schema: schemas.probes[path], exposeHeadRoute: true }, async (_, reply) =>
      send(reply, await PROBES[path](gateway)),
    );
  let document: readonly Buffer[] | undefined;
  app.get("/openapi.json", { schema: schemas.getOpenApi }, (_, reply) => {
    document ??= [Buffer.from(JSON.stringify(app.swagger()))];
    return send(reply, { status: 200, type: "application/json", body: document });
  });
  await app.register(async (scope) => addInstitutionRoutes(scope, gateway, log, stopping));
  await app.ready();
  return app.routing;
}

/** Returns the response, or undefined if it has streamed one itself. */
type Handler = (exchange: Exchange) => Promise<HttpResponse | undefined>;

/** Every route of this scope authenticates its caller before its parameters are validated. */
function addInstitutionRoutes(
  scope: FastifyInstance,
  gateway: GatewayContext,
  log: Logger,
  stopping: () => AbortSignal,
): void {
  const app = scope.withTypeProvider<ZodTypeProvider>();
  const quotas = createQuotas(gateway.config.limits);
  const serve = (reply: FastifyReply, handle: Handler) =>
    runHandler(gateway, quotas, reply, handle).catch((error: unknown) => reportFailure(log, reply, error));
  scope.decorateRequest("caller", null);
  scope.addHook<{ Params: { bic?: string } }>("onRequest", async (request, reply) => {
    const { bic } = request.params;
    const caller = authenticateCaller(gateway, request.raw, bic);
    if (caller.kind === "refused") return send(reply, problem(caller.status, caller.reason));
    if (bic !== undefined && bic !== caller.institution.bic)
      return send(reply, problem(403, "this feed is another institution's"));
    request.setDecorator("caller", caller);
  });

  app.post("/iso20022", { schema: schemas.submitFile }, ({ query, headers }, reply) => {
    const options = { isDryRun: query["dry-run"] !== undefined, atomic: headers["x-atomicity"] === "message" };
    return serve(reply, (exchange) => handleFileUpload(exchange, options));
  });
  app.get("/messages/:messageId", { schema: schemas.getFile }, ({ params, raw }, reply) =>
    serve(reply, (exchange) =>
      runStatusQuery(exchange, wantsXml(raw), (query) => getFileStatus(query, params.messageId)),
    ),
  );
  app.get("/payments/:uetr", { schema: schemas.getPayment }, ({ params, raw }, reply) =>
    serve(reply, (exchange) => runStatusQuery(exchange, wantsXml(raw), (query) => getPaymentStatus(query, params))),
  );
  app.get("/accounts", { schema: schemas.listAccounts }, (_, reply) =>
    serve(reply, ({ caller }) => getAccountsResponse(gateway, caller.index)),
  );
  app.get("/institutions", { schema: schemas.listInstitutions }, (_, reply) =>
    serve(reply, () => getInstitutionsResponse(gateway.directory())),
  );
  for (const name of ["feed", "reports"] as const)
    app.get(`/institutions/:bic/${name}`, { schema: schemas.feeds[name] }, ({ query }, reply) =>
      serve(reply, (exchange) => handleFeedRequest(exchange, name, query, stopping())),
    );
}

/** Runs a handler on the caller's share of CPU time, and holds its reserved capacity until the response is read. */
async function runHandler(gateway: GatewayContext, quotas: Quotas, reply: FastifyReply, handle: Handler) {
  const { request, raw: response } = reply.hijack();
  const caller = request.getDecorator<Exchange["caller"]>("caller");
  const { bic } = caller.institution;
  let payments = 0;
  const reserveCapacity: ReserveCapacity = (more) => {
    const isTaken = quotas.responsePayments.tryAcquire(bic, more);
    if (isTaken) payments += more;
    return isTaken;
  };
  try {
    const exchange = { gateway, quotas, caller, request: request.raw, response, reserveCapacity };
    const answer = await runAsInstitution(bic, () => handle(exchange));
    if (answer) await sendResponse(response, answer);
  } finally {
    onResponseClosed(response, () => quotas.responsePayments.release(bic, payments));
  }
}

async function handleFeedRequest(
  { gateway, quotas, caller: { institution, index }, response }: Exchange,
  name: keyof typeof schemas.feeds,
  query: schemas.FeedQuery,
  stopping: AbortSignal,
): ReturnType<Handler> {
  if (!quotas.waiting.tryAcquire(institution.bic, 1)) return retryLater(429, 1000, "too many readers wait");
  try {
    const { directory: chain, timeoutMs } = gateway.scopeOf(index);
    const read = (after: bigint, signal: AbortSignal) => gateway.readFeed(index, name, after, signal);
    // A share of its own, so that a bank's feeds do not delay its new files.
    return await runAsInstitution(`${institution.bic} feeds`, () =>
      serveFeed({ chain, read, timeoutMs, stopping }, query, response),
    );
  } finally {
    quotas.waiting.release(institution.bic, 1);
  }
}

function describeInvalidParameter({ instancePath, message = "invalid" }: FastifySchemaValidationError): string {
  const name = instancePath.slice(1);
  return name === "" ? message : `\`${name}\`: ${message}`;
}

function send(reply: FastifyReply, response: HttpResponse): Promise<void> {
  return sendResponse(reply.hijack().raw, response);
}

async function reportFailure(log: Logger, reply: FastifyReply, error: unknown): Promise<void> {
  const { destroyed, complete, method } = reply.request.raw;
  if (destroyed && !complete) return;
  if (error instanceof StorageError && !reply.raw.headersSent)
    return send(reply, retryLater(503, 5_000, `${error.message}; send the same request to another gateway, or later`));
  log.error({ err: error, method }, "request failed");
  if (reply.raw.headersSent) reply.raw.destroy();
  else await send(reply, problem(500, "the gateway failed; it is safe to send the same request again"));
}
