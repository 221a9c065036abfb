/** Serves clients' queries for messages, payments, proofs and private payloads, from memory or the log. */

import { createMutex } from "../../../lib/async/mutex.ts";
import { createCache } from "../../../lib/cache.ts";
import { bytesEqual, toHex, viewOf } from "../../../protocol/codec/binary-reader-writer.ts";
import {
  creditTransfer,
  entryLength,
  readersOf,
  recordLength,
  recordsOfMessage,
} from "../../../protocol/codec/payment-message.ts";
import { idOf, pendingId, readPending } from "../../../protocol/codec/pending-payment.ts";
import { encodePrivatePayload } from "../../../protocol/codec/private-payload.ts";
import { type Height, height as toHeight } from "../../../protocol/consensus/types.ts";
import type { BlockOutcome } from "../../../protocol/ledger/block-outcome.ts";
import { findEntryOutcome, isUndecided, readEntryOutcome } from "../../../protocol/ledger/payments/bundle-execution.ts";
import { type MessageOutcome, payloadReaders } from "../../../protocol/ledger/payments/message-outcome.ts";
import { isPending, receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import { messageIdKind } from "../../../protocol/ledger/state/remembered-ids/kinds.ts";
import { noticeBit } from "../../../protocol/ledger/state/remembered-ids/layout.ts";
import {
  findPayment,
  findResolution,
  type PaymentIds,
} from "../../../protocol/ledger/state/remembered-ids/payment-ids.ts";
import type { IdLocation } from "../../../protocol/ledger/state/remembered-ids/store.ts";
import type { ChainView } from "../chain/executed-state-view.ts";
import type { Settlement } from "../execution/settled-block-tracker.ts";
import type { BatchStore } from "../mempool/batches/store.ts";
import type { MessageIndex } from "../mempool/submission/pending-message-index.ts";
import type { DriverContext } from "../options.ts";
import type { MessageState, PaymentState, PrivateResult, ValidatorServices } from "../service-interfaces.ts";
import { createRecentPayments, recordAt } from "./cached-payment-lookup.ts";
import { createMessageReader, type MessageReader, type MessageWithPayload } from "./message-reader.ts";
import {
  createPendingLists,
  findPendingState,
  type PendingLists,
  stateWhenResolved,
  stateWhilePending,
} from "./pending-queries.ts";

export interface QueriesOptions extends Pick<DriverContext, "clock" | "store" | "state" | "ledger"> {
  readonly batches: BatchStore;
  readonly index: MessageIndex;
  readonly settlement: Settlement;
  readonly chain: ChainView;
}

interface ExecutedMessage {
  readonly height: Height;
  readonly outcome: MessageOutcome;
}

export interface Queries
  extends Pick<
    ValidatorServices,
    "message" | "messages" | "payment" | "followUp" | "paidAt" | "findPending" | keyof PendingLists | "privatePayload"
  > {
  /** Returns the executed message with this id; undefined if none is remembered, or its block is gone. */
  executedMessage(institution: number, messageIdHash: Uint8Array): Promise<ExecutedMessage | undefined>;
  /** Returns the block whose execution used up the message's id, even if it is no longer kept here. */
  executedAt(institution: number, messageIdHash: Uint8Array): Height | undefined;
}

/** Newest settled blocks that are searched for a message whose block the caller does not name. */
const recentBlocks = 64;

const countPayments = (messages: readonly MessageOutcome[]) =>
  messages.reduce((sum, { payments }) => sum + payments, 0);

/** Bounds of the outcomes that are kept for feeds, which ask for a block's messages one by one, in 16 blocks at once. */
const cachedOutcomes = { blocks: 32, payments: 256_000 };

/** Returns a function that reads the outcomes of a block's messages; none if the block is gone. */
function createOutcomeReader(settlement: Settlement) {
  const { blocks, payments } = cachedOutcomes;
  const cache = createCache<Height, readonly MessageOutcome[]>(payments, (messages) =>
    Math.max(countPayments(messages), payments / blocks),
  );
  return async (height: Height): Promise<readonly MessageOutcome[]> => {
    const messages = cache.get(height) ?? (await settlement.outcome(height, "none"))?.messages;
    if (messages && !cache.has(height)) cache.set(height, messages);
    return messages ?? [];
  };
}

export function createQueries(options: QueriesOptions): Queries {
  const { clock, store, batches, index, settlement, state } = options;
  const messageReader = createMessageReader(store, batches);
  const readOutcomes = createOutcomeReader(settlement);
  const recentPayments = createRecentPayments(options);

  const findId = (institution: number, messageIdHash: Uint8Array) =>
    store.ids.find(creditTransfer | messageIdKind, institution, messageIdHash, 0) ??
    options.ledger().keptIds.find(institution, messageIdHash);

  function executedAt(institution: number, messageIdHash: Uint8Array): Height | undefined {
    const location = findId(institution, messageIdHash);
    return location && toHeight(location.height);
  }

  const readOutcome = (height: Height) => settlement.outcome(height, "none");

  async function executedMessage(
    institution: number,
    messageIdHash: Uint8Array,
    read = readOutcome,
  ): Promise<ExecutedMessage | undefined> {
    // A bundle leaves no id of its own.
    const height = executedAt(institution, messageIdHash) ?? settlement.heightOfMessage(institution, messageIdHash);
    const block = height === undefined ? undefined : await read(height);
    const outcome = block && findOutcome(block.messages, { institution, messageIdHash })?.outcome;
    return outcome && { height: block.height, outcome };
  }

  async function message(institution: number, messageIdHash: Uint8Array, read = readOutcome): Promise<MessageState> {
    const done = await executedMessage(institution, messageIdHash, read);
    const stateAt = (height: Height, rejected: number, outcome?: MessageOutcome): MessageState => {
      if (height > settlement.height) return { kind: "ordered", height };
      return { kind: "settled", height, outcome, rejected };
    };
    if (done) return stateAt(done.height, done.outcome.payments - done.outcome.settled, done.outcome);
    // Its block may be missing because this validator came by a checkpoint, while a late copy of its batch is held.
    const id = findId(institution, messageIdHash);
    if (id) return stateAt(toHeight(id.height), id.detail);
    const held = index.find(institution, messageIdHash);
    const height = held && state().finalBatches.get(held.batch);
    return height === undefined ? { kind: held ? "pending" : "unknown" } : { kind: "ordered", height };
  }

  async function messages(
    institution: number,
    ids: readonly Uint8Array[],
    signal?: AbortSignal,
  ): Promise<readonly MessageState[]> {
    const states = new Array<MessageState>(ids.length);
    for (const [height, places] of Map.groupBy(ids.keys(), (at) => executedAt(institution, ids[at]!))) {
      signal?.throwIfAborted();
      const time = height === undefined ? undefined : await settlement.timeOf(height);
      const block = time === undefined ? undefined : await readOutcome(height!);
      for (const at of places) {
        const state = await message(institution, ids[at]!, height === undefined ? readOutcome : async () => block);
        // A message that was executed since the grouping has no time yet, and must not read like a pruned one.
        const isNew = state.kind === "settled" && state.height !== height;
        if (!isNew) states[at] = { ...state, time } as MessageState;
        // On a quiet chain, the newest outcomes are older than the ids that the ledger remembers.
        else if (executedAt(institution, ids[at]!) === undefined) states[at] = { kind: "unknown" };
        else states[at] = { kind: "ordered", height: state.height };
      }
    }
    return states;
  }

  /** Finds a payment that used up no id, because it waits or was rejected recently. Searches only memory. */
  async function findUnexecutedPayment(institution: number, ids: PaymentIds): Promise<PaymentState> {
    for await (const { messageIdHash, hash, record, offset } of recentPayments(institution, ids)) {
      const common = { messageIdHash, record };
      const status = await message(institution, messageIdHash);
      if (status.kind === "unknown") continue;
      if (status.kind === "pending") return { kind: "pending", ...common };
      if (status.kind === "ordered") return { kind: "ordered", height: status.height, ...common };
      // The outcome of another message with this id says nothing about the payment.
      if (!status.outcome || !bytesEqual(status.outcome.messageHash, hash)) continue;
      const code = status.outcome.codes[offset] ?? 0;
      if (!isPending(code)) return { kind: "settled", height: status.height, code, ...common };
      const ended = findResolution(store.ids, pendingId(hash, offset));
      if (ended) return readExecutedPayment(options, messageReader, ended);
    }
    return { kind: "unknown" };
  }

  /** Returns the height of the message with this hash, from memory or from the outcomes of recent blocks. */
  async function heightOfHash(hash: Uint8Array): Promise<Height | undefined> {
    const known = settlement.heightOfHash(hash);
    if (known !== undefined) return known;
    const oldest = Math.max(1, store.lowestHeight, settlement.height - recentBlocks + 1);
    for (let at = settlement.height; at >= oldest; at = toHeight(at - 1)) {
      await clock.yield();
      const block = await settlement.outcome(at, "none");
      if (block && findOutcome(block.messages, { name: hash })) return at;
    }
    return undefined;
  }

  async function privatePayload(hash: Uint8Array, of?: Height): Promise<PrivateResult> {
    const height = of ?? (await heightOfHash(hash));
    if (height === undefined || height > settlement.height)
      return { kind: "none", reason: "the message is not settled" };
    const messages = await readOutcomes(height);
    const found = findOutcome(messages, { name: hash });
    const position = found ? countPayments(messages.slice(0, messages.indexOf(found.message))) : 0;
    const whole = found && (await messageReader.readWithPayload(height, found.message.messageHash, position));
    if (!whole) return { kind: "none", reason: "its block is no longer kept here" };
    const { content } = whole;
    if (!content) return { kind: "none", reason: "this validator is not of the message's zone, or keeps it no longer" };
    return payloadOf(options, { ...whole, content }, found);
  }

  return {
    executedMessage,
    executedAt,
    message,
    messages,
    async payment(institution, ids) {
      const known = findByIds(options, messageReader, institution, ids);
      if (known) return known;
      const unpaid = await findUnexecutedPayment(institution, ids);
      // Blocks are executed during that search.
      return findByIds(options, messageReader, institution, ids) ?? unpaid;
    },
    followUp: async (institution, reference) =>
      findByIds(options, messageReader, institution, { reference }) ?? { kind: "unknown" },
    ...createBulkLookups(options),
    ...createPendingLists(options),
    async privatePayload(hash, of) {
      const found = await privatePayload(hash, of);
      return (found.kind === "none" && (await readRetained(options, hash))) || found;
    },
  };
}

/** Returns the payload of a message, or of one entry of a bundle, with those who may read it. */
function payloadOf(
  options: QueriesOptions,
  whole: MessageWithPayload & { readonly content: Uint8Array },
  { outcome: { institution, codes }, message, entry }: FoundOutcome,
): PrivateResult {
  const { store, chain, ledger } = options;
  const { signed, content, items } = whole;
  const owners = ledger().accounts.columns.institution;
  const creditors = payloadReaders(signed, codes, entry, (account) => owners[account]!);
  const bic = chain.directory().institutions[institution]?.bic ?? "";
  if (store.archive.isErased(bic, whole.time)) return { kind: "erased", institution, creditors };
  const zone = chain.zoneName(signed.header.zone);
  if (entry === undefined) return { kind: "found", institution, creditors, zone, content, signed: signed.bytes };
  const item = items[entry];
  return {
    kind: "found",
    institution,
    creditors,
    zone,
    // A client that may read one entry may not read the others.
    content: item ? encodePrivatePayload([item]) : new Uint8Array(0),
    signed: signed.records.subarray(entry * entryLength, (entry + 1) * entryLength),
    laterEntry(name) {
      const found = findOutcome([message], { name }, entry + 1);
      return found && payloadOf(options, whole, found);
    },
  };
}

/** Without the block's receipts, every institution that the message addresses may read its own items. */
async function readRetained({ store, chain }: QueriesOptions, hash: Uint8Array): Promise<PrivateResult | undefined> {
  const kept = await store.retained.read(toHex(hash));
  if (!kept) return undefined;
  const { signed, content, sender: institution } = kept;
  const { accounts, institutions } = chain.directory();
  const records = viewOf(signed.length === entryLength ? signed.subarray(0, recordLength) : recordsOfMessage(signed));
  const readers = Array.from({ length: records.byteLength / recordLength }, (_, i) =>
    readersOf(records, i * recordLength),
  );
  const owners = readers.flat().map((account) => accounts[account]?.institution ?? institution);
  const parties = { institution, creditors: [...new Set(owners)] };
  if (store.archive.isErased(institutions[institution]?.bic ?? "", kept.time)) return { kind: "erased", ...parties };
  return { kind: "found", ...parties, zone: chain.zoneName(kept.zone), signed, content };
}

/** Finds a payment that has used up one of the ids, or holds it while it is pending. */
function findByIds(options: QueriesOptions, reader: MessageReader, institution: number, ids: PaymentIds) {
  const paid = findPayment(options.store.ids, institution, ids);
  const code = paid && paid.detail & noticeBit ? receiptCode("delivered") : 0;
  if (paid) return readExecutedPayment(options, reader, { ...paid, code });
  const entry = options.ledger().pending.index.byPaymentIds(institution, ids);
  return entry && stateWhilePending(readPending(entry.bytes));
}

/** An id is remembered for longer than its block may be kept. */
async function readExecutedPayment(
  { settlement }: QueriesOptions,
  reader: MessageReader,
  { position, code, ...location }: Omit<IdLocation, "detail"> & { readonly code: number },
): Promise<PaymentState> {
  const height = toHeight(location.height);
  const block = await settlement.outcome(height);
  const resolution = block?.resolutions[block.messages.reduce((left, { payments }) => left - payments, position)];
  if (resolution)
    return height > settlement.height ? stateWhilePending(resolution.payment) : stateWhenResolved(resolution, height);
  const found = block && atPosition(block, position);
  const signed = found && (await reader.readSigned(height, found.message.messageHash, position));
  const known = height > settlement.height ? { kind: "ordered" as const } : { kind: "settled" as const, code };
  if (!found || !signed) return { ...known, height, messageIdHash: new Uint8Array(32), record: new Uint8Array(0) };
  const { message, offset } = found;
  const { messageIdHash } = message.entries ? readEntryOutcome(message.entries, message.codes, offset) : message;
  // The id of a number does not say why its record moved no money.
  const receipt = known.kind === "settled" && { code: message.codes[offset] ?? code };
  return { ...known, ...receipt, height, messageIdHash, record: recordAt(signed, offset) };
}

/** Payments looked up before yielding to the event loop. Each may read a page from the disk. */
export const lookupsPerSlice = 64;

function createBulkLookups(options: QueriesOptions): Pick<Queries, "paidAt" | "findPending"> {
  const { clock, store, ledger } = options;
  // Callers take turns by the slice, so that many of them do not delay consensus, nor a large file a single payment.
  const slices = createMutex();
  async function lookUp<Id, Result>(ids: readonly Id[], find: (id: Id) => Result): Promise<Result[]> {
    const results: Result[] = [];
    const lookUpSlice = () => results.push(...ids.slice(results.length, results.length + lookupsPerSlice).map(find));
    lookUpSlice();
    while (results.length < ids.length) await slices(() => clock.yield().then(lookUpSlice));
    return results;
  }
  return {
    findPending: (ids) => lookUp(ids, (id) => findPendingState(options, id)),
    paidAt: (institution, payments) =>
      lookUp(payments, (ids) => {
        const height = findPayment(store.ids, institution, ids)?.height ?? 0;
        const entry = height > 0 ? undefined : ledger().pending.index.byPaymentIds(institution, ids);
        return { height, pendingId: entry && idOf(readPending(entry.bytes)) };
      }),
  };
}

/** Returns the message and the payment in it at a position of a block, counted over the executed messages. */
function atPosition(
  block: BlockOutcome,
  position: number,
): { readonly message: MessageOutcome; readonly offset: number } | undefined {
  let first = 0;
  for (const message of block.messages) {
    if (position < first + message.payments) return { message, offset: position - first };
    first += message.payments;
  }
  return undefined;
}

/** An outcome and its location: a message of the block, or an entry of a bundle in it. */
interface FoundOutcome {
  readonly outcome: MessageOutcome;
  readonly message: MessageOutcome;
  readonly entry: number | undefined;
}

/**
 * Finds a message by its institution and id, or by name: its hash, or an entry's. A bundle itself has no name. Its
 * entries before `firstEntry` are not searched.
 */
export function findOutcome(
  messages: readonly MessageOutcome[],
  query: { readonly institution?: number; readonly messageIdHash?: Uint8Array; readonly name?: Uint8Array },
  firstEntry = 0,
): FoundOutcome | undefined {
  const { institution, messageIdHash, name } = query;
  for (const message of messages) {
    const entry = findEntryOutcome(message, query, firstEntry);
    if (message.entries && entry >= 0)
      return { outcome: readEntryOutcome(message.entries, message.codes, entry), message, entry };
    if (institution !== undefined && message.institution !== institution) continue;
    if (isUndecided(message) || (message.entries && name)) continue;
    const matches = name
      ? bytesEqual(message.messageHash, name)
      : messageIdHash && bytesEqual(message.messageIdHash, messageIdHash);
    if (matches) return { outcome: message, message, entry: undefined };
  }
  return undefined;
}
