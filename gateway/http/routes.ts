/**
 * The gateway's API. Fastify routes and validates requests. Bodies bypass its parsers and serializers: a file or a
 * report can have 200,000 payments, and must be processed in time slices and with backpressure.
 */

import type { IncomingMessage, RequestListener } from "node:http";
import swagger from "@fastify/swagger";
import {
  type FastifyError,
  type FastifyInstance,
  type FastifyReply,
  type FastifySchemaValidationError,
  fastify,
  type RouteOptions,
} from "fastify";
import { serializerCompiler, validatorCompiler, type ZodTypeProvider } from "fastify-type-provider-zod";
import type { Logger } from "pino";
import { z } from "zod";
import { checkHostAndOrigin } from "../../lib/net/host-origin-check.ts";
import { healthRoutes } from "../../lib/service/probes.ts";
import { parseTraceparent } from "../../lib/tracing/traceparent.ts";
import { admit, type Caller, certificateOf, EXPIRED } from "../api/authentication.ts";
import { answerFailure } from "../api/documents.ts";
import { Exchange } from "../api/exchange.ts";
import type { ApiContext } from "../api/handler-context.ts";
import { permissions } from "../api/permissions.ts";
import { answerFileQuery, answerPaymentQuery } from "../api/status-handlers.ts";
import { isUnavailable } from "../chain/chains.ts";
import { pendingIdIn } from "../chain/pending-lookup.ts";
import { FEED_NAMES } from "../delivery/block-places.ts";
import { getNettedProof } from "../netting/proof-handler.ts";
import { runAsInstitution } from "../runtime/fair-cpu-scheduler.ts";
import {
  type HttpResponse,
  NOT_FOUND,
  onResponseClosed,
  problem,
  refusalResponse,
  retryLater,
  sendResponse,
  wantsXml,
} from "../runtime/http-responses.ts";
import { getAccountsResponse } from "./account-balances-handler.ts";
import { getParticipants, listVerdicts } from "./desk-handlers.ts";
import * as desk from "./desk-schemas.ts";
import { serveFeed } from "./feed-handler.ts";
import { decideFunding, listFundingRequests } from "./funding-handlers.ts";
import * as funding from "./funding-schemas.ts";
import { orderLiquidity } from "./liquidity-handler.ts";
import * as liquidity from "./liquidity-schemas.ts";
import { OPENAPI_OPTIONS } from "./openapi.ts";
import { getInstitutionsResponse } from "./participant-directory-handler.ts";
import { withFollowUps } from "./payment-timeline.ts";
import { getPendingResponse } from "./pending-payments-handler.ts";
import { getCaller, getPolicy, relayOrder } from "./policy-handlers.ts";
import * as policy from "./policy-schemas.ts";
import { probesForBanks } from "./probes.ts";
import { listRecalls } from "./recall-schemas.ts";
import { getRecallsResponse } from "./recalls-handler.ts";
import { renderReference } from "./reference-page.ts";
import { actOnFile, actOnPayment, getDecision, listReviews } from "./review-handlers.ts";
import * as schemas from "./schemas.ts";
import { getSearchResponse } from "./search-handler.ts";
import { findPayments } from "./search-schemas.ts";
import { serveStatement } from "./statement-handler.ts";
import { createUploadHandler, withConnectionClose } from "./upload.ts";
import { noteDecision, visitOf } from "./visits.ts";
import { getEntry, getWebhookStatus, replayWebhook } from "./webhook-handlers.ts";
import * as webhook from "./webhook-schemas.ts";

const TOO_MANY_REQUESTS = retryLater(429, 1000, "too many of your requests are open");
const INVALID_PATH = problem(400, "the path is not valid");

/** Returns the request listener of the client port. `stopping` returns the signal that ends long polls and streams. */
export async function createRouter(context: ApiContext, stopping: () => AbortSignal): Promise<RequestListener> {
  return (await createApp(context, stopping)).routing;
}

/** Returns the OpenAPI document that every gateway serves, as JSON. */
export async function describeApi(): Promise<string> {
  // Routes use their gateway only when they are called.
  const app = await createApp({ gateway: { config: {} } } as ApiContext, () => AbortSignal.abort());
  return JSON.stringify(app.swagger());
}

