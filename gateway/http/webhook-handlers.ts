/** What a bank with a webhook asks of the gateway: its state, a replay, and an entry that came without its XML. */
import type { Exchange } from "../api/exchange.ts";
import { readCallerFeed, TOO_MANY_STREAMS } from "../api/feeds.ts";
import type { PublicFeed } from "../delivery/block-places.ts";
import { formatCursor, heightAfter, oldestOf, parseCursor } from "../delivery/feed-cursor.ts";
import { serializeEntry } from "../delivery/feed-json.ts";
import type { FeedEvent } from "../delivery/lanes.ts";
import { encodeChunks, runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { type HttpResponse, jsonResponse, problem, refusalResponse, retryLater } from "../runtime/http-responses.ts";
import { obstacleResponse } from "./feed-handler.ts";

interface FeedPlace<Feed = PublicFeed> {
  readonly feed: Feed;
  readonly from: string;
}

export async function getWebhookStatus({ gateway, caller }: Exchange): Promise<HttpResponse> {
  const status = gateway.webhooks.statusOf(caller.institution.bic);
  return status ? jsonResponse(status) : problem(404, "the institution has no webhook");
}

/** Takes only a cursor from which the feed can be read. */
export function replayWebhook(exchange: Exchange, { feed, from }: FeedPlace<Exclude<PublicFeed, "requests">>) {
  const { gateway, caller } = exchange;
  return answerFromFeed(exchange, { feed, from }, async () => {
    const chain = gateway.scopeOf(caller.index).directory;
    const cursor = formatCursor(chain, parseCursor(chain, from)!);
    switch (
      await gateway.webhooks.replay(caller.institution.bic, feed === "reports" ? "chain-reports" : feed, cursor)
    ) {
      case "stored":
        return jsonResponse({ feed, cursor }, 202);
      case "not-pushed":
        return problem(404, "no webhook gets this feed");
      case "unconfirmed":
        return retryLater(503, 1000, "the cursor is not stored yet, and the replay may still begin");
    }
  });
}

/** Finds an entry of the first block after the cursor. */
export function getEntry(exchange: Exchange, messageId: string, place: FeedPlace): Promise<HttpResponse> {
  const chain = exchange.gateway.scopeOf(exchange.caller.index).directory;
  return answerFromFeed(exchange, place, async (event) => {
    if (event.kind === "progress") {
      const hasPassed = heightAfter(oldestOf(event)) > heightAfter(parseCursor(chain, place.from)!.cursor);
      const isAtEnd = event.isCurrent && event.behind === undefined;
      return hasPassed || isAtEnd ? problem(404, "the feed has no such entry after this cursor") : undefined;
    }
    const entry = event.entries.find((each) => each.messageId === messageId);
    const body = entry && (await runCooperatively(encodeChunks(serializeEntry(chain, entry))));
    return body && { status: 200, type: "application/json", body };
  });
}

/** Reads the caller's feed until `answer` has a response, or the feed cannot be read. */
async function answerFromFeed(
  exchange: Exchange,
  { feed: name, from }: FeedPlace,
  answer: (event: Exclude<FeedEvent, { kind: "gone" }>) => Promise<HttpResponse | undefined>,
): Promise<HttpResponse> {
  if (!exchange.takeStream()) return refusalResponse(TOO_MANY_STREAMS);
  const { directory, timeoutMs } = exchange.gateway.scopeOf(exchange.caller.index);
  const signal = AbortSignal.timeout(timeoutMs);
  for await (const event of readCallerFeed(exchange, { name, from, signal, stopWaiting: signal })) {
    if (event.kind === "refused" || event.kind === "gone") return obstacleResponse(directory, event);
    const response = await answer(event);
    if (response) return response;
  }
  return retryLater(503, 1000, "validators or the archive have not served the feed");
}
