/**
 * Finds messages by their ids, at validators and then in the archive, and reads their content. A bank's concurrent
 * lookups share their calls, so that the thousands of resends after an outage cost validators only a few.
 */

import type { Work } from "../../lib/async/slices.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { maxPrivateQueries } from "../../protocol/codec/private-payload.ts";
import { isRemembered } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { FetchedMessage } from "../chain/message-fetcher.ts";
import { fetchSettled, MAX_GROUP_PAYMENTS } from "../chain/message-fetcher.ts";
import type { LookupScope, SettledMessage, Sighting } from "../chain/message-lookup.ts";
import { archiveScope, findMessages, sightingIn } from "../chain/message-lookup.ts";
import { recordCount } from "../chain/message-outcome.ts";
import { MAX_ARCHIVE_LOOKUPS } from "../chain/pending-lookup.ts";
import type { RecentBlocks } from "../chain/recent-blocks.ts";
import type { Batcher } from "../runtime/batcher.ts";
import { createBatcher } from "../runtime/batcher.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { withRetries } from "./idempotency.ts";
import type { ExecutedMessage, MessageContent } from "./message-content.ts";
import { readContent, withContent } from "./message-content.ts";
import type { SentMessages } from "./sent-messages.ts";

/**
 * `none`: no block so far has the id. `pruned`: one has, and no source keeps it. `forgotten`: one may have had it.
 * Undefined: a source that might know does not answer.
 */
export type MessageLookup = SettledMessage | "none" | "pruned" | "forgotten" | undefined;

/** How long sources get to serve a message's private payload, or to deny it, ms. */
const FETCH_MS = 5_000;

type Archived = { readonly sighting: Sighting | undefined; readonly height: number; readonly time: number } | undefined;
type Content = MessageContent | "erased" | undefined;

interface Batchers {
  readonly live: Batcher<Uint8Array, Sighting | undefined>;
  readonly archived: Batcher<Uint8Array, Archived>;
  readonly contents: Batcher<SettledMessage, Content>;
}

interface ReaderOptions {
  readonly scopeOf: (institution: number) => LookupScope;
  readonly recent: RecentBlocks;
  readonly sent: SentMessages;
}

export class MessageReader {
  private readonly options: ReaderOptions;
  private readonly byInstitution = new Map<number, Batchers>();

  constructor(options: ReaderOptions) {
    this.options = options;
  }

  /**
   * `since`: the earliest time at which the id may have been used, ms since the Unix epoch; 0 if there is no bound.
   * `keptFor`: a date, yyyymmdd, with which the ledger would remember the id if it had been used.
   */
  find(scope: LookupScope, idHash: Uint8Array, since: number, keptFor = 0): Promise<MessageLookup> {
    return withRetries(() => this.findOnce(scope, idHash, since, keptFor));
  }

  private async findOnce(
    scope: LookupScope,
    idHash: Uint8Array,
    since: number,
    keptFor: number,
  ): Promise<MessageLookup> {
    const { live, archived } = this.batchersOf(scope);
    const seen = await live.add(idHash);
    if (seen === undefined || seen.kind === "ordered") return undefined;
    if (seen.kind === "settled") return this.whenFollowed(scope, seen);
    const covers = (forgottenUntil: number) => forgottenUntil === 0 || forgottenUntil < since;
    if (seen.kind === "absent" && (covers(seen.forgottenUntil) || isRemembered(keptFor, seen.forgottenUntil)))
      return "none";
    if (archiveScope(scope) === undefined) return seen.kind === "pruned" ? "pruned" : "forgotten";

    const { sighting, height = 0, time = 0 } = (await archived.add(idHash)) ?? {};
    // An archive that lags behind what validators keep may lack the message, or have an older one with its id.
    if (sighting === undefined || (seen.kind === "pruned" ? height < seen.height : time < seen.forgottenUntil))
      return undefined;
    if (seen.kind === "pruned")
      return sighting.kind === "settled" && sighting.height === seen.height ? sighting : "pruned";
    if (sighting.kind === "settled") return { ...sighting, isForgotten: true };
    return sighting.kind === "absent" && covers(sighting.forgottenUntil) ? "none" : "forgotten";
  }

