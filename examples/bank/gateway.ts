/** The connection to a gateway. `api.d.ts` is generated from its OpenAPI document, and types every call. */
import { setTimeout as sleep } from "node:timers/promises";
import createClient from "openapi-fetch";
import { SaxesParser } from "saxes";
import { Agent, fetch } from "undici";
import type { components, paths } from "./api.d.ts";

export interface Connection {
  readonly url: string;
  readonly bic: string;
  /** The bank's certificate and key, and the authority of the gateway's certificate, in PEM. */
  readonly tls?: Record<"cert" | "key" | "ca", string> | undefined;
  readonly log: (line: string) => void;
  /** Makes all calls reject. Until then they are retried. */
  readonly signal: AbortSignal;
}
export type Gateway = ReturnType<typeof connect>;
export type Schemas = components["schemas"];
type Answer<Data> = { response: Response; data?: Data | undefined; error?: unknown };

export function connect({ url, bic, tls, log, signal }: Connection) {
  const dispatcher = new Agent({ connect: { ...tls } });

  // An error leaves the outcome unknown. Resending the same bytes is always safe, and never pays twice.
  async function fetchWithRetries(request: Request): Promise<Response> {
    const init = { method: request.method, headers: [...request.headers], body: (await request.text()) || null };
    for (let delay = 100; ; delay = Math.min(2 * delay, 5_000)) {
      try {
        const response = await fetch(request.url, { ...init, dispatcher, signal });
        const { status, headers } = response;
        const body = await response.text();
        // A proxy may pass on half a response without an error.
        if (headers.get("content-type")?.includes("json")) JSON.parse(body);
        if (status !== 429 && status < 500) return new Response(body || null, { status, headers: [...headers] });
        log(`retrying: ${body.trim()}`);
      } catch (error) {
        signal.throwIfAborted();
        log(`retrying: ${(error as Error).cause ?? error}`);
      }
      await sleep(delay, undefined, { signal });
    }
  }
  const api = createClient<paths, "application/json" | "application/problem+json">({
    baseUrl: url,
    fetch: fetchWithRetries,
    headers: { "x-institution": bic },
  });

  const asXml = (body: string) => ({ headers: { "content-type": "application/xml" }, body, bodySerializer: String });

  /** Posts a document, and returns its outcome: ACSC, RJCT, or PDNG if it waits for funds or for its date. */
  async function send(body: string): Promise<Schemas["PaymentStatus"]> {
    for (; ; await sleep(100, undefined, { signal })) {
      const payment = outcomeOf(await api.POST("/iso20022", { params: { query: { wait: 30 } }, ...asXml(body) }));
      // A netted payment waits for its cycle, and a held one for its creditor's decision.
      if (payment.status !== "ACSP" && payment.pending?.waitsFor !== "decision") return payment;
    }
  }

  /** Returns the outcome of a document that was sent: RJCT DS02, unless the ledger has executed it before. */
  async function withdraw(body: string): Promise<Schemas["PaymentStatus"]> {
    const payment = outcomeOf(await api.POST("/iso20022/withdrawals", asXml(body)));
    // A payment that came first may still be open. Resending it pays nothing more, and waits for its end.
    return payment.status === "RJCT" ? payment : send(body);
  }

  /** Yields the entries after a cursor, and waits for new ones. Throws at a gap, which needs a reconciliation. */
  async function* follow(feed: "feed" | "requests", from: string): AsyncGenerator<Schemas["FeedEntry"]> {
    for (;;) {
      const params = { path: { bic }, query: { from, wait: 30 } };
      const { entries, next } = resultOf(await api.GET(`/institutions/{bic}/${feed}`, { params }));
      for (const entry of entries) {
        if (entry.kind === "erased") throw new Error(`The content of entry ${entry.cursor} is no longer kept.`);
        yield entry;
      }
      from = next;
    }
  }

  /** Returns the open business day, YYYY-MM-DD. A return with the clock's date would be late after the day's close. */
  async function businessDate(currency: string): Promise<string> {
    const { accounts } = resultOf(await api.GET("/accounts"));
    return accounts.find((account) => account.currency === currency)!.businessDate;
  }

  /** Returns the camt.053 of the last closed business day, or the camt.052 of the open one. */
  async function statement(kind: "statement" | "report", currency: string): Promise<string> {
    const params = { path: { currency } };
    const xml = resultOf(await api.GET(`/accounts/{currency}/${kind}`, { params, parseAs: "text" }));
    // Throws for half a document.
    new SaxesParser().write(xml).close();
    return xml;
  }

  return { bic, log, send, withdraw, follow, businessDate, statement };
}

/** Only 422 is a rejection. Any other error says nothing about the payment. */
function outcomeOf(answer: Answer<Schemas["StatusReport"]>): Schemas["PaymentStatus"] {
  const report = answer.response.status === 422 ? (answer.error as Schemas["StatusReport"]) : resultOf(answer);
  return report.reasons[0] ? { status: "RJCT", reason: report.reasons[0] } : report.payments[0]!;
}

function resultOf<Data>({ response, data, error }: Answer<Data>) {
  if (data === undefined) throw new Error(`The gateway answers ${response.status}: ${JSON.stringify(error)}`);
  return data;
}
