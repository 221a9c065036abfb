/** Reads some blocks of a feed: finds its bookings, fetches their payloads ahead within bounds, and writes the entries. */

import { setMaxListeners } from "node:events";
import { createKeyedMutex } from "../../lib/async/keyed-mutex.ts";
import { sleep } from "../../lib/async/sleep.ts";
import { setTimeoutAfterIo } from "../../lib/async/timeout-after-io.ts";
import { createCache } from "../../lib/cache.ts";
import { maxHoldMs } from "../../protocol/codec/pending-payment.ts";
import { hubName } from "../../protocol/ledger/state/links/peer.ts";
import { type HistoryPage, readHistory } from "../chain/block-history.ts";
import type { Chains } from "../chain/chains.ts";
import type { FetchedMessage } from "../chain/message-fetcher.ts";
import { fetchSettled, groupMessages, MAX_GROUP_PAYMENTS } from "../chain/message-fetcher.ts";
import type { LookupScope } from "../chain/message-lookup.ts";
import { type Directory, recipientOf } from "../chain/participant-directory.ts";
import { readFirstHoldHeight } from "../chain/pending-lookup.ts";
import type { MessageWithPayload } from "../chain/private-payload-fetcher.ts";
import type { RecentBlocks } from "../chain/recent-blocks.ts";
import type { IdProfile } from "../iso20022/payment-ids.ts";
import { readContent } from "../outcomes/message-content.ts";
import type { SentMessages } from "../outcomes/sent-messages.ts";
import { runCooperatively, yieldToEventLoop } from "../runtime/fair-cpu-scheduler.ts";
import type { Metrics } from "../runtime/metrics.ts";
import type { Tracing } from "../tracing/tracing.ts";
import { bookingsOf, type ChainPosition, countRead, type FeedName, type Placed, placeFeed } from "./block-places.ts";
import { type EntryTerms, entryRoomOf } from "./entry-size.ts";
import { cursorOf, heightAfter, placeOf } from "./feed-cursor.ts";
import { type Bank, buildDeliveries, buildFinalReports, buildNotice, type FeedEntry } from "./feed-entry-builder.ts";
import type { PageEvent, PageRequest, ReadPage } from "./lanes.ts";
import { buildNotification } from "./notifications.ts";
import { buildOutcomes, buildRequests, mayBeHeld } from "./pending-entries.ts";

export interface FeedSources {
  readonly chainName: string;
  readonly chains: Pick<Chains<never>, "directory" | "mayHavePaid">;
  readonly scopeOf: (institution: number) => LookupScope;
  readonly recent: RecentBlocks;
  readonly metrics: Metrics;
  readonly tracing?: Tracing | undefined;
  /** By BIC. */
  readonly institutions: ReadonlyMap<string, IdProfile & EntryTerms>;
  readonly sent: SentMessages;
}

const RETRY_MS = 250;
/**
 * How long the other senders wait for a fetch, ms. It takes longer while many messages are being fetched, and its
 * lanes would fetch them all again.
 */
const PATIENCE_MS = { requests: 250, others: 1_000, perMessage: 4, max: 5_000 };
/** A validator that hangs must leave time to ask the next one before a request's deadline, ms. */
const REQUEST_TIMEOUT_MS = 2_000;
const MIB = 2 ** 20;
/** Groups of messages that are fetched at once, and their bytes: a round trip may take longer than a block. */
const READ_AHEAD = { groups: 16, bytes: 8 * MIB };
/** Blocks of a group. A validator reads them in turn, and a busy one waits for its event loop several times for each. */
const MAX_GROUP_BLOCKS = 8;
/** Sizes are not known before fetching. A group that exceeds its reservation is fetched again, message by message. */
const RESERVED_BYTES = { group: 64 * 1024, payment: 2_048, largestMessage: 17 * MIB };
/** `payments`: of a group. `maxReserved`: payments that it reserves bytes for; lanes are many, and may wait for long. */
const LIMITS = {
  main: { payments: MAX_GROUP_PAYMENTS, maxReserved: Number.POSITIVE_INFINITY },
  lane: { payments: 200, maxReserved: 200 },
};

/** Bytes that all readers of a feed may reserve for one purpose, before they wait for each other. */
type Share = { readonly name: string; readonly bytes: number };

/** Single messages have their own, because their readers already hold groups. */
const SHARES = {
  groups: { name: "groups", bytes: 48 * MIB },
  messages: { name: "messages", bytes: 48 * MIB },
  lane: (sender: number) => ({ name: `${sender}`, bytes: MIB }),
  laneMessages: { name: "lanes' messages", bytes: 48 * MIB },
};

/** Payloads of requests are kept for their deliveries and outcomes, which follow within seconds. */
const REQUESTED = { bytes: 16 * MIB, ms: 2 * maxHoldMs };

