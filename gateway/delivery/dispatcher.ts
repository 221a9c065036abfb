/**
 * Turns agreed blocks into entries of the institutions' feeds: payments to them, and reports on what they sent. Each
 * feed follows the chain at its own pace, so nobody waits for the deliveries of others. The record follows the slowest
 * feed: after a crash blocks are taken again, and feeds skip the entries that they have.
 */

import type { Logger } from "pino";
import { toHex } from "../../protocol/codec/bytes.ts";
import type { MessageOutcome, SettledBlock } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { Validator } from "../chain/client.ts";
import type { Directory } from "../chain/directory.ts";
import { paidBy } from "../chain/messages.ts";
import type { OpenedMessage } from "../chain/private-payloads.ts";
import { reportVersionFor, writeStatusReport } from "../iso20022/pacs002.ts";
import { REASONS } from "../iso20022/reasons.ts";
import type { Metrics } from "../runtime/metrics.ts";
import { inTurns, workFor } from "../runtime/scheduler.ts";
import { type Part, stateOf } from "../store/file-states.ts";
import { isPaid, type PartState } from "../store/message-state.ts";
import type { FileRecord, HeardMessage } from "../store/records.ts";
import type { Intake, SettledMessage, Taken } from "../store/store.ts";
import { fileOfMessage, partOfFile } from "../submission/rebuild.ts";
import { lookUp, lookUpOutlived } from "../submission/reconciliation.ts";
import { reportOn } from "../submission/status.ts";
import type { Files } from "../submission/submit.ts";
import { deliveryEntry, type Place } from "./deliveries.ts";
import type { Feed } from "./feed.ts";
import { createSearch, groupsOf, type Search, type SearchOptions, Stopped } from "./message-fetcher.ts";
import type { Owed, Unsettled } from "./pending-reports.ts";

/** Most blocks, and messages in them, that a feed may be behind before no further block is taken. */
const MOST_BEHIND = 100_000;

export interface Feeds {
  /** Settled payments to the institution. */
  readonly feed: Feed;
  /** Final status reports on the messages that the institution sent. */
  readonly reports: Feed;
}

export interface SettlingOptions {
  readonly validators: readonly Validator[];
  /** By BIC. Others may join between two blocks: they get the next one. */
  readonly institutions: ReadonlyMap<string, Feeds>;
  readonly owed: Owed;
  readonly directory: () => Directory | undefined;
  readonly intake: Intake;
  readonly metrics: Metrics;
  readonly log: Logger;
  /** Milliseconds. */
  readonly submitTimeout: number;
  /** The files that this gateway takes. */
  readonly files: () => Pick<Files, "isBeingSent">;
  readonly signal: AbortSignal;
  /** What feeds wait for before they get their first entry. */
  readonly held?: ReadonlyMap<Feed, Promise<void>>;
}

export interface Settling {
  /**
   * Returns up to which time of acceptance messages have got into blocks, ms since the Unix epoch; 0 before the first
   * block. It is the time of the newest block, or of the newest file that this block settled: others may wait in
   * queues.
   */
  readonly reached: () => number;
  /** Takes the next agreed block; resolves when another one may follow. */
  take(block: SettledBlock): Promise<void>;
  /** Does the same with a block that the intake has taken before, and only these feeds need. */
  repeat(block: SettledBlock): Promise<void>;
  /** Notes that the blocks before the next one are missing. */
  missed(): void;
  /** Rejects when a block's processing has failed for good. */
  readonly failed: Promise<never>;
  /** Resolves when no work is left, which is soon after the signal aborts. */
  ended(): Promise<void>;
}

/** Tells the platform's team about messages that are not delivered. */
const tellingOf = ({ metrics, log }: SettlingOptions): Pick<SearchOptions, "onLost" | "onWaiting"> => ({
  onLost(message) {
    metrics.deliveries.inc({ kind: "undeliverable" });
    log.error({ message }, "no validator has the settled message any more: it was not delivered");
  },
  onWaiting(messages, height) {
    log.warn({ messages, height: Number(height) }, "no validator serves settled messages: feeds wait for them");
  },
});

