/** An institution's feeds. Nothing of them is stored: entries are derived from the chain when they are read. */

import { setMaxListeners } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
import { sleep } from "../../lib/async/sleep.ts";
import { createCache } from "../../lib/cache.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { maxHoldMs } from "../../protocol/codec/pending-payment.ts";
import { type HistoryPage, readHistory } from "../chain/block-history.ts";
import type { LookupScope } from "../chain/message-lookup.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { recipientOf } from "../chain/participant-directory.ts";
import { readFirstHoldHeight } from "../chain/pending-lookup.ts";
import { type MessageWithPayload, openEntry } from "../chain/private-payload-fetcher.ts";
import type { RecentBlocks } from "../chain/recent-blocks.ts";
import type { Recipient } from "../iso20022/bank-profiles.ts";
import type { Netting } from "../netting/netting.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import type { Metrics } from "../runtime/metrics.ts";
import type { FilePart } from "../store/file-record.ts";
import type { LocalReport, Store } from "../store/idempotency-store.ts";
import { reviewReport } from "../submission/idempotency.ts";
import type { ClientInstitution } from "../submission/pre-signing-checks.ts";
import { rebuildRecord, sliceRecord } from "../submission/rebuild-file-from-chain.ts";
import type { SentEntry } from "../submission/resubmission.ts";
import { buildStatusReport } from "../submission/status-report-builder.ts";
import { type FeedName, type Placed, placeBlock } from "./block-places.ts";
import { type Behind, cursorOf, type Gone, heightAfter, lastCursorOfBlock } from "./feed-cursor.ts";
import {
  buildDeliveryEntry,
  buildNotice,
  buildReportEntry,
  type ChainPosition,
  type FeedEntry,
} from "./feed-entry-builder.ts";
import { type FetchedMessage, fetchSettled, groupMessages } from "./message-fetcher.ts";
import { readNettingFeed } from "./netting-feed.ts";
import { buildOutcomes, buildRequests, buildResolutionEntry, mayBeHeld } from "./pending-entries.ts";
import { RequestFeed } from "./request-feed.ts";

export interface FeedSources {
  readonly scopeOf: (institution: number) => LookupScope;
  readonly recent: RecentBlocks;
  readonly store: Store;
  readonly netting: Netting;
  readonly metrics: Metrics;
  /** By BIC. */
  readonly institutions: ReadonlyMap<string, ClientInstitution>;
  /** Bundle entries that this gateway has just submitted, by name. */
  readonly sentEntries: ReadonlyMap<string, SentEntry>;
}

/**
 * `entries`: one or more consecutive entries. `progress`: all entries up to the cursor were yielded. `isCurrent`: it is
 * at the newest block.
 */
export type FeedEvent =
  | { readonly kind: "entries"; readonly entries: readonly FeedEntry[] }
  | Gone
  | { readonly kind: "progress"; readonly cursor: bigint; readonly isCurrent: boolean };

/** Yields what follows a cursor, until a gap or until the signal aborts. It waits for sources that do not answer. */
export type ReadFeed = (
  institution: number,
  name: FeedName,
  after: bigint,
  signal: AbortSignal,
  options?: RequestOptions,
) => AsyncGenerator<FeedEvent>;

interface RequestOptions {
  /** Returns how long after their block requests are read, ms. Those that have ended by then cost nothing. */
  readonly delayMs?: () => number;
  readonly behind?: Behind;
}

const RETRY_MS = 250;
const MIB = 2 ** 20;
/** Groups of messages that are fetched at once, and their bytes: a round trip may take longer than a block. */
const READ_AHEAD = { groups: 16, bytes: 8 * MIB };
/** Bytes that the readers of one feed may reserve. Beyond that they wait for each other. */
const MAX_HELD_BYTES = 48 * MIB;
/** The same for one sender's lane of `requests`. */
const MAX_LANE_BYTES = 4 * MIB;
/** Sizes are not known before fetching. A group that exceeds its reservation is fetched again, message by message. */
const RESERVED_BYTES = { group: 64 * 1024, payment: 2_048, largestMessage: 17 * MIB };

/** Payloads of requests are kept for their deliveries and outcomes, which follow within seconds. */
const REQUESTED = { bytes: 16 * MIB, ms: 2 * maxHoldMs };

/** A validator that hangs must leave time to ask the next one before the deadline. */
const REQUEST_PATIENCE_MS = 2_000;

const createPayloadCache = () =>
  createCache<string, MessageWithPayload>(REQUESTED.bytes, ({ items = [] }) =>
    items.reduce((sum, { content }) => sum + 512 + content.length, 512),
  );