async function createApp(
  context: ApiContext,
  stopping: () => AbortSignal,
): Promise<Pick<FastifyInstance, "routing" | "swagger">> {
  const { gateway, log } = context;
  const app = fastify({
    exposeHeadRoutes: false,
    // A timeout would only fail the start on a busy host: no plugin here waits for I/O.
    pluginTimeout: 0,
    // The server's header limit bounds the path.
    routerOptions: { maxParamLength: Number.MAX_SAFE_INTEGER },
    frameworkErrors: (_error, _request, reply) => send(reply, INVALID_PATH),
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
    const allow = ["GET", "POST"].filter((method) => app.findRoute({ method, url })).join(", ");
    if (allow) return send(reply, { ...problem(405, "the method is not allowed here"), headers: { allow } });
    return send(reply, URL.canParse(url, "http://gateway") ? NOT_FOUND : INVALID_PATH);
  });
  app.addHook("onRequest", (request, reply, done) => {
    const refusal = refuseWebPage(context, request.raw);
    if (refusal === undefined) return done();
    const { url } = request.routeOptions;
    if (url !== undefined) visitOf(reply.raw).operation = `${request.method} ${url}`;
    send(reply, problem(403, refusal));
  });
  app.decorateRequest("caller", null);
  app.addHook("onRoute", (route) => guardRoute(context, route));

  await app.register(swagger, OPENAPI_OPTIONS);
  const probes = healthRoutes(probesForBanks(gateway));
  for (const path of ["/healthz", "/readyz"] as const)
    app.get(path, { schema: schemas.probes[path], exposeHeadRoute: true }, (_, reply) => send(reply, probes[path]()));
  let document: readonly Buffer[] | undefined;
  app.get("/openapi.json", { schema: schemas.getOpenApi }, (_, reply) => {
    document ??= [Buffer.from(JSON.stringify(app.swagger()))];
    return send(reply, { status: 200, type: "application/json", body: document });
  });
  let reference: Promise<HttpResponse> | undefined;
  app.get("/docs", { schema: schemas.getReference }, async (_, reply) => {
    reference ??= renderReference(app.swagger());
    return send(reply, await reference);
  });
  const serve: Serve = (reply, handle) => void runHandler(context, reply, handle);
  addUploadRoutes(app, context);
  addInstitutionRoutes(app, context, serve, stopping);
  addWebhookRoutes(app, serve);
  addPolicyRoutes(app, serve);
  addFunderRoutes(app, serve);
  addDeskRoutes(app, context);
  await app.ready();
  return app;
}

/** A browser would present a bank's or an officer's certificate for any page that posts here. Returns the reason. */
function refuseWebPage({ gateway }: ApiContext, request: IncomingMessage): string | undefined {
  if (request.headers.origin !== undefined) return "web pages cannot call the gateway";
  const needsNoCredentials = gateway.config.allowInsecureInstitutionHeader && !certificateOf(request.socket);
  return needsNoCredentials ? checkHostAndOrigin(request) : undefined;
}

/** Returns the response, or undefined if it has streamed one itself. */
type Handler = (exchange: Exchange) => Promise<HttpResponse | undefined>;
type Serve = (reply: FastifyReply, handle: Handler) => void;

/** Makes a route admit its caller, as `permissions` says, before its parameters are validated. */
function guardRoute({ gateway }: ApiContext, route: RouteOptions): void {
  const operation = `${route.method === "HEAD" ? "GET" : route.method} ${route.url}`;
  const isPublic = permissions[operation] === "anyone";
  if (!isPublic) refuseUnknownParameters(route);
  route.onRequest = (request, reply, done) => {
    const visit = visitOf(reply.raw);
    visit.operation = operation;
    if (isPublic) return done();
    const { socket, headers } = request.raw;
    const { bic, id } = request.params as Partial<Record<string, string>>;
    const caller = admit(gateway, operation, certificateOf(socket), headers, bic);
    visit.identify(caller);
    if (caller === EXPIRED) reply.raw.setHeader("connection", "close");
    if (caller.kind === "refused") return send(reply, refusalResponse(caller));
    if (route.method === "POST") noteDecision(reply.raw, pendingIdIn(id) ?? id);
    request.setDecorator("caller", caller);
    done();
  };
}

/** A withdrawal has a route of its own, because a parameter or header that got lost on the way would pay. */
function addUploadRoutes(scope: FastifyInstance, { gateway, quotas, log }: ApiContext): void {
  const app = scope.withTypeProvider<ZodTypeProvider>();
  const handleUpload = createUploadHandler(log);
  function upload(reply: FastifyReply, isDryRun: boolean, isWithdrawal: boolean, waitMs: number): void {
    const { request, raw: response } = reply.hijack();
    const { raw } = request;
    handleUpload(
      new Exchange(gateway, quotas, request.getDecorator<Caller>("caller"), visitOf(response)),
      raw,
      response,
      {
        isDryRun,
        isWithdrawal,
        waitMs,
        atomic: !isWithdrawal && raw.headers["x-atomicity"] === "message",
        xml: wantsXml(raw),
        traceContext: gateway.tracing && parseTraceparent(raw.headers["traceparent"]),
      },
    );
  }
  app.post("/iso20022", { schema: schemas.submitFile }, ({ query }, reply) =>
    upload(reply, query["dry-run"] ?? false, false, 1000 * (query.wait ?? 0)),
  );
  app.post("/iso20022/withdrawals", { schema: schemas.withdrawFile }, (_, reply) => upload(reply, false, true, 0));
}

