/**
 * The list of recalls that may still be unfinished, so that a gateway finds them without reading old blocks. Like the
 * index it is derived from the blocks, and rebuilt with it. It only names candidates: a payment can also end unpaid,
 * and its receiver may answer on another chain. Gateways read each case from its follow-ups.
 */

import { toHex, viewOf } from "../../protocol/codec/binary-reader-writer.ts";
import { followUpCodeOf, maxListedRecalls, noticeRoleOf, originalIdOf } from "../../protocol/codec/follow-up.ts";
import { type PaymentRecord, readRecord, recordLength, strideOf } from "../../protocol/codec/payment-message.ts";
import { isNumberedAt } from "../../protocol/codec/record-types.ts";
import type { RangeBlock } from "../../protocol/ledger/proofs/block-range-codec.ts";
import { isReceived } from "../../protocol/ledger/state/receipt-codes.ts";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { ObjectStore } from "../stores/object-store.ts";
import { type BlobReader, type BlobRef, createPack } from "./blobs.ts";

/** A numbered return that has settled, or a numbered notice that was delivered. `time`: ms since the Unix epoch. */
export interface BookedFollowUp {
  readonly record: PaymentRecord;
  readonly height: number;
  readonly time: number;
}

interface ListedRecall extends Pick<PaymentRecord, "debtor" | "creditor"> {
  /** The payment's id in the ledger, hexadecimal. */
  readonly original: string;
  readonly occurrence: number;
  readonly number: number;
  readonly height: number;
  /** The block with its refusal, a return or a newer recall of its payment. */
  readonly end?: Omit<BookedFollowUp, "record"> | undefined;
}

export interface RecallList {
  /** Oldest first. */
  readonly recalls: readonly ListedRecall[];
  /** The accounts of recalls that had to make room for newer ones of their sender, each pair once. */
  readonly crowdedOut: readonly Pick<PaymentRecord, "debtor" | "creditor">[];
}

/** `height`: of the newest block that the list has taken in. */
export interface RecallsRef extends BlobRef {
  readonly height: number;
}

export const noRecalls: RecallList = { recalls: [], crowdedOut: [] };

/** A restore undoes the newest blocks, so a recall that has ended stays for this long, ms. */
const endedKeptMs = 60 * dayMs;

/** Decodes only the few records that have a number. */
export function followUpsIn({ messages, resolutions, height, time }: RangeBlock): BookedFollowUp[] {
  const records: PaymentRecord[] = [];
  for (const { signed, codes } of messages) {
    const view = viewOf(signed.records);
    const stride = strideOf(signed.header.kind);
    for (let at = 0; at < codes.length; at++)
      if (isReceived(codes[at]!) && isNumberedAt(view, at * stride))
        records.push(readRecord(signed.records.subarray(at * stride, at * stride + recordLength), 0));
  }
  for (const { payment, code } of resolutions) if (code === 0 && payment.record.number) records.push(payment.record);
  return records.map((record) => ({ record, height, time }));
}

const nameOf = ({ debtor, creditor, occurrence, original }: Omit<ListedRecall, "number" | "height">) =>
  `${debtor}/${creditor}/${occurrence}/${original}`;

/** Returns the list after these follow-ups. `owners`: the institution of each account. */
export function withFollowUps(
  list: RecallList,
  followUps: readonly BookedFollowUp[],
  owners: ArrayLike<number>,
): RecallList {
  const recalls = [...list.recalls];
  const unfinished = new Map(recalls.flatMap((recall, at) => (recall.end ? [] : [[nameOf(recall), at] as const])));
  for (const { record, height, time } of followUps) {
    const id = originalIdOf(record);
    if (id === undefined) continue;
    const { debtor, creditor, occurrence = 0, number = 0 } = record;
    const own = { debtor, creditor, occurrence, original: toHex(id) };
    const answered = { ...own, debtor: creditor, creditor: debtor };
    function end(name: string, onlyNumber?: number): void {
      const at = unfinished.get(name);
      if (at === undefined || recalls[at]!.number !== (onlyNumber ?? recalls[at]!.number)) return;
      recalls[at] = { ...recalls[at]!, end: { height, time } };
      unfinished.delete(name);
    }
    if (record.type === "return") {
      end(nameOf(answered));
      // The recall of a netted payment has no occurrence.
      end(nameOf({ ...answered, occurrence: 0 }));
    } else if (noticeRoleOf(record) === "recall") {
      end(nameOf(own));
      unfinished.set(nameOf(own), recalls.push({ ...own, number, height }) - 1);
    } else if (followUpCodeOf(record) === "RJCR") end(nameOf(answered), record.amount);
  }
  const keptSince = (followUps.at(-1)?.time ?? 0) - endedKeptMs;
  const kept = recalls.filter(({ end }) => end === undefined || end.time >= keptSince);
  return withinBounds({ ...list, recalls: kept }, owners);
}

