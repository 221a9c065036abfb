/** Answers the read calls of the settlement service from a snapshot. */

import { Code } from "@connectrpc/connect";
import { bytesEqual, matchesAt } from "../../protocol/codec/binary-reader-writer.ts";
import {
  entryLength,
  multipleInstitutions,
  readRecord,
  recordLength,
  recordOffset,
} from "../../protocol/codec/payment-message.ts";
import { encodePrivatePayload, hasPrivatePayload } from "../../protocol/codec/private-payload.ts";
import { height as toHeight, zeroDigest } from "../../protocol/consensus/types.ts";
import type { FollowedChain } from "../../protocol/crypto/followed-chain.ts";
import { outcomesOf } from "../../protocol/ledger/payments/bundle-execution.ts";
import { receiverOfRecord } from "../../protocol/ledger/payments/funding.ts";
import { payloadReaders } from "../../protocol/ledger/payments/message-outcome.ts";
import { receiptsOf } from "../../protocol/ledger/proofs/block-range.ts";
import { encodeRange, type RangeBlock } from "../../protocol/ledger/proofs/block-range-codec.ts";
import { checkPaths, encodeProof } from "../../protocol/ledger/proofs/settlement-proof.ts";
import {
  encodeHandover,
  type Handover,
  newestHandovers,
  type ReceiptProof,
} from "../../protocol/ledger/proofs/settlement-proof-codec.ts";
import { encodeGenesis } from "../../protocol/ledger/state/genesis.ts";
import { isPending, isReceived, receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import { noChainReceipts } from "../../protocol/ledger/trees/chain-receipts.ts";
import { receiptLeaves, receiptsRoot } from "../../protocol/ledger/trees/receipt-tree.ts";
import { findOutcome } from "../../validator/driver/queries/payment-queries.ts";
import { stateWhenResolved } from "../../validator/driver/queries/pending-queries.ts";
import {
  BlockPrunedError,
  type MessageState,
  type PaymentState,
  type PendingState,
  type PrivateResult,
  type ProofResult,
  type RangeQuery,
  type RangeResult,
  type ReceivedQuery,
  type SettledBlock,
} from "../../validator/driver/service-interfaces.ts";
import { retryLater } from "../../validator/rpc/errors.ts";
import { mapConcurrently } from "../stores/object-store.ts";
import { blockOutcomes, concernsBanks, type PaymentReceipt, paymentReceipts, supersedes } from "./block-contents.ts";
import { type HeightSpan, mayInvolve, walkCatalog } from "./catalog.ts";
import { indexHash, searchIndex } from "./id-index.ts";
import { type DataKeys, dataOwner } from "./personal-data.ts";
import { chunksOfSegment, readItems } from "./private-items.ts";
import { hasExpired } from "./retention.ts";
import { type ArchiveSnapshot, segmentAt } from "./snapshot.ts";

const outcomeCache = new WeakMap<RangeBlock, ReturnType<typeof blockOutcomes>>();

/** A gateway asks for the entries of one block one after another. */
function cachedOutcomes(block: RangeBlock, { directory }: ArchiveSnapshot) {
  const outcomes = outcomeCache.get(block) ?? blockOutcomes(block, directory);
  outcomeCache.set(block, outcomes);
  return outcomes;
}

/**
 * Returns the first match in the blocks that the index names. An id may be used again after the duplicate window, so
 * the order is: settled before rejected, then the newest, as at validators.
 */
async function search<Found>(
  snapshot: ArchiveSnapshot,
  hash: Uint8Array,
  { sender, withoutSenders, skipsUnpaid }: Pick<ReceivedQuery, "sender" | "withoutSenders" | "skipsUnpaid">,
  match: (block: RangeBlock, settled: boolean) => Found | undefined,
) {
  const { head, blobs } = snapshot;
  if (head.indexed < head.height)
    throw retryLater(
      Code.Unavailable,
      `the archive's index has reached block ${head.indexed} of ${head.height}`,
      10_000,
    );
  // Each hit costs the read of a block.
  const hits = (await searchIndex(blobs, head.index, hash))
    .filter((hit) => sender === undefined || hit.sender === (sender & 0xffff))
    .filter((hit) => !withoutSenders?.has(hit.sender) && (hit.settled || !skipsUnpaid));
  hits.sort((a, b) => Number(b.settled) - Number(a.settled) || b.height - a.height);
  for (const { height, settled } of hits) {
    const block = await snapshot.blockAt(height);
    const found = block && match(block, settled);
    if (block && found) return { ...found, block };
  }
  return undefined;
}

export async function findArchivedMessage(
  snapshot: ArchiveSnapshot,
  institution: number,
  messageIdHash: Uint8Array,
): Promise<MessageState> {
  const found = await search(snapshot, indexHash("message", messageIdHash), { sender: institution }, (block, settled) =>
    cachedOutcomes(block, snapshot)
      .values()
      .flatMap((message) => (institution === multipleInstitutions ? [message] : outcomesOf(message)))
      .find(
        (each) =>
          each.institution === institution &&
          each.codes.some(supersedes) === settled &&
          bytesEqual(each.messageIdHash, messageIdHash),
      ),
  );
  if (!found) return { kind: "unknown" };
  const { block, ...outcome } = found;
  const rejected = outcome.payments - outcome.settled;
  return { kind: "settled", height: toHeight(block.height), time: block.time, outcome, rejected };
}

/** Prefers a payment that settled, then one with the UETR. */
export async function findArchivedPayment(snapshot: ArchiveSnapshot, query: ReceivedQuery, receiver?: number) {
  const ownerOf = (account: number) => snapshot.directory.owners[account];
  const isTheirs = ({ sender, record }: PaymentReceipt) =>
    sender === (query.sender ?? sender) &&
    !query.withoutSenders?.has(sender) &&
    (receiver === undefined || receiverOfRecord(ownerOf, sender, readRecord(record, 0)) === receiver);
  const found = await mapConcurrently(["uetr", "reference"] as const, async (kind) => {
    const id = query[kind];
    if (!id) return undefined;
    const findBest = (ignored: readonly number[]) =>
      search(snapshot, indexHash(kind, id), query, (block, settled) =>
        pickReceipt(
          paymentReceipts(block)
            .filter((each) => isReceived(each.code) === settled && matchesAt(each.record, recordOffset[kind], id, 16))
            .filter((each) => isTheirs(each) && !ignored.includes(each.code))
            .toArray(),
        ),
      );
    // The copy of a pending payment says nothing about it, and the ledger does not check whether a refused one is a copy.
    const newest = await findBest([receiptCode("duplicate-pending")]);
    if (newest?.code !== receiptCode("refused")) return newest;
    const judged = await findBest([receiptCode("duplicate-pending"), newest.code]);
    return judged && isPending(judged.code) ? judged : newest;
  });
  const known = found.filter((each) => each !== undefined);
  const best = known.find(({ code }) => isReceived(code)) ?? known.find(({ code }) => isPending(code)) ?? known[0];
  return best && { ...best, height: toHeight(best.block.height), state: stateOf(best, best.block.height) };
}

/** Finds the record with a follow-up's number, whatever became of it. */
export async function findArchivedFollowUp(
  snapshot: ArchiveSnapshot,
  sender: number,
  reference: Uint8Array,
): Promise<PaymentState> {
  const hasNumber = (each: PaymentReceipt) =>
    each.sender === sender && matchesAt(each.record, recordOffset.reference, reference, 16);
  const found = await search(snapshot, indexHash("reference", reference), { sender }, (block) =>
    paymentReceipts(block).filter(hasNumber).toArray().at(-1),
  );
  return found ? stateOf(found, found.block.height) : { kind: "unknown" };
}

/** Of one block's receipts with an id, returns the one that leaves a payment pending, or else the last. */
function pickReceipt(receipts: readonly PaymentReceipt[]): PaymentReceipt | undefined {
  const newest = receipts.findLast(({ code }) => isPending(code));
  const isOpen = newest && !receipts.some(({ resolution, id }) => resolution && bytesEqual(id!, newest.id!));
  return isOpen ? newest : receipts.at(-1);
}

function stateOf({ code, messageIdHash, record, resolution }: PaymentReceipt, height: number): PaymentState {
  if (resolution) return stateWhenResolved(resolution, height);
  if (isPending(code)) return { kind: "pending", messageIdHash, record };
  return { kind: "settled", height: toHeight(height), code, messageIdHash, record };
}

export async function findArchivedPending(snapshot: ArchiveSnapshot, id: Uint8Array): Promise<PendingState> {
  const found = await search(snapshot, indexHash("pending", id), {}, (block, isResolved) =>
    paymentReceipts(block).find((each) => each.id && isPending(each.code) !== isResolved && bytesEqual(each.id, id)),
  );
  if (!found?.resolution) return { kind: found ? "pending" : "unknown" };
  return { kind: "resolved", height: found.block.height, code: found.code, reasonCode: found.resolution.reasonCode };
}

/** Returns the handovers for a reader who trusts the set of epoch `from`. */
function handoversFrom({ handovers, newest }: ArchiveSnapshot, from: number): readonly Handover[] {
  return newestHandovers(handovers.filter(({ header }) => header.epoch > from && header.epoch < newest.header.epoch));
}

/** Links a block to the newest archived header; undefined if it is not archived. */
export async function proveArchivedBlock(snapshot: ArchiveSnapshot, height: number, from: number) {
  if (height < snapshot.head.from || height > snapshot.head.height) return undefined;
  return { ...(await snapshot.proofAt(height)), handovers: handoversFrom(snapshot, from) };
}

/** Links a receipt to the newest archived header. */
export async function proveArchived(
  snapshot: ArchiveSnapshot,
  receipt: ReceiptProof | undefined,
  from: number,
): Promise<ProofResult> {
  const { head, directory, directoryPath } = snapshot;
  const none = {
    kind: "none",
    reason: `no such payment settled in the archived blocks ${head.from} to ${head.height}`,
  } as const;
  if (!receipt || receipt.height < head.from || receipt.height > head.height) return none;
  const payment = readRecord(receipt.record, 0);
  if (Math.max(payment.debtor, payment.creditor) >= directory.owners.length) return none;
  const parties = { ...directory.parties(payment), path: directoryPath };
  const proof = {
    ...receipt,
    ...(await snapshot.proofAt(receipt.height)),
    parties,
    handovers: handoversFrom(snapshot, from),
  };
  return checkPaths(proof) === undefined ? { kind: "proof", bytes: encodeProof(proof) } : none;
}

/** Returns the rest of the stored range with this height, under the newest archived header. */
export async function readArchivedRange(
  snapshot: ArchiveSnapshot,
  { genesis }: FollowedChain,
  { first, fromEpoch, knownDirectory, withEarlierGeneses }: RangeQuery,
): Promise<RangeResult | undefined> {
  const { head, blobs, directory, directoryRef, directoryPath } = snapshot;
  const start = (genesis.restored?.height ?? 0) + 1;
  // Blocks from before a restore are served too. The very first range verifies only with the earlier genesis documents.
  if (first === 1 && start > 1 && !withEarlierGeneses) throw new BlockPrunedError(Math.max(start, head.from));
  if (first < head.from) throw new BlockPrunedError(head.from);
  if (first > head.height) return undefined;
  const { range } = await segmentAt(snapshot, first);
  const earlier = withEarlierGeneses ? head.geneses.slice(0, -1) : [];
  const earlierGeneses = await Promise.all(earlier.map((ref) => blobs.bytes(ref)));
  const document = first === start ? encodeGenesis(genesis) : first === 1 ? earlierGeneses[0] : undefined;
  return {
    earlierGeneses,
    range: encodeRange({
      first,
      last: range.last,
      genesis: document ?? new Uint8Array(0),
      blocks: (await snapshot.blocksOf(range)).filter(({ height }) => height >= first),
      firstPath: (await snapshot.proofAt(first)).history.era,
      proof: await snapshot.proofAt(range.last),
    }),
    handovers: handoversFrom(snapshot, fromEpoch).map(encodeHandover),
    directory: bytesEqual(knownDirectory, directory.leaf) ? new Uint8Array(0) : await blobs.bytes(directoryRef),
    directoryPath,
  };
}

/** Yields the blocks of all banks, and always the newest archived one. */
export async function* archivedSettlements(
  snapshot: ArchiveSnapshot,
  fromHeight: number,
): AsyncGenerator<SettledBlock> {
  const { head, blobs, directory } = snapshot;
  const from = fromHeight === 0 ? head.height : fromHeight;
  if (from < head.from) throw new BlockPrunedError(head.from);
  if (from > head.height) return;
  const toSettled = (block: RangeBlock): SettledBlock => {
    const { messages, governance, height, time } = receiptsOf(block);
    const root = receiptsRoot(receiptLeaves(messages, governance, block));
    return {
      height: toHeight(height),
      time,
      view: 0,
      epoch: 0,
      block: zeroDigest,
      receiptsRoot: root,
      messages: blockOutcomes(block, directory),
      resolutions: block.resolutions,
      notifications: block.notifications,
    };
  };
  const isWanted = (span: HeightSpan) => span.last >= from && mayInvolve(span, undefined);
  for await (const { ranges } of walkCatalog(blobs, head.catalog, isWanted))
    for (const range of ranges.filter(isWanted))
      for (const block of await snapshot.blocksOf(range))
        if (block.height >= from && block.height < head.height && concernsBanks(block)) yield toSettled(block);
  yield toSettled(
    (await snapshot.blockAt(head.height)) ?? {
      height: head.height,
      time: head.time,
      messages: [],
      governance: [],
      ...noChainReceipts,
    },
  );
}

/** `name`: the hash of a message or of a bundle's entry. */
export async function readArchivedPrivate(
  snapshot: ArchiveSnapshot,
  openKey: DataKeys["open"],
  name: Uint8Array,
  height: number,
): Promise<PrivateResult> {
  const block = await snapshot.blockAt(height);
  const outcomes = block ? cachedOutcomes(block, snapshot) : [];
  const found = findOutcome(outcomes, { name });
  if (!block || !found) return { kind: "none", reason: `the archive has no such message at height ${height}` };
  const { institution, codes, payments } = found.outcome;
  const at = outcomes.indexOf(found.message);
  const whole = block.messages[at]!.signed;
  const creditors = payloadReaders(whole, codes, found.entry, (account) => snapshot.directory.owners[account] ?? -1);
  const owner = dataOwner(block.time, institution, snapshot.directory);
  if (hasExpired(snapshot.head.expiredBefore, owner)) return { kind: "erased", institution, creditors };
  const offset = found.entry ?? 0;
  const records = whole.records.subarray(offset * entryLength);
  const signed = found.entry === undefined ? whole.bytes : records.subarray(0, entryLength);
  if (!hasPrivatePayload(whole)) return { kind: "found", content: new Uint8Array(0), signed, institution, creditors };
  const first = outcomes.slice(0, at).reduce((sum, each) => sum + each.payments, offset);
  const wanted = Array.from({ length: payments }, (_, index) => ({
    position: first + index,
    record: records.subarray(index * recordLength, (index + 1) * recordLength),
  }));
  const chunks = await chunksOfSegment(snapshot, owner, height);
  const items = await readItems(snapshot, openKey, chunks, { owner, height, wanted });
  if (items === "erased") return { kind: "erased", institution, creditors };
  if (items === "absent")
    return { kind: "none", reason: "its private payload is of another zone, or no validator has supplied it yet" };
  return { kind: "found", content: encodePrivatePayload(items), signed, institution, creditors };
}