/** Reserved bytes. Single messages have their own share, because their readers already hold groups. */
type Held = Record<"groups" | "messages" | "max", number>;

export function createFeedReader(sources: FeedSources): ReadFeed {
  const { recent, scopeOf } = sources;
  /** The first height that may have an entry after a cursor, so that a quiet bank's polls read each block once. */
  const searched = createCache<string, number>(20_000);
  const heldBy = new Map<string, Held>();
  const payloads = createPayloadCache();
  return async function* (institution, name, after, signal, { delayMs, behind } = {}) {
    const heldOf = (lane?: number): Held => {
      const key = `${institution}/${name}/${lane}`;
      const max = lane === undefined ? MAX_HELD_BYTES : MAX_LANE_BYTES;
      if (!heldBy.has(key)) heldBy.set(key, { groups: 0, messages: 0, max });
      return heldBy.get(key)!;
    };
    const reader = { ...sources, institution, name, signal, payloads, delayMs, after };
    if (name === "requests") return yield* readRequests(reader, behind, heldOf);
    if (name === "netting") return yield* readNettingFeed(reader, recipientFor(reader));
    let cursor = after;
    let failures = 0;
    const memo = () => `${institution}/${name}/${cursor}`;
    for (let from = searched.get(memo()) ?? heightAfter(cursor); !signal.aborted; ) {
      const isCurrent = from > recent.height;
      yield { kind: "progress", cursor: lastCursorOfBlock(from - 1), isCurrent };
      if (isCurrent) {
        await recent.waitFor(from, signal);
        continue;
      }
      const page: HistoryPage =
        name === "local-reports"
          ? { blocks: [], last: recent.height }
          : await readHistory(scopeOf(institution), recent, from, signal, failures);
      if (page.isGap && cursor > 0n) {
        const detail = `blocks ${from} to ${page.last} are no longer kept: their payments are not in this feed`;
        return yield { kind: "gone", detail, cursor: lastCursorOfBlock(page.last) };
      }
      failures = page.last < from ? failures + 1 : 0;
      if (failures > 0) await sleep(RETRY_MS, signal);
      for await (const entries of runSteps(
        await planPage({ ...reader, after: cursor }, page, from),
        heldOf(),
        signal,
      )) {
        cursor = cursorOf(entries.at(-1)!);
        for (const [kind, { length }] of Map.groupBy(entries, (entry) => entry.kind))
          sources.metrics.gateway_deliveries_total.inc({ kind }, length);
        yield { kind: "entries", entries };
      }
      from = page.last + 1;
      if (!signal.aborted) searched.set(memo(), from);
    }
  };
}

async function* readRequests(caller: Reader, behind: Behind | undefined, heldOf: (lane?: number) => Held) {
  const { institution, scopeOf, recent, metrics, delayMs } = caller;
  const left = new AbortController();
  const signal = AbortSignal.any([caller.signal, left.signal]);
  // Each fetch that waits for its retry listens.
  setMaxListeners(0, signal);
  const reader = { ...caller, signal, after: 0n };
  let failures = 0;
  async function readPage(from: number) {
    const scope = scopeOf(institution);
    // Older blocks have no open request, however old the cursor is.
    const first = from < recent.first ? await readFirstHoldHeight(scope) : from;
    const start = Math.max(from, Math.min(first ?? from, recent.first));
    const { blocks, last }: HistoryPage =
      first === undefined || start > recent.height
        ? { blocks: [], last: start - 1 }
        : await readHistory(scope, recent, start, signal, failures);
    failures = last < from ? failures + 1 : 0;
    if (failures > 0) await sleep(RETRY_MS, signal);
    const places = blocks.flatMap((block) => [...placeBlock(block, institution, "requests")]);
    return { places: places.filter((one) => mayBeHeld(recent, one)), last };
  }
  const build = (places: readonly Placed[], lane?: number) =>
    runSteps(planPlaces(reader, places), heldOf(lane), signal);
  const feed = new RequestFeed({ recent, signal, delayMs, readPage, build }, caller.after, behind);
  try {
    for await (const event of feed.read()) {
      if (event.kind === "entries") metrics.gateway_deliveries_total.inc({ kind: "request" }, event.entries.length);
      yield event;
    }
  } finally {
    left.abort();
  }
}

interface Reader extends FeedSources {
  readonly institution: number;
  readonly name: FeedName;
  readonly signal: AbortSignal;
  readonly after: bigint;
  readonly delayMs: (() => number) | undefined;
  /** By recipient and message name. */
  readonly payloads: ReturnType<typeof createPayloadCache>;
}