/** A sender's recalls make room only for its own: first those that have ended, then the oldest. */
function withinBounds({ recalls, crowdedOut }: RecallList, owners: ArrayLike<number>): RecallList {
  const dropped = new Set(
    Map.groupBy(recalls, ({ debtor }) => owners[debtor])
      .values()
      .flatMap((own) => own.toSorted((a, b) => Number(!a.end) - Number(!b.end)).slice(0, -maxListedRecalls)),
  );
  const lost = [...crowdedOut, ...dropped.values().filter(({ end }) => !end)];
  const pairs = new Map(lost.map(({ debtor, creditor }) => [`${debtor}/${creditor}`, { debtor, creditor }]));
  return { recalls: recalls.filter((recall) => !dropped.has(recall)), crowdedOut: [...pairs.values()] };
}

/** Returns the list as it was after the block of this height. */
export const recallsAsOf = ({ recalls, crowdedOut }: RecallList, height: number): RecallList => ({
  recalls: recalls
    .filter((recall) => recall.height <= height)
    .map((recall) => (recall.end && recall.end.height > height ? { ...recall, end: undefined } : recall)),
  crowdedOut,
});

/** The part of the archive's head that names the list. A restored chain begins with that of the earlier one. */
interface RecallsHead {
  readonly recalls?: RecallsRef | undefined;
  readonly indexed: number;
}

/** By the bytes that the blob reader caches. Parsing one bank's many recalls for each call would slow down all banks. */
const parsedLists = new WeakMap<Uint8Array, RecallList>();
const parseList = (bytes: Uint8Array): RecallList => JSON.parse(new TextDecoder().decode(bytes));

/** Returns the list for the blocks up to `indexed`. Rejects with `ArchiveDamageError` or `StoreError`. */
export async function readRecalls(blobs: BlobReader, { recalls, indexed }: RecallsHead): Promise<RecallList> {
  if (recalls === undefined) return noRecalls;
  return recallsAsOf(parsedLists.getOrInsertComputed(await blobs.raw(recalls), parseList), indexed);
}

interface RecallsUpdate {
  readonly blobs: BlobReader;
  readonly unlocked: ObjectStore;
  readonly newKey: () => string;
  readonly owners: ArrayLike<number>;
}

/** Stores the list if the follow-ups after `head.indexed` change it. Returns it with the key of the one that it replaces. */
export async function extendRecalls(
  { blobs, unlocked, newKey, owners }: RecallsUpdate,
  head: RecallsHead,
  followUps: readonly BookedFollowUp[],
) {
  const unchanged = { recalls: head.recalls, garbage: [] };
  const hasUndoneBlocks = (head.recalls?.height ?? 0) > head.indexed;
  if (followUps.length === 0 && !hasUndoneBlocks) return unchanged;
  const before = await readRecalls(blobs, head);
  const text = JSON.stringify(withFollowUps(before, followUps, owners));
  if (!hasUndoneBlocks && text === JSON.stringify(before)) return unchanged;
  const pack = createPack(newKey());
  const recalls = { ...pack.addRaw(Buffer.from(text)), height: followUps.at(-1)?.height ?? head.indexed };
  await pack.write(unlocked);
  return { recalls, garbage: head.recalls ? [head.recalls.key] : [] };
}

/** Returns what the list says about the recalls that an institution has sent or received. */
export function recallsOf({ recalls, crowdedOut }: RecallList, institution: number, owners: ArrayLike<number>) {
  const isParty = ({ debtor, creditor }: RecallList["crowdedOut"][number]) =>
    owners[debtor] === institution || owners[creditor] === institution;
  return {
    recalls: recalls.filter((recall) => !recall.end && isParty(recall)),
    isIncomplete: crowdedOut.some(isParty),
  };
}
