/** Pushes an institution's feed to its webhook: entry by entry, in order, at least once, until each is accepted. */
import { readFile } from "node:fs/promises";
import { unescape as unescaped } from "node:querystring";
import { sleep } from "../../lib/async/sleep.ts";
import { deadline } from "../../lib/async/timeout-after-io.ts";
import { replaceFile } from "../../lib/fs/durable-files.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { extractMessage, type Feed, type FeedItem, isDelayNotice } from "./feed.ts";

export interface WebhookOptions {
  readonly url: string;
  readonly feed: Feed;
  /** Returns a cursor as readers see it. */
  readonly cursorText: (cursor: bigint) => string;
  /** Cursor of the last entry to push; absent: push every new one. */
  readonly last?: bigint;
  /** File that stores the offset reached so far. */
  readonly offsetFile: string;
  readonly signal: AbortSignal;
  /** Delays between attempts, ms, doubling from the first to the last. */
  readonly retry: { readonly first: number; readonly last: number };
  /** Timeout of the first attempts, ms. Later ones have as long as the delay after them. */
  readonly timeout: number;
  /** `lag`: bytes of the feed that the receiver has not accepted. Notices of delays are skipped. */
  readonly onResult: (result: "delivered" | "failed" | "skipped", lag: number) => void;
  /** Called once for an entry that many attempts could not deliver, with the reason why the last one failed. */
  readonly onStuck: (error: unknown) => void;
  /** Called when the feed has deleted so many bytes that the receiver had not accepted. */
  readonly onLost: (bytes: number) => void;
}

/**
 * Runs until aborted, or until the last entry is delivered. A 2xx response acknowledges an entry; receivers deduplicate
 * by `x-feed-cursor`.
 */
export async function runWebhook(options: WebhookOptions): Promise<void> {
  const { feed, signal, last = Number.POSITIVE_INFINITY } = options;
  let offset = await readOffset(options.offsetFile);
  while (!signal.aborted) {
    if (offset > 0 && offset < feed.start) options.onLost(feed.start - offset);
    offset = Math.max(offset, feed.start);
    const items = await feed.read(offset, 1024 * 1024);
    // If the offset is from an earlier feed, everything kept is sent again, so that nothing is left out.
    if (items === undefined) {
      offset = Math.min(offset, feed.start);
      continue;
    }
    for (const item of items) {
      if (item.cursor > last) return;
      const isEntry = !isDelayNotice(item);
      if (isEntry) await deliverEntry(options, item, offset);
      if (signal.aborted) return;
      offset = item.next;
      await replaceFile(options.offsetFile, String(offset));
      options.onResult(isEntry ? "delivered" : "skipped", feed.end - offset);
    }
    if (items.length > 0) continue;
    if (options.last !== undefined) return;
    await feed.waitForAppend(offset, signal);
  }
}

async function deliverEntry(options: WebhookOptions, { cursor, json }: FeedItem, offset: number): Promise<void> {
  const { signal, retry, timeout } = options;
  const [url, credentials] = splitCredentials(options.url);
  const { name, messageId, xml } = await runCooperatively(extractMessage(json));
  // Each piece becomes a blob of its own, from which it is sent bit by bit.
  const body = new Blob(xml.map((piece) => new Blob([piece])));
  const headers = {
    ...credentials,
    "content-type": "application/xml",
    "x-feed-cursor": options.cursorText(cursor),
    "x-message-name": name,
    "x-message-id": encodeURIComponent(messageId),
  };
  for (let delay = retry.first; !signal.aborted; delay = Math.min(delay * 2, retry.last)) {
    let failure: unknown;
    try {
      const response = await fetch(url, {
        method: "POST",
        headers,
        body,
        redirect: "error",
        // A receiver that needs longer for a large entry would never get the next one.
        signal: AbortSignal.any([signal, deadline(Math.max(timeout, delay))]),
      });
      await response.body?.cancel();
      if (response.ok) return;
      failure = new Error(`the answer is ${response.status}`);
    } catch (error) {
      // The receiver is unreachable or too slow, or this gateway is stopping: the loop decides.
      failure = error;
    }
    if (signal.aborted) return;
    options.onResult("failed", options.feed.end - offset);
    if (delay < retry.last && 2 * delay >= retry.last) options.onStuck(failure);
    await sleep(delay, signal);
  }
}

/** Returns an address without the user name and password in it, which `fetch` refuses, and a header that has them. */
function splitCredentials(text: string): readonly [url: string, credentials: Readonly<Record<string, string>>] {
  const url = URL.parse(text);
  if (url === null || url.username + url.password === "") return [text, {}];
  const credentials = Buffer.from(`${unescaped(url.username)}:${unescaped(url.password)}`).toString("base64");
  url.username = "";
  url.password = "";
  return [url.href, { authorization: `Basic ${credentials}` }];
}

async function readOffset(file: string): Promise<number> {
  const offset = Number(await readFile(file, "utf8").catch(() => 0));
  return Number.isSafeInteger(offset) && offset >= 0 ? offset : 0;
}