function addInstitutionRoutes(
  scope: FastifyInstance,
  { gateway }: ApiContext,
  serve: Serve,
  stopping: () => AbortSignal,
): void {
  const app = scope.withTypeProvider<ZodTypeProvider>();
  app.get("/messages/:messageId", { schema: schemas.getFile }, ({ params, raw }, reply) =>
    serve(reply, (exchange) => answerFileQuery(exchange, wantsXml(raw), params.messageId)),
  );
  app.get("/payments/:uetr", { schema: schemas.getPayment }, ({ params, query, raw }, reply) =>
    serve(reply, async (exchange) =>
      withFollowUps(exchange, await answerPaymentQuery(exchange, wantsXml(raw), params.uetr, query.type)),
    ),
  );
  app.get("/messages/:messageId/document", { schema: schemas.getFileDocument }, ({ params }, reply) =>
    serve(reply, (exchange) => answerFileQuery(exchange, true, params.messageId)),
  );
  app.get("/payments/:uetr/document", { schema: schemas.getPaymentDocument }, ({ params, query }, reply) =>
    serve(reply, (exchange) => answerPaymentQuery(exchange, true, params.uetr, query.type)),
  );
  app.get("/payments", { schema: findPayments }, ({ query }, reply) =>
    serve(reply, (exchange) => getSearchResponse(exchange, query)),
  );
  app.get("/payments/:uetr/netting-proof", { schema: schemas.getNettedProof }, ({ params, query }, reply) =>
    serve(reply, (exchange) => getNettedProof(exchange, params.uetr, query["from-epoch"])),
  );
  app.get("/accounts", { schema: schemas.listAccounts }, (_, reply) =>
    serve(reply, ({ caller }) => getAccountsResponse(gateway, caller.index)),
  );
  app.post("/accounts/:currency/liquidity", { schema: liquidity.orderLiquidity }, ({ params, query, raw }, reply) =>
    serve(reply, (exchange) => orderLiquidity(exchange, { ...params, ...query }, raw)),
  );
  app.get("/pending", { schema: schemas.listPending }, ({ query }, reply) =>
    serve(reply, (exchange) => getPendingResponse(exchange, query)),
  );
  app.get("/recalls", { schema: listRecalls }, ({ query }, reply) =>
    serve(reply, (exchange) => getRecallsResponse(exchange, query)),
  );
  for (const document of ["statement", "report", "notifications"] as const)
    app.get(`/accounts/:currency/${document}`, { schema: schemas.statements[document] }, ({ params, query }, reply) =>
      serve(reply, (exchange) => serveStatement(exchange, { ...params, ...query, document }, reply.raw)),
    );
  app.get("/institutions", { schema: schemas.listInstitutions }, (_, reply) =>
    serve(reply, () => getInstitutionsResponse(gateway.chains)),
  );
  for (const name of FEED_NAMES)
    app.get(`/institutions/:bic/${name}`, { schema: schemas.feeds[name] }, ({ query }, reply) =>
      serve(reply, (exchange) =>
        // A share of its own, so that a bank's feeds do not delay its new files.
        runAsInstitution(`${exchange.caller.institution.bic} feeds`, () =>
          serveFeed(exchange, { ...query, name }, reply.raw, stopping()),
        ),
      ),
    );
}

function addPolicyRoutes(scope: FastifyInstance, serve: Serve): void {
  scope.get("/caller", { schema: policy.getCaller }, (_, reply) => serve(reply, getCaller));
  scope.get("/institutions/:bic/policy", { schema: policy.getPolicy }, (_, reply) => serve(reply, getPolicy));
  scope.post("/institutions/:bic/policy", { schema: policy.relayOrder }, ({ raw }, reply) =>
    serve(reply, (exchange) => relayOrder(exchange, raw)),
  );
}

function addWebhookRoutes(scope: FastifyInstance, serve: Serve): void {
  const app = scope.withTypeProvider<ZodTypeProvider>();
  app.get("/institutions/:bic/webhook", { schema: webhook.getWebhook }, (_, reply) => serve(reply, getWebhookStatus));
  app.post("/institutions/:bic/webhook/replay", { schema: webhook.replayWebhook }, ({ query }, reply) =>
    serve(reply, (exchange) => replayWebhook(exchange, query)),
  );
  app.get("/institutions/:bic/entries/:messageId", { schema: webhook.getEntry }, ({ params, query }, reply) =>
    serve(reply, (exchange) => getEntry(exchange, params.messageId, query)),
  );
}

