/** A bank's HTTPS connection, which checks every response against the OpenAPI document that the gateway serves. */
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { Agent, type AgentOptions, request } from "node:https";
import { text } from "node:stream/consumers";
import { type Contract, parseContract } from "../../gateway/testing/openapi-client.ts";

export interface BankRequest {
  /** Default: POST with a body, otherwise GET. */
  readonly method?: string;
  /** XML, and answered in XML, unless the headers say otherwise. */
  readonly body?: string | Uint8Array;
  readonly headers?: Readonly<Record<string, string>>;
}

export interface BankResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

export interface FeedEntry {
  readonly cursor: string;
  readonly kind: string;
  /** With shards: the chain of `height`. */
  readonly shard?: string;
  readonly height: number;
  readonly messageId: string;
  readonly uetrs: readonly string[];
  readonly ids?: readonly string[];
  readonly xml: string;
  readonly deadline?: string;
  readonly cycle?: string;
}

/** No complete response arrived. The request may have taken effect nevertheless. */
export class NoResponse extends Error {}

export type Connection = ReturnType<typeof connect>;

/** Idle connections close before the gateway closes them, which could race with the next request. */
const idleMs = 10_000;
/** Longer than any wait that a request can ask for. */
const silenceMs = 90_000;

/** `open` replaces the connection to a URL's host. */
export function connect(bic: string, tls: AgentOptions, open?: Agent["createConnection"]) {
  const agent = new Agent({ keepAlive: true, timeout: idleMs, ...tls });
  if (open) agent.createConnection = open;
  let contract: Contract | undefined;
  let isClosed = false;

  async function exchange(url: URL, { method, headers, body }: BankRequest): Promise<BankResponse> {
    if (isClosed) throw new Error(`the bank ${bic} is closed`);
    const outgoing = request(url, { agent, method, headers, timeout: silenceMs });
    outgoing.on("timeout", () => outgoing.destroy(new Error(`silent for ${silenceMs} ms`)));
    try {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        outgoing.on("response", resolve).on("error", reject).end(body);
      });
      return { status: response.statusCode ?? 0, headers: response.headers, body: await text(response) };
    } catch (cause) {
      throw new NoResponse(`${url}: ${(cause as NodeJS.ErrnoException).code ?? cause}`, { cause });
    }
  }

  return {
    async request(url: URL, options: BankRequest = {}): Promise<BankResponse> {
      if (!contract) {
        const { status, body } = await exchange(new URL("/openapi.json", url), {});
        if (status !== 200) throw new NoResponse(`${url.origin} serves no OpenAPI document: ${status} ${body}`);
        contract ??= parseContract(body);
      }
      const hasBody = options.body !== undefined;
      const { method = hasBody ? "POST" : "GET" } = options;
      const headers = {
        "x-institution": bic,
        ...(hasBody && { "content-type": "application/xml", accept: "application/xml" }),
        ...options.headers,
      };
      const response = await exchange(url, { ...options, method, headers });
      const type = response.headers["content-type"] ?? "";
      const check = contract(method, url.pathname, response.status, type);
      if (type.includes("ndjson")) response.body.split("\n").filter(Boolean).forEach(check);
      else if (type.includes("json")) check(response.body);
      return response;
    },
    isClosed: () => isClosed,
    close(): void {
      isClosed = true;
      agent.destroy();
    },
  };
}