export function createSettling(options: SettlingOptions): Settling {
  const { institutions, owed, intake, metrics, signal } = options;
  /** The last work queued for each feed. */
  const last = new Map<Feed, Promise<void>>(options.held);
  /** Blocks being processed, oldest first. */
  const behind: Promise<void>[] = [];
  /** Number of these blocks and of their messages. */
  let size = 0;
  let isAfterGap = false;
  let reached = 0;
  const failed = Promise.withResolvers<never>();
  // The caller awaits `failed`; without one, its rejection must not crash the process.
  failed.promise.catch(() => {});
  const messages = createSearch({ ...options, ...tellingOf(options), retryMs: 250 });

  const bicOf = (institution: number) => options.directory()?.institutions.get(institution)?.bic ?? "";
  /** Gives a sender's settlements a share of the time of their own, so that they do not delay its new files. */
  const workOf = <Result>(sender: number, work: () => Result) => workFor(`${bicOf(sender)} settled`, work);

  /** Queues work for a feed, and makes the added entries durable after it. */
  function next(feed: Feed, work: () => Promise<void>): Promise<void> {
    const done = (last.get(feed) ?? Promise.resolve()).then(work).then(() => feed.flush());
    last.set(feed, done);
    return done;
  }

  async function deliver(feed: Feed, creditor: number, block: SettledBlock, credited: readonly Placed[]) {
    for (const group of groupsOf(credited)) {
      const outcomes = group.map(outcomeOf);
      const opened = await workOf(creditor, () => messages.open(outcomes, block.height));
      for (const [index, { outcome, position }] of group.entries())
        await workOf(outcome.institution, () => append(feed, creditor, { block, position }, outcome, opened[index]));
      messages.close(outcomes);
      // Flushed here because the next messages may take long to find.
      await feed.flush();
    }
  }

  async function append(
    feed: Feed,
    creditor: number,
    place: Place,
    outcome: MessageOutcome,
    opened: OpenedMessage | undefined,
  ): Promise<void> {
    const directory = options.directory();
    if (directory === undefined || opened === undefined) return;
    const entry = await inTurns(deliveryEntry(outcome, opened, creditor, place, directory));
    if (entry !== undefined && (await feed.add(entry))) metrics.deliveries.inc({ kind: entry.kind });
  }

  /** Reports a message's outcome to its sender: the same entry at every gateway, whichever took the file. */
  async function report(feed: Feed, { block, position }: Place, file: FileRecord, state: PartState): Promise<void> {
    if (signal.aborted) throw new Stopped();
    const status = await inTurns(reportOn(file, { parts: [state] }, "now"));
    const kind = "pacs.002";
    const added = await feed.add({
      kind,
      height: Number(block.height),
      position,
      name: reportVersionFor(file.version),
      messageId: status.messageId,
      from: bicOf(file.institution),
      settled: new Date(Number(block.time)).toISOString(),
      uetrs: uetrsOf(file),
      xml: writeStatusReport(status),
    });
    if (added) metrics.deliveries.inc({ kind });
  }

  async function reportSettled(feed: Feed, block: SettledBlock, sent: readonly Placed[]): Promise<void> {
    const [height, time] = [Number(block.height), Number(block.time)];
    for (const group of groupsOf(sent)) {
      const files = await filesOf(group.map(outcomeOf), block, options, messages);
      for (const [index, { outcome, position }] of group.entries()) {
        const [file, state] = [files[index], { kind: "settled", height, time, reasons: outcome.reasons } as const];
        if (file !== undefined) await report(feed, { block, position }, file, state);
      }
    }
  }

  async function reportUnsettled(feed: Feed, block: SettledBlock, unsettled: readonly Unsettled[]): Promise<void> {
    for (const { part, position, judge } of unsettled) {
      const state = await judge();
      const file = await fileOf(part, intake);
      if (state !== undefined && file !== undefined) await report(feed, { block, position }, file, state);
    }
  }

  /** Queues everything that follows from a block, feed by feed. */
  function* consequences(block: SettledBlock, unsettled: readonly Unsettled[]): Generator<Promise<void>> {
    const reportsOf = (sender: number) => institutions.get(bicOf(sender))?.reports;
    for (const [sender, sent] of placedBy(block, ({ institution }) => [institution])) {
      const reports = reportsOf(sender);
      if (reports) yield next(reports, () => workOf(sender, () => reportSettled(reports, block, sent)));
    }
    for (const [sender, own] of Map.groupBy(unsettled, ({ part }) => part.institution)) {
      const reports = reportsOf(sender);
      yield reports
        ? next(reports, () => workOf(sender, () => reportUnsettled(reports, block, own)))
        : workOf(sender, () => owed.keep(bicOf(sender), block.height, own));
    }
    for (const [creditor, credited] of placedBy(block, ({ creditors }) => creditors)) {
      const feed = institutions.get(bicOf(creditor))?.feed;
      if (feed === undefined) continue;
      const [first = []] = groupsOf(credited);
      const opened = workOf(creditor, () => messages.ahead(first.map(outcomeOf), block.height));
      yield next(feed, () => deliver(feed, creditor, block, credited).finally(opened));
    }
  }

  /** Queues the consequences, and what is to be done after them. Resolves when another block may follow. */
  async function follow(block: SettledBlock, unsettled: readonly Unsettled[], record?: () => Promise<void>) {
    const own = 1 + block.messages.length;
    size += own;
    const done = Promise.all([behind.at(-1), ...consequences(block, unsettled)]).then(async () => {
      await record?.();
      behind.shift();
      size -= own;
    });
    done.catch(failed.reject);
    behind.push(done);
    while (size > MOST_BEHIND) await behind[0];
  }

  return {
    reached: () => reached,
    missed() {
      isAfterGap = true;
    },
    async take(block) {
      const { untold, givenUp } = await lookUpOutlived(options, block, isAfterGap);
      if (signal.aborted) return;
      const [height, time] = [Number(block.height), Number(block.time)];
      const taken = intake.take(height, time, block.messages.map(settledMessage), untold);
      isAfterGap = false;
      if (taken === undefined) return;
      for (const { received } of taken.finished)
        metrics.settlement.observe(Math.max(0, (Date.now() - received) / 1000));
      reached = taken.finished.reduce((newest, { received }) => Math.max(newest, received), 0) || time;
      await follow(block, unsettledIn(options, block, taken, givenUp), async () => {
        await taken.record();
        metrics.height.set(height);
      });
    },
    repeat: async (block) => follow(block, await owed.of(institutions.keys(), block.height)),
    failed: failed.promise,
    async ended() {
      await Promise.allSettled([...last.values(), ...behind]);
    },
  };
}

