/** A feed entry as a webhook's request, in a form that its receiver takes. */

import { sourceOf } from "../../../lib/security-log/lines.ts";
import type { SecurityLog } from "../../../lib/security-log/security-log.ts";
import type { Directory } from "../../chain/participant-directory.ts";
import { encodeChunks, runCooperatively } from "../../runtime/fair-cpu-scheduler.ts";
import type { FeedName } from "../block-places.ts";
import { chainPrefix, cursorBefore, cursorOf, formatCursor } from "../feed-cursor.ts";
import type { FeedEntry } from "../feed-entry-builder.ts";
import { serializeEntry } from "../feed-json.ts";
import { type Places, withPlace } from "../linked-cursor.ts";
import { type PostResult, postWebhook, type Webhook, type WebhookMessage } from "./post.ts";

/** An entry whose XML can be read again. */
export type WrittenEntry = FeedEntry & { readonly xml: readonly string[] };

export const writeOut = (entry: FeedEntry): WrittenEntry => ({ ...entry, xml: [...entry.xml] });

/** Returns about the bytes that it takes in memory. */
export const sizeOf = ({ xml }: WrittenEntry): number => xml.reduce((sum, { length }) => sum + length, 512);

export interface Receiver extends Webhook {
  readonly bic: string;
  readonly maxEntryBytes: number;
  /** Returns why the chain does not permit a request to `url` now; undefined if it does. */
  readonly refusal: () => string | undefined;
}

export interface Attempt {
  readonly chain: Directory;
  /** Where the receiver stands in the other chains. Default: at their beginning. */
  readonly places?: Places;
  readonly feed: FeedName;
  readonly entry: WrittenEntry;
  /** Shared by all attempts at the entry, which update it. */
  readonly refusals: Refusals;
  readonly security: SecurityLog;
  readonly signal: AbortSignal;
  /** Is told why the receiver has refused the XML, before the entry goes without it. */
  readonly onRefusal: (reason: string) => void;
}

/** Firewalls refuse content with these, but a wrong secret gets them too. So the XML is left out from this refusal on. */
const FIREWALL = { statuses: [403, 406], refusal: 3 };
/** How often in a row an entry has got one of these statuses. */
export type Refusals = { count: number };
const NOT_FETCHED: PostResult = {
  kind: "failed",
  reason: "the XML was too large or refused: get it from entryPath, then respond with x-entry-fetched: true",
};
const MAX_DECISION_BYTES = 64 * 1024;

/** Posts the entry. If it is too large, or its content is refused, it goes with `entryPath` in place of its XML. */
export async function postEntry(receiver: Receiver, attempt: Attempt): Promise<PostResult> {
  const { chain, feed, entry, refusals, signal } = attempt;
  const reason = receiver.refusal();
  if (reason !== undefined) return { kind: "failed", reason };
  async function post(message: WebhookMessage): Promise<PostResult> {
    const result = await postWebhook(receiver, message, signal, feed === "requests" ? MAX_DECISION_BYTES : 0);
    // The rest of a URL may hold a secret. No principal's name has parentheses.
    const source = sourceOf({ bank: receiver.bic, principal: "(webhook)", address: URL.parse(receiver.url)?.origin });
    const status = result.kind === "answered" ? 200 : result.status;
    attempt.security.record(source, { outcome: "answered", operation: `webhook ${feed}`, status });
    return result;
  }
  const whole = await messageOf(attempt);
  if (whole.body.reduce((sum, { length }) => sum + length, 0) <= receiver.maxEntryBytes) {
    const result = await post(whole);
    if (result.kind === "answered") return result;
    refusals.count = mayBeFirewall(result) ? refusals.count + 1 : 0;
    if (result.status !== 413 && refusals.count < FIREWALL.refusal) return result;
    attempt.onRefusal(result.reason);
  }
  const from = withPlace(new Map(), chain.name, formatCursor(chain, { cursor: cursorBefore(entry) }));
  const entryPath = `/institutions/${receiver.bic}/entries/${entry.messageId}?feed=${feed}&from=${from}`;
  const result = await post(await messageOf({ ...attempt, entry: { ...entry, xml: [] } }, entryPath));
  // A receiver that ignores `entryPath` would acknowledge payments that it has never seen.
  return result.kind === "answered" && result.headers["x-entry-fetched"] !== "true" ? NOT_FETCHED : result;
}

const mayBeFirewall = (result: PostResult): boolean =>
  result.kind === "failed" && FIREWALL.statuses.includes(result.status ?? 0);

async function messageOf(
  { chain, places = new Map(), feed, entry }: Attempt,
  entryPath?: string,
): Promise<WebhookMessage> {
  const { kind, name, messageId, deadline, height, settled } = entry;
  function* serialize(): Generator<string> {
    yield `${JSON.stringify({ type: `${feed}.entry`, timestamp: settled, entryPath }).slice(0, -1)},"data":`;
    yield* serializeEntry((resume) => withPlace(places, chain.name, formatCursor(chain, resume)), entry);
    yield "}";
  }
  // An entry that survived a restore keeps its id. A payment that is made again gets a new one.
  const origin = chain.restored && height <= chain.restored.height ? chain.restored : chain;
  const id = feed === "requests" ? messageId : `${chainPrefix(origin)}-${messageId || `${feed}-${cursorOf(entry)}`}`;
  const headers = {
    "x-entry-kind": kind,
    "x-message-name": name,
    "x-message-id": messageId,
    ...(deadline && { "x-deadline": deadline }),
    ...(entry.trace && { traceparent: entry.trace.traceparent }),
  };
  return { id, headers, body: await runCooperatively(encodeChunks(serialize())) };
}
