/**
 * Copies the private payloads of payments that wait out of their blocks, or fetches them from peers, and deletes them a
 * duplicate window after those payments have ended (docs/internals/storage.md, Payloads of pending payments).
 */
import { hexToBytes } from "@noble/hashes/utils.js";
import { readPending } from "../../../protocol/codec/pending-payment.ts";
import { height as toHeight } from "../../../protocol/consensus/types.ts";
import type { PendingEntry } from "../../../protocol/ledger/state/pending/table.ts";
import { receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import { dayMs, maxScheduleMs } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { retainedBytes, type SignedPayload } from "../../storage/history/retained-payload-store.ts";
import { StorageFaultError } from "../../storage/storage-errors.ts";
import { baseHeight } from "../chain/open-ledger.ts";
import { longWaitMs, maxRetainedMessages, type NeededPayload } from "../execution/needed-payloads.ts";
import { createPeerRanking } from "../peers/ranking.ts";
import type { BackfillOptions } from "./backfill.ts";
import { fetchPayload, type PayloadSource } from "./payload-transfer.ts";

type Options = BackfillOptions & PayloadSource;

/** The files' share of the space that the history can have. */
const volumeShare = 1 / 8;
/** How long after its payments have ended a payload stays even when space is short, ms. */
const minKeepMs = 3_600_000;
/** A payment is scheduled or, for no longer than that, under review, and then queued for one business day. */
const maxWaitMs = maxScheduleMs + 14 * dayMs;
/** Payloads of one sender that a round may fail to get or to store. The next round begins with others. */
const maxMisses = 16;
/** Payloads of one sender in a round, so that a backlog delays neither newer payloads of others nor an erasure. */
const maxTurns = 4_096;
const entriesPerSlice = 1_024;

/** `stop` resolves when no write is under way. */
export function createPayloadRetention(options: Options): { stop(): Promise<void> } {
  const { clock, guard, neededPayloads } = options;
  const { retained } = options.store;
  const noted = new WeakMap<PendingEntry, NeededPayload | undefined>();
  const obtain = createPayloadFinder(options);
  let stopped = false;
  let writing: Promise<void> = Promise.resolve();
  let cancel = clock.after(longWaitMs / 2, run);
  // When their payments ended is not stored, so the files count as needed until this start.
  for (const file of retained.files.values())
    if (!neededPayloads.messages.has(file.name)) {
      const lastNeeded = Math.min(options.view.time, file.time + maxWaitMs);
      neededPayloads.messages.set(file.name, { ...file, lastNeeded });
    }

  async function round(): Promise<void> {
    const { time } = options.view;
    await noteWaiting(options, noted, time);
    const space = measureSpace(options);
    for (const needed of await findObsolete(options, time, space.isShort)) {
      const file = retained.files.get(needed.name);
      if (stopped) return;
      neededPayloads.messages.delete(needed.name);
      if (file) await write(retained.remove(file)).then(() => space.add(file.sender, -file.bytes));
    }
    const misses = new Map<number, number>();
    for (const needed of inTurns(findMissing(options))) {
      if (stopped) break;
      if (misses.get(needed.sender) === maxMisses) continue;
      const payload = await obtain(needed);
      if (payload && !stopped && space.reserve(needed.sender, payload)) await write(retained.save(needed, payload));
      else {
        misses.set(needed.sender, (misses.get(needed.sender) ?? 0) + 1);
        neededPayloads.messages.delete(needed.name);
        neededPayloads.messages.set(needed.name, needed);
      }
    }
    if (!stopped)
      options.observe({ kind: "retained-payloads", bytes: space.used(), missing: findMissing(options).length });
  }

  function write(work: Promise<void>): Promise<void> {
    writing = work;
    return work;
  }

  function run(): void {
    (guard.healthy ? round() : Promise.resolve())
      .catch((error: unknown) => {
        const isFull = error instanceof StorageFaultError && error.fault.kind === "no-space";
        if (!isFull && !guard.report(error)) throw error;
      })
      .then(() => {
        if (!stopped) cancel = clock.after(longWaitMs / 2, run);
      }, options.onFatal);
  }

  return {
    stop() {
      stopped = true;
      cancel();
      return writing.catch(() => {});
    },
  };
}

/** Yields one payload of each sender in turn. */
function* inTurns(payloads: readonly NeededPayload[]): Generator<NeededPayload> {
  let queues = [...Map.groupBy(payloads, ({ sender }) => sender).values()];
  for (let turn = 0; turn < maxTurns && queues.length > 0; turn++) {
    for (const queue of queues) yield queue[turn]!;
    queues = queues.filter(({ length }) => length > turn + 1);
  }
}

/** `noted` saves decoding an entry in every round. */
async function noteWaiting(
  { clock, ledger, neededPayloads }: Options,
  noted: WeakMap<PendingEntry, NeededPayload | undefined>,
  time: number,
) {
  const held = receiptCode("held");
  for (const [i, entry] of ledger().pending.entries().entries()) {
    if (i % entriesPerSlice === entriesPerSlice - 1) await clock.yield();
    const needed = noted.get(entry);
    if (needed) needed.lastNeeded = time;
    else if (entry.reason !== held) noted.set(entry, neededPayloads.note(readPending(entry.bytes), time));
  }
}

/** Returns what is erased, what ended long enough before `now`, and ended ones that are too many. */
async function findObsolete(
  { clock, store, neededPayloads, ledger }: Options,
  now: number,
  isSpaceShort: (sender: number) => boolean,
) {
  const { institutions, duplicateWindow } = ledger().state;
  const all = [...neededPayloads.messages.values()];
  // A quarter goes at once, so that sorting is rare.
  let excess = all.length < maxRetainedMessages ? 0 : all.length - 0.75 * maxRetainedMessages;
  if (excess > 0) all.sort((a, b) => a.lastNeeded - b.lastNeeded);
  const counts = new Map<number, number>();
  for (const { sender } of all) counts.set(sender, (counts.get(sender) ?? 0) + 1);
  const share = maxRetainedMessages / 4 / counts.size;
  const obsolete: NeededPayload[] = [];
  for (const [i, each] of all.entries()) {
    if (i % entriesPerSlice === entriesPerSlice - 1) await clock.yield();
    const isErased = store.archive.isErased(institutions[each.sender]?.bic ?? "", each.time);
    const count = counts.get(each.sender)!;
    const keepMs = isSpaceShort(each.sender) ? minKeepMs : duplicateWindow;
    if (!isErased && each.lastNeeded >= now - (excess > 0 && count > share ? 0 : keepMs)) continue;
    obsolete.push(each);
    counts.set(each.sender, count - 1);
    excess -= 1;
  }
  return obsolete;
}

/** A restored chain has no payloads of the chain before it. */
function findMissing({ neededPayloads, store, view, membership, chain }: Options): NeededPayload[] {
  return [...neededPayloads.messages.values()].filter(
    ({ name, height, zone }) =>
      !store.retained.files.has(name) &&
      height > baseHeight(chain) &&
      membership().storesZone(view.zoneName(zone) ?? ""),
  );
}

/** Half of the space is open to all senders and half is reserved in equal shares. */
function measureSpace({ store, ledger }: Options) {
  const bySender = new Map<number, number>();
  let used = 0;
  function add(sender: number, bytes: number): void {
    used += bytes;
    bySender.set(sender, (bySender.get(sender) ?? 0) + bytes);
  }
  for (const { sender, bytes } of store.retained.files.values()) add(sender, bytes);
  const half = (volumeShare * (store.history.capacityBytes + used)) / 2;
  const share = half / ledger().state.institutions.length;
  return {
    add,
    used: () => used,
    isShort: (sender: number) => used > half / 2 && (bySender.get(sender) ?? 0) > share / 2,
    reserve(sender: number, payload: SignedPayload): boolean {
      const bytes = retainedBytes(payload);
      const fits = used + bytes <= half || (bySender.get(sender) ?? 0) + bytes <= share;
      if (fits) add(sender, bytes);
      return fits;
    },
  };
}

/** Returns a function that reads a payload from its block, or else from the first peer that has it. */
function createPayloadFinder(options: Options) {
  const ranking = createPeerRanking<string>(options.clock);
  return async (needed: NeededPayload): Promise<SignedPayload | undefined> => {
    const own = await options.queries.privatePayload(hexToBytes(needed.name), toHeight(needed.height));
    if (own.kind === "found") return own;
    for (const peer of ranking.order(options.peers())) {
      const payload = await fetchPayload(options, peer, needed);
      ranking.recordReply(peer, payload !== undefined);
      if (payload) return payload;
    }
    return undefined;
  };
}