/** Returns the messages that have become final, or may have, with a block that does not have them. */
function unsettledIn(
  options: SettlingOptions,
  block: SettledBlock,
  { expired, rivalled }: Taken,
  givenUp: ReadonlySet<string>,
): readonly Unsettled[] {
  const outlived = { kind: "expired", height: Number(block.height), time: Number(block.time) } as const;
  return [
    ...expired.map((part) => ({ part, judge: async () => outlived })),
    ...rivalled.map((part) => ({ part, judge: () => settleRivalry(options, part, block) })),
  ]
    .map((one, at) => ({ ...one, position: block.messages.length + at }))
    .filter(({ part }) => !givenUp.has(part.hash));
}

/** Two gateways took files under one message id: if the other's payments were made, this gateway's never will be. */
async function settleRivalry(
  options: SettlingOptions,
  rivalled: Part,
  block: SettledBlock,
): Promise<PartState | undefined> {
  if ((await lookUp(options, rivalled, block)) !== "others") return undefined;
  const { institution, messageId, part } = rivalled;
  const refusal = { code: "DU01", message: REASONS.DU01 };
  await options.intake.answer(institution, messageId, [{ part, ...refusal }]);
  return { kind: "refused", ...refusal };
}

const settledMessage = ({ institution, messageKey, reasons, message }: MessageOutcome): SettledMessage => ({
  outcome: [institution, toHex(messageKey), reasons],
  hash: toHex(message),
});