  /** Later lookups count only validators that have this gateway's newest block, so that must not be an earlier one. */
  private async whenFollowed({ timeoutMs }: LookupScope, message: SettledMessage) {
    const { recent } = this.options;
    if (recent.height < message.height) await recent.waitFor(message.height, AbortSignal.timeout(timeoutMs));
    return recent.height < message.height ? undefined : message;
  }

  /** Adds a message's content. `erased`: no source has it any more. Undefined: none serves it now. */
  async open(scope: LookupScope, message: SettledMessage): Promise<ExecutedMessage | "erased" | undefined> {
    const own = this.options.sent.get(toHex(message.outcome.message));
    const content = await (own ? runCooperatively(own.readContent()) : this.batchersOf(scope).contents.add(message));
    return typeof content === "object" ? { ...message, ...withContent(message, content) } : content;
  }

  private batchersOf({ institution, timeoutMs }: LookupScope): Batchers {
    const { scopeOf, recent } = this.options;
    const scope = () => ({ ...scopeOf(institution), timeoutMs });
    const batchers = this.byInstitution.get(institution) ?? {
      live: createBatcher({
        maxItems: maxPrivateQueries,
        send: (ids) => onceEach(ids, (distinct) => findMessages(scope(), distinct, recent.height)),
      }),
      archived: createBatcher({
        maxItems: MAX_ARCHIVE_LOOKUPS,
        send: (ids) => onceEach(ids, (distinct) => findArchived(scope(), distinct)),
      }),
      contents: createBatcher({
        maxItems: maxPrivateQueries,
        maxBytes: MAX_GROUP_PAYMENTS,
        sizeOf: ({ outcome }) => recordCount(outcome),
        send: (messages) => readContents(scope, messages),
      }),
    };
    this.byInstitution.set(institution, batchers);
    return batchers;
  }
}

/** Sources refuse a request that repeats an id. */
async function onceEach<Found>(
  ids: readonly Uint8Array[],
  find: (distinct: Uint8Array[]) => Promise<readonly Found[]>,
) {
  const names = ids.map((id) => toHex(id));
  const distinct = new Map(names.map((name, at) => [name, ids[at]!]));
  const found = await find([...distinct.values()]);
  const byName = new Map(distinct.keys().map((name, at) => [name, found[at]!]));
  return names.map((name) => byName.get(name)!);
}

async function findArchived(scope: LookupScope, ids: readonly Uint8Array[]): Promise<readonly Archived[]> {
  const { institution, timeoutMs } = scope;
  const reply = await archiveScope(scope)
    ?.validators[0]?.client.findMessages({ institution, messageIdHashes: [...ids] }, { timeoutMs })
    .catch(() => undefined);
  const { messages = [], horizon } = reply ?? {};
  return ids.map((_, at) => {
    if (horizon === undefined || messages[at] === undefined) return undefined;
    return {
      sighting: sightingIn(messages[at], horizon, 0),
      height: Number(horizon.height),
      time: Number(horizon.time),
    };
  });
}

async function readContents(
  scope: () => LookupScope,
  messages: readonly SettledMessage[],
): Promise<readonly Content[]> {
  const names = messages.map(({ outcome }) => toHex(outcome.message));
  // Payloads cost validators least in the order in which they were executed.
  const distinct = [...new Map(names.map((name, at) => [name, messages[at]!])).values()].sort(
    (a, b) => a.height - b.height,
  );
  const fetched = (await fetchSettled(scope, distinct, AbortSignal.timeout(FETCH_MS)))!;
  const contents = await runCooperatively(readAll(fetched));
  return names.map((name) => contents.get(name));
}

function* readAll(fetched: ReadonlyMap<string, FetchedMessage>): Work<ReadonlyMap<string, Content>> {
  const contents = new Map<string, Content>();
  for (const [name, message] of fetched) {
    if (message !== "delayed") contents.set(name, message === "erased" ? message : yield* readContent(message));
    yield;
  }
  return contents;
}
