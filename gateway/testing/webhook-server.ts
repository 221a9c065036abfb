/** A bank's webhook. */
import assert from "node:assert/strict";
import { createServer, type IncomingHttpHeaders, type ServerResponse } from "node:http";
import { text } from "node:stream/consumers";
import { listenLocally } from "../../lib/testing/free-port.ts";
import type { FeedEntry } from "../../testkit/bank/connection.ts";
import { fetchChecked } from "./openapi-client.ts";

/** A request, with the fields of its body. */
export interface WebhookCall {
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
  readonly type: string;
  readonly data: FeedEntry & { readonly from: string };
  readonly entryPath?: string;
}

/** A status code, or the body of a 200. */
export type WebhookAnswer = (
  call: WebhookCall,
  response: Pick<ServerResponse, "setHeader">,
) => number | string | Promise<number | string>;

export async function startWebhookServer(answer: WebhookAnswer) {
  const server = createServer(async (request, response) => {
    // Tests kill gateways in the middle of a request.
    const body = await text(request).catch(() => undefined);
    if (body === undefined) return;
    const result = await answer({ ...JSON.parse(body), headers: request.headers, body }, response);
    if (typeof result === "string") response.end(result);
    else response.writeHead(result).end();
  });
  const port = await listenLocally(server);
  return {
    url: `http://127.0.0.1:${port}/`,
    close() {
      server.close();
      server.closeAllConnections();
    },
  };
}

/** Gives a bank's webhook its first cursors, without which it pushes nothing. */
export async function startPushing(base: string, bic = "QSWDSESSXXX"): Promise<void> {
  async function replay(feed: string): Promise<void> {
    const url = `${base}/institutions/${bic}/webhook/replay?feed=${feed}&from=0`;
    const response = await fetchChecked(url, { method: "POST", headers: { "x-institution": bic } });
    assert.equal(response.status, 202, await response.text());
  }
  await Promise.all(["feed", "reports"].map(replay));
}