const LANE_PAGES = { count: 16, ms: 10_000 };

/** Creates what the readers of all feeds share. */
export const createFeedMemory = () => ({
  /** By recipient and message name. */
  payloads: createCache<string, MessageWithPayload>(REQUESTED.bytes, ({ items = [] }) =>
    items.reduce((sum, { content }) => sum + 512 + content.length, 512),
  ),
  /** Reserved bytes, by feed and share. */
  heldBy: new Map<string, number>(),
  laneTurns: { old: createKeyedMutex(), recent: createKeyedMutex() },
  lanePages: createCache<string, HistoryPage & { readonly from: number }>(LANE_PAGES.count),
});

interface Feed extends FeedSources, ReturnType<typeof createFeedMemory> {
  readonly institution: number;
  readonly name: FeedName;
  readonly delayMs: (() => number) | undefined;
}

interface Reader extends Feed, PageRequest {
  readonly limits: (typeof LIMITS)["main"];
}

/** Work that makes consecutive entries. Its result is incomplete if the reader's signal has aborted. */
interface Step {
  readonly first: ChainPosition;
  readonly senders: readonly number[];
  readonly messages: number;
  readonly bytes: number;
  /** Resolves with the work that writes them, or with the steps that replace this one if it needs more than its bytes. */
  readonly fetch: () => Promise<readonly Generator<void, FeedEntry[]>[] | { readonly steps: readonly Step[] }>;
}

export function createPageReader(feed: Feed): ReadPage {
  const { institution, name, recent } = feed;
  return async function* (request) {
    const { after, senders, signal } = request;
    // Each fetch that waits for its retry listens.
    setMaxListeners(0, signal);
    const isLane = typeof senders === "number";
    const reader = { ...feed, ...request, limits: isLane ? LIMITS.lane : LIMITS.main };
    const { height, position } = placeOf(after);
    const first = heightAfter(after);
    const read = isLane ? readBlocksInTurn : readBlocks;
    let page = await read(reader, first, 0);
    for (let failures = 1; page.last < first; failures++) {
      await sleep(RETRY_MS, signal);
      if (signal.aborted) return;
      page = await read(reader, first, failures);
    }
    const { last } = page;
    const isWanted = (sender: number) => (isLane ? sender === senders : !senders.has(sender));
    const isUnread = (one: ChainPosition, span: number) => one.height > height || one.position + span - 1 > position;
    const items: Placed[] = [];
    for (const block of page.blocks)
      for (const one of placeFeed(block, institution, name))
        if (
          isWanted(one.outcome.institution) &&
          isUnread(one, one.span) &&
          (name !== "requests" || mayBeHeld(recent, one))
        )
          items.push(one);
    if (items.length > 0 && !(page.isGap && after > 0n))
      yield* runSteps(reader, planSteps(reader, items), isLane ? SHARES.lane(senders) : SHARES.groups);
    if (!signal.aborted) yield { kind: page.isGap ? "gap" : "end", first, last };
  };
}

/** A cursor may name many lanes. A bank's lanes therefore read one at a time, and share a page of old blocks. */
function readBlocksInTurn(reader: Reader, from: number, failures: number): Promise<HistoryPage> {
  const { institution, name, recent, laneTurns, lanePages, signal } = reader;
  const isOld = from < recent.first;
  return laneTurns[isOld ? "old" : "recent"](institution, async () => {
    await yieldToEventLoop();
    if (signal.aborted) return { blocks: [], last: from - 1 };
    const key = `${institution}/${name}`;
    const kept = lanePages.get(key);
    if (kept && kept.from <= from && from <= kept.last)
      return { blocks: kept.blocks.filter(({ height }) => height >= from), last: kept.last };
    const page = await readBlocks(reader, from, failures);
    if (isOld && !page.isGap) lanePages.set(key, { ...page, from }, { ttl: LANE_PAGES.ms });
    return page;
  });
}

async function readBlocks(reader: Reader, from: number, failures: number): Promise<HistoryPage> {
  const { institution, name, scopeOf, recent, signal } = reader;
  const scope = scopeOf(institution);
  if (name !== "requests" || from >= recent.first) return readHistory(scope, recent, from, signal, failures);
  // Older blocks have no open request, however old the cursor is.
  const firstHold = await readFirstHoldHeight(scope);
  const start = Math.max(from, Math.min(firstHold ?? from, recent.first));
  if (firstHold === undefined || start > from) return { blocks: [], last: start - 1 };
  const { blocks, last } = await readHistory(scope, recent, from, signal, failures);
  return { blocks, last };
}