/**
 * Returns the part of this gateway's file that a settled message is; undefined for another gateway's message. A file
 * that had left memory when the block was taken gets its outcome here.
 */
async function ownPart(
  { institution, messageKey, message, reasons }: MessageOutcome,
  block: SettledBlock,
  options: SettlingOptions,
): Promise<Part | undefined> {
  const own = await options.intake.part(institution, toHex(messageKey));
  if (own?.hash === toHex(message)) {
    await options.intake.catchUp(Number(block.height), Number(block.time), [institution, own.key, reasons]);
    return own;
  }
  // Payments that were not made may have been now, in other words.
  if (own !== undefined && !isPaid(stateOf(own))) await lookUp(options, own, block);
  return undefined;
}

/**
 * Returns the files of settled messages: this gateway's from its own records, others as read from the chain. A message
 * that expired and came in a later block has none, because its sender has the final report already.
 */
async function filesOf(
  outcomes: readonly MessageOutcome[],
  block: SettledBlock,
  options: SettlingOptions,
  messages: Search,
): Promise<readonly (FileRecord | undefined)[]> {
  const { intake } = options;
  const own = await Promise.all(outcomes.map((outcome) => ownPart(outcome, block, options)));
  const isTold = own.map((part) => part !== undefined && stateOf(part).kind === "expired");
  const files = await Promise.all(own.map((part, at) => (isTold[at] ? undefined : part && fileOf(part, intake))));
  const others = outcomes.filter((_, at) => files[at] === undefined && !isTold[at]);
  if (others.length === 0) return files;
  const opened = await messages.open(others, block.height);
  messages.close(others);
  const heard = await Promise.all(
    others.map(({ message }, at) => opened[at] && inTurns(fileOfMessage(opened[at], toHex(message)))),
  );
  await intake.hear(
    others.flatMap((outcome, at) => {
      const [file, message] = [heard[at], opened[at]];
      return file && message ? [{ ...file, outcome: outcomeToKeep(outcome, message, block, intake) }] : [];
    }),
  );
  const next = heard.values();
  return files.map((file, at) => file ?? (isTold[at] ? undefined : next.next().value));
}

/** Returns an outcome that the chain may forget: all payments rejected, or the first other outcome after that. */
function outcomeToKeep(
  { institution, messageKey, settled, reasons }: MessageOutcome,
  { message, items }: OpenedMessage,
  { height, time }: SettledBlock,
  intake: Intake,
): HeardMessage["outcome"] {
  const key = toHex(messageKey);
  if (settled > 0 && !intake.wasRejected(institution, key)) return undefined;
  const place = { height: Number(height), time: Number(time) };
  return { ...place, key, paid: paidBy(message.records, items), reasons: Buffer.from(reasons).toString("base64") };
}

async function fileOf({ file, part }: Part, intake: Intake): Promise<FileRecord | undefined> {
  const record = await intake.record(file);
  return record && inTurns(partOfFile(record, part));
}

/** A message with its position in the block. */
interface Placed {
  readonly outcome: MessageOutcome;
  readonly position: number;
}

const outcomeOf = ({ outcome }: Placed): MessageOutcome => outcome;

/** Groups a block's messages, in order, by the institutions that each concerns. */
function placedBy(
  { messages }: SettledBlock,
  concerns: (outcome: MessageOutcome) => readonly number[],
): ReadonlyMap<number, readonly Placed[]> {
  const placed = new Map<number, Placed[]>();
  for (const [position, outcome] of messages.entries())
    for (const institution of concerns(outcome)) {
      const own = placed.get(institution) ?? [];
      own.push({ outcome, position });
      placed.set(institution, own);
    }
  return placed;
}

function* uetrsOf({ payments }: FileRecord): Generator<string> {
  for (const { uetr } of payments) if (uetr !== undefined) yield uetr;
}