/** Work that makes consecutive entries. Its result is incomplete if the reader's signal has aborted. */
interface Step extends ChainPosition {
  readonly bytes: number;
  /** Returns the steps that replace this one if it needs more than its bytes. */
  readonly run: () => Promise<readonly FeedEntry[] | { readonly steps: readonly Step[] }>;
}

async function planPage(reader: Reader, { blocks, last }: HistoryPage, first: number) {
  const { institution, name, store, after } = reader;
  const steps: Step[] = [];
  for (const block of blocks) {
    const placed = placeBlock(block, institution, name).filter((one) => cursorOf(one) + BigInt(one.span - 1) > after);
    steps.push(...planPlaces(reader, placed));
  }
  const hasLocal = name === "reports" || name === "local-reports";
  for (const report of hasLocal ? await store.reportsBetween(institution, first, last) : [])
    if (cursorOf(report) > after)
      steps.push({ ...report, bytes: RESERVED_BYTES.group, run: () => buildLocalReport(reader, report) });
  return steps.sort((a, b) => a.height - b.height || a.position - b.position);
}

function planPlaces(reader: Reader, places: Iterable<Placed>): readonly Step[] {
  return [...Map.groupBy(places, (one) => `${one.role}/${one.origin}/${!one.resolutions}`).values()]
    .flatMap((run) => groupMessages(run))
    .map(({ group, payments }) => planGroup(reader, group, RESERVED_BYTES.group + payments * RESERVED_BYTES.payment));
}

function planGroup(reader: Reader, group: readonly Placed[], bytes: number): Step {
  const planMessage = (one: Placed): Step => ({
    ...one,
    bytes: RESERVED_BYTES.largestMessage,
    run: async () => (await buildEntries(reader, [one], 0))!,
  });
  return {
    ...group[0]!,
    bytes,
    run: async () => (await buildEntries(reader, group, bytes)) ?? { steps: group.map(planMessage) },
  };
}

async function* runSteps(
  steps: readonly Step[],
  held: Held,
  signal: AbortSignal,
  share: "groups" | "messages" = "groups",
): AsyncGenerator<readonly FeedEntry[]> {
  const running: ReturnType<Step["run"]>[] = [];
  let next = 0;
  let bytes = 0;
  const hold = (more: number) => {
    bytes += more;
    held[share] += more;
  };
  const hasRoom = () => running.length < READ_AHEAD.groups && bytes < READ_AHEAD.bytes && held[share] < held.max;
  try {
    for (const step of steps) {
      while (running.length === 0 && !hasRoom() && !signal.aborted) await sleep(RETRY_MS, signal);
      for (; next < steps.length && hasRoom(); next++) {
        hold(steps[next]!.bytes);
        running.push(steps[next]!.run());
        // The reader gets the error when it reaches this step.
        running.at(-1)?.catch(() => {});
      }
      const result = await running.shift()!;
      if (signal.aborted) return;
      if ("steps" in result) yield* runSteps(result.steps, held, signal, "messages");
      else if (result.length > 0) yield result;
      hold(-step.bytes);
    }
  } finally {
    // Fetches outlive a reader that has left.
    void Promise.allSettled(running).then(() => hold(-bytes));
  }
}

/** What a feed entry is built from. A report on a file of this gateway needs no private payload. */
type EntrySource = FetchedMessage | FilePart | undefined;

/** Finds what this gateway has of a message. The hash that validators agreed on commits to it. */
async function findOwn(
  { institution, store, sentEntries, payloads }: Reader,
  { outcome, role, resolutions }: Placed,
): Promise<EntrySource> {
  const hash = toHex(outcome.message);
  if (role !== "report") {
    const requested = (resolutions || role === "requests") && payloads.get(`${institution}/${hash}`);
    if (requested) return requested;
    const sent = sentEntries.get(hash);
    // A larger one is fetched, so that it counts against the reader's bytes.
    if (!sent || sent.item.content.length > RESERVED_BYTES.payment) return undefined;
    return { message: openEntry(sent.entry), items: [sent.item] };
  }
  const part = await store.part(institution, toHex(outcome.messageKey));
  return part?.hash === hash ? part : undefined;
}

