/**
 * The routes of a desk's page. The browser never has the user's key: this process presents the certificate, and passes
 * on only the reads below and well-formed orders, all for the one bank that it was started for.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { json } from "node:stream/consumers";
import { z } from "zod";
import { askGateway, GatewayError } from "../client/ask-gateway.ts";
import { type PageServer, sendJson, servePage } from "../console/page-server.ts";
import { type Order, type Outcome, parseOrder } from "./actions/orders.ts";
import { type Desk, perform } from "./actions/perform.ts";
import { readSession } from "./actions/session.ts";
import { fetchReconciled } from "./statement/fetch.ts";

const readable = /^\/gateway(\/(?:accounts|pending|recalls|approvals|institutions|payments(?:\/[0-9a-f-]{32,36})?))$/;
const maxOrderBytes = 16_384;
/** The page offers to send an order again after this long without an outcome, ms. */
const orderTimeoutMs = 30_000;

const statementQuery = z.object({
  currency: z.string().regex(/^[A-Z]{3}$/),
  account: z.string().optional(),
  date: z.iso.date().optional(),
  offset: z.coerce.number().int().nonnegative(),
  limit: z.coerce.number().int().min(1).max(200),
});

/** `report` gets each order before it is sent, and again with its outcome. Rejects if it cannot listen. */
export function startDesk(
  desk: Desk,
  port: number,
  report: (order: Order, outcome?: Outcome) => void,
): Promise<PageServer> {
  async function takeOrder(request: IncomingMessage, isResend: boolean, response: ServerResponse) {
    // No form of another site can send this type, and no script of one without asking first.
    if (request.headers["content-type"] !== "application/json")
      return sendJson(response, 415, { reason: "An order is JSON." });
    if (!(Number(request.headers["content-length"]) <= maxOrderBytes))
      return sendJson(response, 413, { reason: `An order states its length, at most ${maxOrderBytes} bytes.` });
    const order = parseOrder(await json(request).catch(() => undefined), (field) => field);
    if (typeof order === "string") return sendJson(response, 400, { reason: order });
    report(order);
    const outcome = await perform(desk, order, { isResend, timeoutMs: orderTimeoutMs });
    report(order, outcome);
    return sendJson(response, 200, outcome);
  }

  async function route(request: IncomingMessage, { pathname, searchParams }: URL, response: ServerResponse) {
    searchParams.delete("token");
    if (request.method === "POST") return takeOrder(request, searchParams.has("resend"), response);
    if (pathname === "/session") return sendJson(response, 200, await readSession(desk));
    if (pathname === "/statement") {
      const { data } = statementQuery.safeParse(Object.fromEntries(searchParams));
      if (!data) return sendJson(response, 400, { reason: "The account or the date is not valid." });
      return sendJson(response, 200, await fetchReconciled(desk, data));
    }
    const [, path] = readable.exec(pathname) ?? [];
    if (path === undefined) return sendJson(response, 404, { reason: "Not found." });
    return sendJson(response, 200, await askGateway(desk, "GET", `${path}?${searchParams}`, z.looseObject({})));
  }

  const serve: typeof route = (request, url, response) =>
    route(request, url, response).catch((error: unknown) => {
      if (!(error instanceof GatewayError)) throw error;
      sendJson(response, error.isRefusal ? 422 : 502, { reason: error.message });
    });
  const takesPost = (path: string) => path === "/orders";
  return servePage({ name: "desk", takesPost, serve, failure: "The desk has failed. Try again." }, port);
}
