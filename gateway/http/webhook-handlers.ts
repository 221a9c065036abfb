/** What a bank with a webhook asks of the gateway: its state, a replay, and an entry that came without its XML. */
import { untilFirst } from "../../lib/async/until-first.ts";
import type { Exchange } from "../api/exchange.ts";
import { NO_CURSOR, readChainFeed, TOO_MANY_STREAMS } from "../api/feeds.ts";
import type { GatewayContext } from "../api/handler-context.ts";
import { isUnavailable } from "../chain/chains.ts";
import { inChain } from "../chain/participant-directory.ts";
import type { FeedName } from "../delivery/block-places.ts";
import { formatCursor, heightAfter, oldestOf, parseCursor } from "../delivery/feed-cursor.ts";
import { serializeEntry } from "../delivery/feed-json.ts";
import type { FeedEvent } from "../delivery/lanes.ts";
import {
  expandOldest,
  joinPlaces,
  type Places,
  placeIn,
  splitPlaces,
  type WriteCursor,
  withPlace,
} from "../delivery/linked-cursor.ts";
import { encodeChunks, runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { type HttpResponse, jsonResponse, problem, refusalResponse, retryLater } from "../runtime/http-responses.ts";
import { obstacleResponse } from "./feed-handler.ts";

interface FeedPlace<Feed = FeedName> {
  readonly feed: Feed;
  readonly from: string;
}

export async function getWebhookStatus({ gateway, caller }: Exchange): Promise<HttpResponse> {
  const status = gateway.webhooks.statusOf(caller.institution.bic);
  return status ? jsonResponse(status) : problem(404, "the institution has no webhook");
}

/** Takes only a cursor from which the feed can be read, on every chain. */
export async function replayWebhook(exchange: Exchange, { feed, from }: FeedPlace<Exclude<FeedName, "requests">>) {
  const { gateway, caller } = exchange;
  if (!exchange.takeStream()) return refusalResponse(TOO_MANY_STREAMS);
  const named = splitPlaces(from);
  if (named === undefined) return refusalResponse(NO_CURSOR);
  const given = expandOldest(named, gateway.chains.names());
  const chains = gateway.chains.all();
  if (isUnavailable(chains)) return retryLater(503, 1000, chains.reason);
  const places: Places = new Map();
  async function check(chain: GatewayContext): Promise<HttpResponse | "readable"> {
    const { directory } = chain.scopeOf(caller.index);
    places.set(chain.name, formatCursor(directory, parseCursor(directory, placeIn(given, directory))!));
    return answerFromFeed({ gateway: chain, caller }, feed, given, async () => "readable" as const);
  }
  const obstacle = (await Promise.all(chains.map(check))).find((result) => result !== "readable");
  if (obstacle) return obstacle;
  switch (await gateway.webhooks.replay(caller.institution.bic, feed, places)) {
    case "stored":
      return jsonResponse({ feed, cursor: joinPlaces(places) }, 202);
    case "not-pushed":
      return problem(404, "no webhook gets this feed");
    case "unconfirmed":
      return retryLater(503, 1000, "the cursor is not stored yet, and the replay may still begin");
  }
}

const NO_ENTRY = problem(404, "the feed has no such entry after this cursor");

/** Finds an entry of the first block after the cursor, in any chain that the cursor has a place in. */
export async function getEntry(
  exchange: Exchange,
  messageId: string,
  { feed, from }: FeedPlace,
): Promise<HttpResponse> {
  const { gateway, caller } = exchange;
  if (!exchange.takeStream()) return refusalResponse(TOO_MANY_STREAMS);
  const places = splitPlaces(from);
  if (places === undefined) return refusalResponse(NO_CURSOR);
  async function findIn([name, place]: readonly [string, string]): Promise<HttpResponse> {
    const chain = gateway.chains.named(name);
    if (isUnavailable(chain)) return retryLater(503, 1000, chain.reason);
    const { directory } = chain.scopeOf(caller.index);
    const write: WriteCursor = (resume) => withPlace(places!, name, formatCursor(directory, resume));
    return answerFromFeed({ gateway: chain, caller }, feed, places!, async (event) => {
      if (event.kind === "progress") {
        const hasPassed = heightAfter(oldestOf(event)) > heightAfter(parseCursor(directory, place)!.cursor);
        return hasPassed || (event.isCurrent && event.behind === undefined) ? NO_ENTRY : undefined;
      }
      const entry = event.entries.find((each) => each.messageId === messageId);
      const body = entry && (await runCooperatively(encodeChunks(serializeEntry(write, entry))));
      return body && { status: 200, type: "application/json", body };
    });
  }
  const retired = gateway.chains.directory()?.retiredShards;
  const searched = [...places].filter(([name, place]) => (place !== "0" || places.size === 1) && !retired?.has(name));
  const answers = await untilFirst(searched.map(findIn), ({ status }) => status === 200);
  return answers.find((answer) => answer !== NO_ENTRY) ?? NO_ENTRY;
}

/** Reads the caller's feed in one chain until `answer` has a result, or the feed cannot be read. */
async function answerFromFeed<Result>(
  reader: Pick<Exchange, "gateway" | "caller">,
  name: FeedName,
  places: Places,
  answer: (event: Exclude<FeedEvent, { kind: "gone" }>) => Promise<Result | undefined>,
): Promise<Result | HttpResponse> {
  const { gateway, caller } = reader;
  const { directory, timeoutMs } = gateway.scopeOf(caller.index);
  const signal = AbortSignal.timeout(timeoutMs);
  const from = placeIn(places, directory);
  for await (const event of readChainFeed(reader, { name, from, signal, stopWaiting: signal })) {
    if (event.kind === "refused") return obstacleResponse(event);
    if (event.kind === "gone") {
      const write: WriteCursor = (resume) => withPlace(places, gateway.name, event.write(resume));
      return obstacleResponse({ ...event, detail: inChain(directory, event.detail), write });
    }
    const result = await answer(event);
    if (result) return result;
  }
  return retryLater(503, 1000, "validators or the archive have not served the feed");
}
