/** An institution's feeds. Nothing of them is stored: entries are derived from the chain when they are read. */
import { sleep } from "../../lib/async/sleep.ts";
import { createCache } from "../../lib/cache.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import type { MessageOutcome } from "../../protocol/proto/validator/v1/validator_pb.js";
import { type HistoryPage, readHistory } from "../chain/block-history.ts";
import type { LookupScope } from "../chain/message-lookup.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { type MessageWithPayload, openEntry } from "../chain/private-payload-fetcher.ts";
import type { RecentBlocks } from "../chain/recent-blocks.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import type { Metrics } from "../runtime/metrics.ts";
import type { FilePart } from "../store/file-record.ts";
import type { LocalReport, Store } from "../store/idempotency-store.ts";
import { reviewReport } from "../submission/idempotency.ts";
import { rebuildRecord, sliceRecord } from "../submission/rebuild-file-from-chain.ts";
import type { SentEntry } from "../submission/resubmission.ts";
import { buildStatusReport } from "../submission/status-report-builder.ts";
import { cursorOf, type Gone, heightAfter, lastCursorOfBlock } from "./feed-cursor.ts";
import {
  buildDeliveryEntry,
  buildNotice,
  buildReportEntry,
  type ChainPosition,
  type FeedEntry,
} from "./feed-entry-builder.ts";
import { type FetchedMessage, fetchSettled, groupMessages } from "./message-fetcher.ts";

/**
 * `feed`: payments to the institution. `reports`: final reports on those that it sent, which are the `chain-reports`
 * that every gateway has, and the `local-reports` on messages of this gateway that no block included.
 */
export type FeedName = "feed" | "reports" | "chain-reports" | "local-reports";

export interface FeedSources {
  readonly scopeOf: (institution: number) => LookupScope;
  readonly recent: RecentBlocks;
  readonly store: Store;
  readonly metrics: Metrics;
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
) => AsyncGenerator<FeedEvent>;

const RETRY_MS = 250;
const MIB = 2 ** 20;
/** Groups of messages that are fetched at once, and their bytes: a round trip may take longer than a block. */
const READ_AHEAD = { groups: 16, bytes: 8 * MIB };
/** Bytes that the readers of one feed may reserve. Beyond that they wait for each other. */
const MAX_HELD_BYTES = 48 * MIB;
/** Sizes are not known before fetching. A group that exceeds its reservation is fetched again, message by message. */
const RESERVED_BYTES = { group: 64 * 1024, payment: 2_048, largestMessage: 17 * MIB };

/** Reserved bytes. Single messages have their own share, because their readers already hold groups. */
type Held = Record<"groups" | "messages", number>;

export function createFeedReader(sources: FeedSources): ReadFeed {
  const { recent, scopeOf } = sources;
  /** The first height that may have an entry after a cursor, so that a quiet bank's polls read each block once. */
  const searched = createCache<string, number>(20_000);
  const heldBy = new Map<string, Held>();
  return async function* (institution, name, after, signal) {
    const held = heldBy.get(`${institution}/${name}`) ?? { groups: 0, messages: 0 };
    heldBy.set(`${institution}/${name}`, held);
    let [cursor, failures] = [after, 0];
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
      const reader = { ...sources, institution, name, signal };
      for await (const entries of runSteps(await planPage(reader, page, from, cursor), held, signal)) {
        cursor = cursorOf(entries.at(-1)!);
        for (const [kind, { length }] of Map.groupBy(entries, (entry) => entry.kind))
          sources.metrics.deliveries.inc({ kind }, length);
        yield { kind: "entries", entries };
      }
      from = page.last + 1;
      if (!signal.aborted) searched.set(memo(), from);
    }
  };
}

interface Reader extends FeedSources {
  readonly institution: number;
  readonly name: FeedName;
  readonly signal: AbortSignal;
}

interface Placed extends ChainPosition {
  readonly outcome: MessageOutcome;
}

/** Work that makes consecutive entries. Its result is incomplete if the reader's signal has aborted. */
interface Step extends ChainPosition {
  readonly bytes: number;
  /** Returns the steps that replace this one if it needs more than its bytes. */
  readonly run: () => Promise<readonly FeedEntry[] | { readonly steps: readonly Step[] }>;
}