function addFunderRoutes(scope: FastifyInstance, serve: Serve): void {
  const app = scope.withTypeProvider<ZodTypeProvider>();
  app.get("/funding-requests", { schema: funding.listFundingRequests }, ({ query }, reply) =>
    serve(reply, (exchange) => listFundingRequests(exchange, query.limit)),
  );
  for (const verb of ["confirm", "refuse"] as const)
    app.post(`/funding-requests/:id/${verb}`, { schema: funding.decideFunding[verb] }, ({ params }, reply) =>
      serve(reply, (exchange) => decideFunding(exchange, params.id, verb === "confirm" ? "approve" : "reject")),
    );
}

/** Officers and approvers review their bank's own payments, so their handlers get the bank's home as their gateway. */
function addDeskRoutes(scope: FastifyInstance, context: ApiContext): void {
  const serve: Serve = (reply, handle) => {
    const home = context.gateway.chains.homeOf(reply.request.getDecorator<Caller>("caller").index);
    if (isUnavailable(home)) send(reply, retryLater(503, 1000, home.reason));
    else void runHandler({ ...context, gateway: home }, reply, handle);
  };
  const app = scope.withTypeProvider<ZodTypeProvider>();
  app.get("/desk/holds", { schema: desk.listHolds }, ({ query }, reply) =>
    serve(reply, (exchange) => listReviews(exchange, "release", query)),
  );
  app.get("/desk/holds/:id/decision", { schema: desk.getDecision }, ({ params }, reply) =>
    serve(reply, (exchange) => getDecision(exchange, "release", params.id)),
  );
  for (const action of ["release", "reject"] as const)
    app.post(`/desk/holds/:id/${action}`, { schema: desk.decide[action] }, (request, reply) =>
      serve(reply, (exchange) => actOnPayment(exchange, "release", request.params.id, action)),
    );
  app.get("/desk/verdicts", { schema: desk.listVerdicts }, ({ query }, reply) =>
    serve(reply, (exchange) => listVerdicts(exchange, query)),
  );
  app.get("/desk/participants", { schema: desk.getParticipants }, (_, reply) => serve(reply, getParticipants));
  app.get("/approvals", { schema: desk.listApprovals }, ({ query }, reply) =>
    serve(reply, (exchange) => listReviews(exchange, "approval", query)),
  );
  app.get("/approvals/:id/decision", { schema: desk.getApproval }, ({ params }, reply) =>
    serve(reply, (exchange) => getDecision(exchange, "approval", params.id)),
  );
  for (const action of ["approve", "reject"] as const) {
    app.post(`/approvals/:id/${action}`, { schema: desk.decideEntry[action] }, ({ params }, reply) =>
      serve(reply, (exchange) => actOnPayment(exchange, "approval", params.id, action)),
    );
    app.post(`/approvals/files/:messageId/${action}`, { schema: desk.decideFile[action] }, ({ params, query }, reply) =>
      serve(reply, (exchange) => actOnFile(exchange, params.messageId, action, query)),
    );
  }
}

/** Runs a handler on the caller's share of CPU time, and holds its reserved capacity until the response is read. */
async function runHandler({ gateway, quotas, log }: ApiContext, reply: FastifyReply, handle: Handler) {
  const { request, raw: response } = reply.hijack();
  const exchange = new Exchange(gateway, quotas, request.getDecorator<Caller>("caller"), visitOf(response));
  exchange.guard(response);
  try {
    const { bic } = exchange.caller.institution;
    const answer = exchange.takeRequest() ? await runAsInstitution(bic, () => handle(exchange)) : TOO_MANY_REQUESTS;
    if (answer) sendResponse(response, answer);
  } catch (error) {
    reportFailure(log, reply, error);
  }
  onResponseClosed(response, () => exchange.release());
}

/** Otherwise a misspelt `from` would replay a feed, and a misspelt `dry-run` would pay. */
function refuseUnknownParameters(route: RouteOptions): void {
  const { shape } = (route.schema?.querystring ?? z.object()) as z.ZodObject;
  const list = (names: readonly string[]) => names.map((name) => `\`${name}\``).join(", ");
  const known = list(Object.keys(shape)) || "none";
  const querystring = z.strictObject(shape, {
    error: (issue) =>
      issue.code === "unrecognized_keys" ? `${list(issue.keys)}: unknown; this operation takes ${known}` : undefined,
  });
  route.schema = { ...route.schema, querystring };
}

function describeInvalidParameter({ instancePath, message = "invalid" }: FastifySchemaValidationError): string {
  const name = instancePath.slice(1);
  return name === "" ? message : `\`${name}\`: ${message}`;
}

function send(reply: FastifyReply, response: HttpResponse): void {
  sendResponse(reply.hijack().raw, response);
}

function reportFailure(log: Logger, reply: FastifyReply, error: unknown): void {
  const { destroyed, complete } = reply.request.raw;
  if (destroyed && !complete) return;
  const answer = answerFailure(log, error);
  if (reply.raw.headersSent) reply.raw.destroy();
  else send(reply, answer);
}
