/**
 * Dispatches agreed blocks to the institutions' feeds: incoming payments, and reports on what they sent. Each feed
 * advances at its own pace, so none waits for another's deliveries. The store commits behind the slowest feed: after a
 * crash blocks are reapplied, and feeds skip the entries that they have.
 */

import type { Logger } from "pino";
import { sleep } from "../../lib/async/sleep.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import type { MessageOutcome, SettledBlock } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { Directory } from "../chain/participant-directory.ts";
import type { MessageWithPayload } from "../chain/private-payload-fetcher.ts";
import { paymentsDigest } from "../chain/signed-message-builder.ts";
import type { Validator } from "../chain/validator-client.ts";
import { reportVersionFor, type StatusReport, writeStatusReport } from "../iso20022/pacs002-status-writer.ts";
import { REASONS } from "../iso20022/reason-codes.ts";
import { runAsInstitution, runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import type { Metrics } from "../runtime/metrics.ts";
import { type FilePart, stateOf } from "../store/file-states.ts";
import type { AppliedBlock, SettledMessage, Store } from "../store/idempotency-store.ts";
import type { FileRecord, ForeignMessage } from "../store/journal-record-types.ts";
import { isPaid, type MessageState } from "../store/message-state.ts";
import { reviewReport } from "../submission/idempotency.ts";
import { rebuildRecord, sliceRecord } from "../submission/rebuild-file-from-chain.ts";
import { reconcileExpired, reconcileMessage } from "../submission/reconciliation.ts";
import { buildStatusReport } from "../submission/status-report-builder.ts";
import type { FileSubmitter } from "../submission/submit.ts";
import type { DelayableFeed } from "./delayed-messages.ts";
import type { Feed } from "./feed.ts";
import { buildDeliveryEntry, type ChainPosition } from "./feed-entry-builder.ts";
import {
  createMessageFetcher,
  type FetchedMessage,
  groupMessages,
  type MessageFetcher,
  StoppedError,
} from "./message-fetcher.ts";
import type { PendingReports, UnsettledMessage } from "./pending-reports.ts";

/** Maximum backlog of a feed, in blocks plus their messages, before block processing pauses. */
const MAX_BACKLOG = 100_000;
/** Delay before validators are asked again. */
const RETRY_MS = 250;

export interface Feeds {
  /** Settled payments to the institution. */
  readonly feed: DelayableFeed;
  /** Final status reports on the messages that the institution sent. */
  readonly reports: DelayableFeed;
}

export interface DispatcherOptions {
  readonly validators: readonly Validator[];
  /** By BIC. Others may join between two blocks: they get the next one. */
  readonly institutions: ReadonlyMap<string, Feeds>;
  readonly pendingReports: PendingReports;
  readonly directory: () => Directory | undefined;
  readonly store: Store;
  readonly metrics: Metrics;
  readonly log: Logger;
  readonly submitTimeoutMs: number;
  /** This gateway's file submitter. */
  readonly files: () => Pick<FileSubmitter, "isInFlight">;
  readonly signal: AbortSignal;
  /** Promises that feeds wait for before their first entry. */
  readonly held?: ReadonlyMap<Feed, Promise<void>>;
}

export interface Dispatcher {
  /**
   * Returns the acceptance time up to which messages are included in blocks, ms since the Unix epoch; 0 before the
   * first block. It is the time of the newest block, or of the newest file that it settled: others may still be queued.
   */
  readonly includedUpTo: () => number;
  /** Applies and dispatches the next agreed block; resolves when another may follow. */
  dispatchBlock(block: SettledBlock): Promise<void>;
  /** Dispatches a block that the store has already applied, and that only these feeds need. */
  replayBlock(block: SettledBlock): Promise<void>;
  /** Notes that the blocks before the next one are missing. */
  markGap(): void;
  /** Rejects when a block's processing has failed permanently. */
  readonly failed: Promise<never>;
  /** Resolves when no work is left, which is soon after the signal aborts. */
  awaitIdle(): Promise<void>;
}

interface DispatchContext extends DispatcherOptions {
  readonly fetcher: MessageFetcher;
  /** The last work queued for each feed. */
  readonly feedTails: Map<Feed, Promise<void>>;
}

export function createDispatcher(options: DispatcherOptions): Dispatcher {
  const { institutions, pendingReports, store, metrics, signal } = options;
  /** Blocks being processed, oldest first. */
  const backlog: Promise<void>[] = [];
  /** Number of these blocks and of their messages. */
  let backlogSize = 0;
  let isAfterGap = false;
  let includedUpTo = 0;
  const failed = Promise.withResolvers<never>();
  // The caller awaits `failed`; without one, its rejection must not crash the process.
  failed.promise.catch(() => {});
  const fetcher = createFetcher(options, false);
  const context: DispatchContext = { ...options, fetcher, feedTails: new Map(options.held) };

  /** Queues a block's deliveries, followed by `commit`. Resolves when another block may follow. */
  async function enqueueBlock(block: SettledBlock, unsettled: Unsettled, commit?: () => Promise<void>) {
    const weight = 1 + block.messages.length;
    backlogSize += weight;
    const done = Promise.all([backlog.at(-1), ...enqueueDeliveries(context, block, unsettled)]).then(async () => {
      await commit?.();
      backlog.shift();
      backlogSize -= weight;
    });
    done.catch(failed.reject);
    backlog.push(done);
    while (backlogSize > MAX_BACKLOG) await backlog[0];
  }

  return {
    includedUpTo: () => includedUpTo,
    markGap() {
      isAfterGap = true;
    },
    async dispatchBlock(block) {
      const { indeterminate, abandoned } = await reconcileExpired(options, block, isAfterGap);
      if (signal.aborted) return;
      const [height, time] = [Number(block.height), Number(block.time)];
      const applied = store.applyBlock(height, time, block.messages.map(toSettledMessage), indeterminate);
      isAfterGap = false;
      if (applied === undefined) return;
      for (const { received } of applied.finished)
        metrics.settlement.observe(Math.max(0, (Date.now() - received) / 1000));
      includedUpTo = applied.finished.reduce((newest, { received }) => Math.max(newest, received), 0) || time;
      await enqueueBlock(block, collectUnsettled(options, block, applied, abandoned), async () => {
        await applied.commit();
        metrics.height.set(height);
      });
    },
    replayBlock: async (block) => enqueueBlock(block, await pendingReports.load(institutions.keys(), block.height)),
    failed: failed.promise,
    async awaitIdle() {
      await Promise.allSettled([...context.feedTails.values(), ...backlog]);
    },
  };
}

function createFetcher(options: DispatcherOptions, awaitsZones: boolean): MessageFetcher {
  const { metrics, log } = options;
  return createMessageFetcher({
    ...options,
    awaitsZones,
    retryMs: RETRY_MS,
    onLost(message) {
      metrics.deliveries.inc({ kind: "undeliverable" });
      log.error({ message }, "no validator has the settled message any more: it was not delivered");
    },
    onWaiting: (messages, height) =>
      log.warn({ messages, height: Number(height) }, "no validator serves settled messages: feeds wait for them"),
  });
}

/** Starts writing the entries of delayed messages as their zones return. Returns tasks that end with the signal. */
export function completeDelayedMessages(options: DispatcherOptions): readonly Promise<void>[] {
  const { institutions, directory, signal } = options;
  const context: DispatchContext = { ...options, fetcher: createFetcher(options, true), feedTails: new Map() };
  async function indexOf(bic: string): Promise<number> {
    for (; !signal.aborted; await sleep(RETRY_MS, signal)) {
      const index = directory()?.institution(bic);
      if (index !== undefined) return index;
    }
    throw new StoppedError();
  }
  const complete = (bic: string, feeds: Feeds, name: keyof Feeds) =>
    feeds[name].delayed.complete(async (to, block, position) => {
      const index = await indexOf(bic);
      const outcomes = block.messages.map((outcome) => ({ outcome, position }));
      if (name === "feed") await deliver(context, to, index, block, outcomes);
      else await runAsSettlement(context, index, () => reportSettled(context, to, block, outcomes));
    }, signal);
  return [...institutions].flatMap(([bic, feeds]) => [complete(bic, feeds, "feed"), complete(bic, feeds, "reports")]);
}

async function delay(
  context: DispatchContext,
  feed: Feed | DelayableFeed,
  block: SettledBlock,
  { outcome, position }: PositionedOutcome,
) {
  if (!("delayed" in feed)) throw new Error("a delayed message was delayed again");
  if (await feed.delayed.add(block, position, bicOf(context, outcome.institution)))
    context.metrics.deliveries.inc({ kind: "delayed" });
}

const bicOf = ({ directory }: DispatchContext, institution: number): string =>
  directory()?.institutions.get(institution)?.bic ?? "";

/** Schedules a sender's settlements under a separate time share, so that they do not delay its new files. */
const runAsSettlement = <Result>(context: DispatchContext, sender: number, work: () => Result) =>
  runAsInstitution(`${bicOf(context, sender)} settled`, work);

/** Queues all of a block's deliveries and reports, feed by feed. */
function* enqueueDeliveries(context: DispatchContext, block: SettledBlock, unsettled: Unsettled) {
  const { institutions, pendingReports, fetcher, feedTails } = context;
  const feedsOf = (institution: number) => institutions.get(bicOf(context, institution));
  /** Queues work for a feed, and makes the added entries durable after it. */
  function enqueue(feed: Feed, work: () => Promise<void>): Promise<void> {
    const done = (feedTails.get(feed) ?? Promise.resolve()).then(work).then(() => feed.flush());
    feedTails.set(feed, done);
    return done;
  }

  for (const [sender, sent] of groupByInstitution(block, ({ institution }) => [institution])) {
    const reports = feedsOf(sender)?.reports;
    if (reports === undefined) continue;
    yield enqueue(reports, () => runAsSettlement(context, sender, () => reportSettled(context, reports, block, sent)));
  }
  for (const [sender, own] of Map.groupBy(unsettled, ({ part }) => part.institution)) {
    const reports = feedsOf(sender)?.reports;
    yield reports
      ? enqueue(reports, () => runAsSettlement(context, sender, () => reportUnsettled(context, reports, block, own)))
      : runAsSettlement(context, sender, () => pendingReports.save(bicOf(context, sender), block.height, own));
  }
  for (const [creditor, credited] of groupByInstitution(block, ({ creditors }) => creditors)) {
    const feed = feedsOf(creditor)?.feed;
    if (feed === undefined) continue;
    const [first = []] = groupMessages(credited);
    const release = runAsSettlement(context, creditor, () => fetcher.prefetch(first.map(outcomeOf), block.height));
    yield enqueue(feed, () => deliver(context, feed, creditor, block, credited).finally(release));
  }
}

async function deliver(context: DispatchContext, feed: Feed, creditor: number, block: SettledBlock, paid: Outcomes) {
  const { fetcher, metrics } = context;
  async function append({ outcome, position }: PositionedOutcome, opened: FetchedMessage) {
    if (opened === "delayed") return delay(context, feed, block, { outcome, position });
    const directory = context.directory();
    if (directory === undefined || opened === undefined) return;
    const entry = await runCooperatively(buildDeliveryEntry(outcome, opened, creditor, { block, position }, directory));
    if (entry !== undefined && (await feed.add(entry))) metrics.deliveries.inc({ kind: entry.kind });
  }

  for (const group of groupMessages(paid)) {
    const outcomes = group.map(outcomeOf);
    const opened = await runAsSettlement(context, creditor, () => fetcher.acquire(outcomes, block.height));
    for (const [index, message] of group.entries())
      await runAsSettlement(context, message.outcome.institution, () => append(message, opened[index]));
    fetcher.release(outcomes);
    // Flushed here because the next messages may take long to find.
    await feed.flush();
  }
}

/** Reports a message's outcome to its sender: the same entry at every gateway, whichever accepted the file. */
async function report(context: DispatchContext, feed: Feed, at: ChainPosition, file: FileRecord, state: MessageState) {
  if (context.signal.aborted) throw new StoppedError();
  const built = await runCooperatively(buildStatusReport(file, { parts: [state] }, "now"));
  const status =
    state.kind === "expired" ? await reviewExpiry(context, { ...file, received: state.time }, built) : built;
  const kind = "pacs.002";
  const added = await feed.add({
    kind,
    height: Number(at.block.height),
    position: at.position,
    name: reportVersionFor(file.version),
    messageId: status.messageId,
    from: bicOf(context, file.institution),
    settled: new Date(Number(at.block.time)).toISOString(),
    uetrs: uetrsOf(file),
    xml: writeStatusReport(status),
  });
  if (added) context.metrics.deliveries.inc({ kind });
}

/** The ledger never judged an expired message, whose payments may be copies of settled ones. Waits for a verdict. */
async function reviewExpiry(context: DispatchContext, file: FileRecord, report: StatusReport): Promise<StatusReport> {
  const { validators, store, submitTimeoutMs: timeoutMs, signal } = context;
  for (; !signal.aborted; await sleep(RETRY_MS, signal)) {
    const directory = context.directory();
    const scope = directory && { validators, directory, institution: file.institution, timeoutMs, store };
    const reviewed = scope && (await reviewReport(scope, file, report));
    if (reviewed !== undefined) return reviewed;
  }
  throw new StoppedError();
}

async function reportSettled(context: DispatchContext, feed: Feed, block: SettledBlock, sent: Outcomes) {
  const [height, time] = [Number(block.height), Number(block.time)];
  for (const group of groupMessages(sent)) {
    const files = await loadFileRecords(group.map(outcomeOf), block, context, context.fetcher);
    for (const [index, { outcome, position }] of group.entries()) {
      const [file, state] = [files[index], { kind: "settled", height, time, reasons: outcome.reasons } as const];
      if (file === "delayed") await delay(context, feed, block, { outcome, position });
      else if (file !== undefined) await report(context, feed, { block, position }, file, state);
    }
  }
}

async function reportUnsettled(context: DispatchContext, feed: Feed, block: SettledBlock, unsettled: Unsettled) {
  for (const { part, position, resolveState } of unsettled) {
    const state = await resolveState();
    const file = await loadPartRecord(part, context.store);
    if (state !== undefined && file !== undefined) await report(context, feed, { block, position }, file, state);
  }
}

/** Returns the messages that reached their final state, or may have, at a block that does not include them. */
function collectUnsettled(
  options: DispatcherOptions,
  block: SettledBlock,
  { expired, conflicting }: AppliedBlock,
  abandoned: ReadonlySet<string>,
): Unsettled {
  const expiredState = { kind: "expired", height: Number(block.height), time: Number(block.time) } as const;
  return [
    ...expired.map((part) => ({ part, resolveState: async () => expiredState })),
    ...conflicting.map((part) => ({ part, resolveState: () => resolveIdConflict(options, part, block) })),
  ]
    .map((one, at) => ({ ...one, position: block.messages.length + at }))
    .filter(({ part }) => !abandoned.has(part.hash));
}

/** Two gateways accepted files under one message id: if the other's payments settled, this gateway's never will. */
async function resolveIdConflict(
  options: DispatcherOptions,
  conflicting: FilePart,
  block: SettledBlock,
): Promise<MessageState | undefined> {
  if ((await reconcileMessage(options, conflicting, block)) !== "id-conflict") return undefined;
  const { institution, messageId, part } = conflicting;
  const refusal = { code: "DU01", message: REASONS.DU01 };
  await options.store.recordResponse(institution, messageId, [{ part, ...refusal }]);
  return { kind: "refused", ...refusal };
}

const toSettledMessage = ({ institution, messageKey, reasons, message }: MessageOutcome): SettledMessage => ({
  outcome: [institution, toHex(messageKey), reasons],
  hash: toHex(message),
});

/**
 * Returns the file part that matches a settled message; undefined for another gateway's message. A file that was
 * evicted from memory when the block was applied gets its outcome here.
 */
async function resolveOwnPart(
  { institution, messageKey, message, reasons }: MessageOutcome,
  block: SettledBlock,
  options: DispatcherOptions,
): Promise<FilePart | undefined> {
  const own = await options.store.part(institution, toHex(messageKey));
  if (own?.hash === toHex(message)) {
    await options.store.adoptOutcome(Number(block.height), Number(block.time), [institution, own.key, reasons]);
    return own;
  }
  // Unpaid payments may now have settled through an equivalent message.
  if (own !== undefined && !isPaid(stateOf(own))) await reconcileMessage(options, own, block);
  return undefined;
}

/**
 * Returns the files of settled messages: this gateway's from its own records, others as read from the chain. A message
 * that expired and came in a later block has none, because its sender has the final report already.
 */
async function loadFileRecords(
  outcomes: readonly MessageOutcome[],
  block: SettledBlock,
  options: DispatcherOptions,
  fetcher: MessageFetcher,
): Promise<readonly (FileRecord | "delayed" | undefined)[]> {
  const { store } = options;
  const own = await Promise.all(outcomes.map((outcome) => resolveOwnPart(outcome, block, options)));
  const alreadyReported = own.map((part) => part !== undefined && stateOf(part).kind === "expired");
  const files = await Promise.all(
    own.map((part, at) => (alreadyReported[at] ? undefined : part && loadPartRecord(part, store))),
  );
  const others = outcomes.filter((_, at) => files[at] === undefined && !alreadyReported[at]);
  if (others.length === 0) return files;
  const fetched = await fetcher.acquire(others, block.height);
  const opened = fetched.map((message) => (message === "delayed" ? undefined : message));
  fetcher.release(others);
  const foreign = await Promise.all(
    others.map(({ message }, at) => opened[at] && runCooperatively(rebuildRecord(opened[at], toHex(message)))),
  );
  await store.addForeignMessages(
    others.flatMap((outcome, at) => {
      const [file, message] = [foreign[at], opened[at]];
      return file && message ? [{ ...file, outcome: outcomeToKeep(outcome, message, block, store) }] : [];
    }),
  );
  const next = fetched.map((message, at) => (message === "delayed" ? message : foreign[at])).values();
  return files.map((file, at) => file ?? (alreadyReported[at] ? undefined : next.next().value));
}

/** Returns an outcome that the chain may forget: all payments rejected, or the first other outcome after that. */
function outcomeToKeep(
  { institution, messageKey, settled, reasons }: MessageOutcome,
  { message, items }: MessageWithPayload,
  { height, time }: SettledBlock,
  store: Store,
): ForeignMessage["outcome"] {
  const key = toHex(messageKey);
  if (settled > 0 && !store.wasRejected(institution, key)) return undefined;
  const paid = paymentsDigest(message.records, items);
  return { height: Number(height), time: Number(time), key, paid, reasons: Buffer.from(reasons).toString("base64") };
}

async function loadPartRecord({ file, part }: FilePart, store: Store): Promise<FileRecord | undefined> {
  const record = await store.loadRecord(file);
  return record && runCooperatively(sliceRecord(record, part));
}

/** A message with its position in the block. */
interface PositionedOutcome {
  readonly outcome: MessageOutcome;
  readonly position: number;
}

type Outcomes = readonly PositionedOutcome[];
type Unsettled = readonly UnsettledMessage[];

const outcomeOf = ({ outcome }: PositionedOutcome): MessageOutcome => outcome;

/** Groups a block's messages, in order, by the institutions that each concerns. */
function groupByInstitution(
  { messages }: SettledBlock,
  concerns: (outcome: MessageOutcome) => readonly number[],
): ReadonlyMap<number, Outcomes> {
  const groups = new Map<number, PositionedOutcome[]>();
  for (const [position, outcome] of messages.entries())
    for (const institution of concerns(outcome)) {
      const own = groups.get(institution) ?? [];
      own.push({ outcome, position });
      groups.set(institution, own);
    }
  return groups;
}

function* uetrsOf({ payments }: FileRecord): Generator<string> {
  for (const { uetr } of payments) if (uetr !== undefined) yield uetr;
}