async function planPage(reader: Reader, { blocks, last }: HistoryPage, first: number, after: bigint) {
  const { institution, name, store } = reader;
  const isWanted = (one: Placed) =>
    cursorOf(one) > after &&
    (name === "feed" ? one.outcome.creditors.includes(institution) : one.outcome.institution === institution);
  const steps: Step[] = [];
  for (const block of blocks) {
    const [height, time] = [Number(block.height), Number(block.time)];
    const placed = block.messages.map((outcome, position) => ({ height, time, position, outcome }));
    for (const { group, payments } of groupMessages(placed.filter(isWanted)))
      steps.push(planGroup(reader, group, RESERVED_BYTES.group + payments * RESERVED_BYTES.payment));
  }
  const hasLocal = name === "reports" || name === "local-reports";
  for (const report of hasLocal ? await store.reportsBetween(institution, first, last) : [])
    if (cursorOf(report) > after)
      steps.push({ ...report, bytes: RESERVED_BYTES.group, run: () => buildLocalReport(reader, report) });
  return steps.sort((a, b) => a.height - b.height || a.position - b.position);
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
  share: keyof Held = "groups",
): AsyncGenerator<readonly FeedEntry[]> {
  const running: ReturnType<Step["run"]>[] = [];
  let [next, bytes] = [0, 0];
  const hold = (more: number) => {
    bytes += more;
    held[share] += more;
  };
  const hasRoom = () => running.length < READ_AHEAD.groups && bytes < READ_AHEAD.bytes && held[share] < MAX_HELD_BYTES;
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
  { institution, name, store, sentEntries }: Reader,
  outcome: MessageOutcome,
): Promise<EntrySource> {
  const hash = toHex(outcome.message);
  if (name === "feed") {
    const sent = sentEntries.get(hash);
    // A larger one is fetched, so that it counts against the reader's bytes.
    if (!sent || sent.item.content.length > RESERVED_BYTES.payment) return undefined;
    return { message: openEntry(sent.entry), items: [sent.item] };
  }
  const part = await store.part(institution, toHex(outcome.messageKey));
  return part?.hash === hash ? part : undefined;
}

/** Builds the entries of messages of one block; undefined if they exceed `maxBytes`, unless that is 0. */
async function buildEntries(reader: Reader, group: readonly Placed[], maxBytes: number) {
  const { institution, name, scopeOf, signal } = reader;
  const own = await Promise.all(group.map(({ outcome }) => findOwn(reader, outcome)));
  const others = group.filter((_, at) => !own[at]).map(({ outcome }) => outcome);
  const options = { isRecipient: name === "feed", maxBytes };
  const fetched = await fetchSettled(() => scopeOf(institution), others, BigInt(group[0]!.height), signal, options);
  if (fetched === undefined) return undefined;
  const sources = group.map(({ outcome }, at) => own[at] ?? fetched.get(toHex(outcome.message)));
  return runCooperatively(buildFromSources(reader, group, sources));
}

function* buildFromSources(
  { institution, name, scopeOf }: Reader,
  group: readonly Placed[],
  sources: readonly EntrySource[],
): Generator<void, readonly FeedEntry[]> {
  const { directory } = scopeOf(institution);
  const entries: (FeedEntry | undefined)[] = [];
  for (const [at, place] of group.entries()) {
    const [source, { outcome }] = [sources[at], place];
    if (source === undefined) continue;
    if (typeof source === "string") entries.push(buildNotice(source, outcome.institution, place, directory));
    else if ("file" in source || name !== "feed") entries.push(yield* buildFinalReport(source, place, directory));
    else entries.push(yield* buildDeliveryEntry(outcome, source, institution, place, directory));
  }
  return entries.filter((entry) => entry !== undefined);
}

function* buildFinalReport(
  source: MessageWithPayload | FilePart,
  place: Placed,
  directory: Directory,
): Generator<void, FeedEntry | undefined> {
  const { outcome, height, time } = place;
  const file = yield* "file" in source
    ? sliceRecord(source.file, source.part)
    : rebuildRecord(source, toHex(outcome.message));
  const parts = [{ kind: "settled", height, time, reasons: outcome.reasons }] as const;
  return file && buildReportEntry(file, yield* buildStatusReport(file, { parts }, "now"), place, directory);
}

/** The ledger never judged an expired message, whose payments may be copies of settled ones. Waits for a verdict. */
async function buildLocalReport({ institution, store, scopeOf, signal }: Reader, report: LocalReport) {
  const part = await store.part(institution, report.key);
  // Another file may have the message id by now.
  if (part === undefined || (part.file.receivedAfter ?? 0) > report.height) return [];
  const file = await runCooperatively(sliceRecord(part.file, part.part));
  const built = await runCooperatively(buildStatusReport(file, { parts: [report.state] }, "now"));
  for (; !signal.aborted; await sleep(RETRY_MS, signal)) {
    const scope = { ...scopeOf(institution), store };
    const reviewed = await reviewReport(scope, { ...file, received: report.time }, built);
    if (reviewed !== undefined) return [buildReportEntry(file, reviewed, report, scope.directory)];
  }
  return [];
}