/** Groups consecutive messages with one role, also of several blocks. */
function planSteps(reader: Reader, items: readonly Placed[]): readonly Step[] {
  const steps: Step[] = [];
  const run: Placed[] = [];
  function endRun(): void {
    const groups = groupMessages(run.splice(0), reader.limits.payments, MAX_GROUP_BLOCKS);
    for (const { group, senders, payments } of groups) {
      const bytes = RESERVED_BYTES.group + Math.min(payments, reader.limits.maxReserved) * RESERVED_BYTES.payment;
      steps.push(planGroup(reader, group, [...senders], bytes));
    }
  }
  for (const item of items) {
    if (item.role !== run[0]?.role) endRun();
    run.push(item);
  }
  endRun();
  return steps;
}

function planGroup(reader: Reader, group: readonly Placed[], senders: readonly number[], bytes: number): Step {
  const planMessage = (one: Placed): Step => ({
    first: one,
    senders: [one.outcome.institution],
    messages: 1,
    bytes: RESERVED_BYTES.largestMessage,
    fetch: async () => (await fetchGroup(reader, [one], 0))!,
  });
  const fetch = async () => (await fetchGroup(reader, group, bytes)) ?? { steps: group.map(planMessage) };
  return { first: group[0]!, senders, messages: group.length, bytes, fetch };
}

async function* runSteps(reader: Reader, steps: readonly Step[], share: Share): AsyncGenerator<PageEvent, void> {
  const { institution, name, heldBy, signal, delayMs } = reader;
  const key = `${institution}/${name}/${share.name}`;
  const running: ReturnType<Step["fetch"]>[] = [];
  let next = 0;
  let bytes = 0;
  const hold = (more: number) => {
    bytes += more;
    if (heldBy.set(key, (heldBy.get(key) ?? 0) + more).get(key) === 0) heldBy.delete(key);
  };
  const hasRoom = () =>
    running.length < READ_AHEAD.groups && bytes < READ_AHEAD.bytes && (heldBy.get(key) ?? 0) < share.bytes;
  try {
    for (const { first, senders, bytes: reserved } of steps) {
      while (running.length === 0 && !hasRoom() && !signal.aborted) await sleep(RETRY_MS, signal);
      if (signal.aborted) return;
      for (; next < steps.length && hasRoom(); next++) {
        hold(steps[next]!.bytes);
        running.push(steps[next]!.fetch());
        // The reader gets the error when it reaches this step.
        running.at(-1)?.catch(() => {});
      }
      const messages = steps.slice(next - running.length, next).reduce((sum, step) => sum + step.messages, 0);
      const patienceMs =
        name === "requests"
          ? PATIENCE_MS.requests + (delayMs?.() ?? 0)
          : Math.min(PATIENCE_MS.max, PATIENCE_MS.others + PATIENCE_MS.perMessage * messages);
      if (typeof reader.senders !== "number" && (await isLate(running[0]!, patienceMs)))
        yield { kind: "late", cursor: cursorOf(first) - 1n, senders };
      const result = await running.shift()!;
      if (signal.aborted) return;
      if ("steps" in result)
        yield* runSteps(
          reader,
          result.steps,
          typeof reader.senders === "number" ? SHARES.laneMessages : SHARES.messages,
        );
      else
        for (const work of result) {
          const entries = await runCooperatively(work);
          if (entries.length > 0) yield { kind: "entries", entries };
        }
      hold(-reserved);
    }
  } finally {
    // Fetches outlive a reader that has left.
    if (bytes > 0) void Promise.allSettled(running).then(() => hold(-bytes));
  }
}

function isLate(promise: Promise<unknown>, ms: number): Promise<boolean> {
  return new Promise((resolve) => {
    const cancel = setTimeoutAfterIo(ms, () => resolve(true));
    function settle(): void {
      cancel();
      resolve(false);
    }
    promise.then(settle, settle);
  });
}

/** What entries are written from. */
type EntrySource = FetchedMessage | undefined;

/** Finds what this gateway has of a message in memory. The hash that validators agreed on commits to it. */
function findOwn({ institution, sent, payloads }: Reader, { name, role, resolutions }: Placed): EntrySource {
  // A notification without a payment has no message to fetch.
  if (name === "") return "erased";
  const own = sent.get(name)?.opened;
  if (role === "report") return own;
  const requested = (resolutions || role === "requests") && payloads.get(`${institution}/${name}`);
  if (requested) return requested;
  // A larger one is fetched, so that it counts against the reader's bytes.
  return own?.items?.length === 1 && own.items[0]!.content.length <= RESERVED_BYTES.payment ? own : undefined;
}