/** Builds the entries of messages with one role and origin; undefined if they exceed `maxBytes`, unless that is 0. */
async function buildEntries(reader: Reader, all: readonly Placed[], maxBytes: number) {
  const { institution, scopeOf, recent } = reader;
  const { role, origin, time } = all[0]!;
  const delayMs = reader.delayMs?.() ?? 0;
  if (delayMs > 0) await delay(Math.max(0, delayMs - Math.max(0, Date.now() - time)), undefined, { ref: false });
  const group = role === "requests" ? all.filter((one) => mayBeHeld(recent, one)) : all;
  const own = await Promise.all(group.map((one) => findOwn(reader, one)));
  const others = group.filter((_, at) => !own[at]).map(({ outcome }) => outcome);
  const options = {
    isRecipient: role !== "report",
    maxBytes,
    awaitsZone: role === "requests",
    patienceMs: role === "requests" ? REQUEST_PATIENCE_MS : Number.POSITIVE_INFINITY,
    isWanted: () => role !== "requests" || group.some((one) => mayBeHeld(recent, one)),
  };
  const fetched = await fetchSettled(() => scopeOf(institution), others, BigInt(origin), reader.signal, options);
  if (fetched === undefined) return undefined;
  const sources = group.map(({ outcome }, at) => own[at] ?? fetched.get(toHex(outcome.message)));
  return runCooperatively(buildFromSources(reader, group, sources));
}

function* buildFromSources(
  reader: Reader,
  group: readonly Placed[],
  sources: readonly EntrySource[],
): Generator<void, readonly FeedEntry[]> {
  const { institution, scopeOf, recent, payloads, after } = reader;
  const { directory } = scopeOf(institution);
  const to = recipientFor(reader);
  const creditor = { institution, directory, recent, to };
  const entries: (FeedEntry | undefined)[] = [];
  for (const [at, place] of group.entries()) {
    const source = sources[at];
    const { outcome, role } = place;
    const opened = typeof source === "object" && "items" in source ? source : undefined;
    if (source === undefined) continue;
    if (role === "outcomes") entries.push(...(yield* buildOutcomes(creditor, place, opened)));
    else if (role === "requests") {
      // A bank cannot decide without the payload, so the hold times out.
      if (opened === undefined) continue;
      payloads.set(`${institution}/${toHex(outcome.message)}`, opened, { ttl: REQUESTED.ms });
      entries.push(...(yield* buildRequests(creditor, place, opened)));
    } else if (source === "erased" && role === "report" && place.resolutions)
      entries.push(yield* buildResolutionEntry(undefined, place, directory, to));
    else if (typeof source === "string") entries.push(buildNotice(source, outcome.institution, place, directory));
    else if ("file" in source || role === "report") entries.push(yield* buildFinalReport(source, place, directory, to));
    else entries.push(yield* buildDeliveryEntry(outcome, source, institution, place, directory, to));
  }
  return entries.filter((entry): entry is FeedEntry => entry !== undefined && cursorOf(entry) > after);
}

function recipientFor({ institution, institutions, scopeOf }: Reader): Recipient | undefined {
  const { directory } = scopeOf(institution);
  const bank = institutions.get(directory.institutions.get(institution)?.bic ?? "");
  return bank && recipientOf(bank, directory);
}

function* buildFinalReport(
  source: MessageWithPayload | FilePart,
  place: Placed,
  directory: Directory,
  to: Recipient | undefined,
): Generator<void, FeedEntry | undefined> {
  const { outcome, height, time } = place;
  const file =
    "file" in source ? sliceRecord(source.file, source.part) : yield* rebuildRecord(source, toHex(outcome.message));
  if (place.resolutions) return yield* buildResolutionEntry(file, place, directory, to);
  const parts = [{ kind: "settled", height, time, reasons: outcome.reasons }] as const;
  return (
    file && buildReportEntry(file, yield* buildStatusReport(file, { parts, directory }, "now"), place, directory, to)
  );
}

/** The ledger never judged an expired message, whose payments may be copies of settled ones. Waits for a verdict. */
async function buildLocalReport(reader: Reader, report: LocalReport) {
  const { institution, store, scopeOf, signal } = reader;
  const part = await store.part(institution, report.key);
  // Another file may have the message id by now.
  if (part === undefined || (part.file.receivedAfter ?? 0) > report.height) return [];
  const file = sliceRecord(part.file, part.part);
  const built = await runCooperatively(buildStatusReport(file, { parts: [report.state] }, "now"));
  for (; !signal.aborted; await sleep(RETRY_MS, signal)) {
    const scope = { ...scopeOf(institution), store, netting: reader.netting };
    const reviewed = await reviewReport(scope, { ...file, received: report.time }, built);
    if (reviewed !== undefined)
      return [buildReportEntry(file, reviewed, report, scope.directory, recipientFor(reader))];
  }
  return [];
}