/** Returns the work that writes the entries of messages with one role; undefined if they exceed `maxBytes`, unless that is 0. */
async function fetchGroup(reader: Reader, all: readonly Placed[], maxBytes: number) {
  const { institution, scopeOf, recent, signal } = reader;
  const { role, time } = all.at(-1)!;
  // A chain that speaks for a bank of another one delays only its own entries.
  const isCredible = ({ outcome }: Placed) => reader.chains.mayHavePaid(reader.chainName, outcome.institution);
  // The directory is polled, so it may lack an account that was opened and funded at once.
  const isKnown = ({ notification }: Placed) =>
    !notification || scopeOf(institution).directory.accounts.get(notification.account)?.institution === institution;
  while (!all.every((one) => isCredible(one) && isKnown(one))) {
    await sleep(RETRY_MS, signal);
    if (signal.aborted) return [];
  }
  const delayMs = reader.delayMs?.() ?? 0;
  if (delayMs > 0) await sleep(Math.max(0, delayMs - Math.max(0, Date.now() - time)), signal);
  const group = role === "requests" ? all.filter((one) => mayBeHeld(recent, one)) : all;
  const own = group.map((one) => findOwn(reader, one));
  const others = group.filter((_, at) => !own[at]).map(({ outcome, origin }) => ({ outcome, height: origin }));
  if (others.length === 0) return writeInPortions(reader, group, own);
  const fetched = await fetchSettled(() => scopeOf(institution), others, signal, {
    isRecipient: role !== "report",
    maxBytes,
    awaitsZone: true,
    // A request cannot wait for an archive, which is behind the seconds that a hold lasts.
    oldBelow: role === "requests" ? 0 : recent.first,
    patienceMs: role === "requests" ? REQUEST_TIMEOUT_MS : Number.POSITIVE_INFINITY,
    isWanted: () => role !== "requests" || group.some((one) => mayBeHeld(recent, one)),
  });
  return (
    fetched &&
    writeInPortions(
      reader,
      group,
      group.map(({ name }, at) => own[at] ?? fetched.get(name)),
    )
  );
}

/** Entries that are sent soon after they were written are freed by the cheap collections of young objects. */
const PORTION_MESSAGES = 64;

function writeInPortions(reader: Reader, group: readonly Placed[], sources: readonly EntrySource[]) {
  return Array.from({ length: Math.ceil(group.length / PORTION_MESSAGES) }, (_, at) => {
    const range = [at * PORTION_MESSAGES, (at + 1) * PORTION_MESSAGES] as const;
    return writeEntries(reader, group.slice(...range), sources.slice(...range));
  });
}

function* writeEntries(
  reader: Reader,
  group: readonly Placed[],
  sources: readonly EntrySource[],
): Generator<void, FeedEntry[]> {
  const { institution, scopeOf, recent, payloads } = reader;
  const copy = scopeOf(institution).directory;
  // Only the hub says which agents settle through a sender.
  const directory =
    copy.name === hubName ? copy : { ...copy, agent: reader.chains.directory()?.agent ?? (() => undefined) };
  const bank = { ...bankOf(reader, directory), recent };
  const after = placeOf(reader.after);
  const entries: FeedEntry[] = [];
  for (let at = 0; at < group.length; at++) {
    const place = group[at]!;
    const source = sources[at];
    const { outcome, name, role } = place;
    if (source === undefined) continue;
    yield;
    const bookings = bookingsOf(place);
    const skipped = countRead(place, after);
    const opened = typeof source === "object" ? source : undefined;
    if (role === "notification") entries.push(...buildNotification(bank, place, opened));
    else if (role === "outcomes") entries.push(...(yield* buildOutcomes(bank, bookings.slice(skipped), opened)));
    else if (role === "requests") {
      // A bank cannot decide without the payload, so the hold times out.
      if (opened === undefined) continue;
      payloads.set(`${institution}/${name}`, opened, { ttl: REQUESTED.ms });
      entries.push(...(yield* buildRequests(bank, bookings.slice(skipped), opened)));
    } else if (typeof source === "string" && !(role === "report" && place.resolutions))
      entries.push(buildNotice("erased", outcome.institution, bookings.at(-1)!, directory));
    else if (role === "report") {
      const sent = reader.sent.get(name);
      const content = opened && (yield* sent?.readContent() ?? readContent(opened));
      entries.push(...(yield* buildFinalReports(bank, bookings, skipped, content, sent)));
    } else entries.push(...(yield* buildDeliveries(bank, bookings, skipped, opened!)));
  }
  return entries;
}

export function bankOf(
  { institution, institutions }: Pick<Feed, "institution" | "institutions">,
  directory: Directory,
): Bank {
  const bank = institutions.get(directory.institutions.get(institution)?.bic ?? "");
  return { institution, directory, to: recipientOf(bank, directory), entryRoom: entryRoomOf(bank) };
}
