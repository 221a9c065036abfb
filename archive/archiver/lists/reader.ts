/** Answers from one bank's list. Nothing here reads a block, or the list of another bank. */

import { Code } from "@connectrpc/connect";
import { readAhead } from "../../../lib/async/read-ahead.ts";
import { toHex, viewOf } from "../../../protocol/codec/binary-reader-writer.ts";
import { creditorOf } from "../../../protocol/codec/payment-message.ts";
import type { PrivateItem } from "../../../protocol/codec/private-payload.ts";
import { height as toHeight, zeroDigest } from "../../../protocol/consensus/types.ts";
import {
  commonList,
  type ListedBlock,
  type ListedMessage,
  noListedReceipts,
  readListPart,
} from "../../../protocol/ledger/bank-list.ts";
import type { MessageOutcome } from "../../../protocol/ledger/payments/message-outcome.ts";
import type { ProvenDirectory } from "../../../protocol/ledger/proofs/proven-directory.ts";
import { isReceived, noReceipt, receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import { BlockPrunedError, type SettledBlock } from "../../../validator/driver/service-interfaces.ts";
import { retryLater } from "../../../validator/rpc/errors.ts";
import { storeConcurrency } from "../../stores/object-store.ts";
import { createLoader } from "../blobs.ts";
import { type HeightSpan, mayInvolve } from "../catalog.ts";
import { type DataKeys, dataOwner } from "../personal-data.ts";
import { chunksOfSegment, readItems } from "../private-items.ts";
import { hasExpired } from "../retention.ts";
import type { ArchiveSnapshot } from "../snapshot.ts";
import { readParts, readWhereabouts, type StoredPart, walkLists } from "./objects.ts";

/** A page ends with the part that reaches this size, or after this many objects. */
const pageLimits = { bytes: 1 << 20, objects: 64 };

export interface ListPage {
  /** Ascending. The first may begin before the height that was asked for. */
  readonly parts: readonly StoredPart[];
  /** The last height covered; below the one that was asked for if that is not archived yet. */
  readonly last: number;
}

/** Throws unless the lists reach this height, or the archive does not: a list that is being rebuilt is not empty. */
function requireListed({ head }: ArchiveSnapshot, height: number): void {
  if (height <= head.lists.height || height > head.height) return;
  const progress = `the banks' lists have reached block ${head.lists.height} of ${head.height}`;
  throw retryLater(Code.Unavailable, progress, 10_000);
}

/**
 * Returns the next parts of a list, from height `from` up to `to` at most. Rejects with `BlockPrunedError`,
 * `ArchiveDamageError` or `StoreError`, and with UNAVAILABLE while they are being rebuilt.
 */
export async function readListPage(
  snapshot: ArchiveSnapshot,
  list: number,
  from: number,
  { to = snapshot.head.lists.height, limits = pageLimits } = {},
): Promise<ListPage> {
  const { head, blobs } = snapshot;
  if (from < head.from) throw new BlockPrunedError(head.from);
  requireListed(snapshot, from);
  const overlaps = ({ first, last }: Pick<HeightSpan, "first" | "last">) => last >= from && first <= to;
  const parts: StoredPart[] = [];
  let bytes = 0;
  let objects = 0;
  const spans = walkLists(blobs, head.lists, (each) => overlaps(each) && mayInvolve(each, list));
  const read = async (span: HeightSpan) => [span, await readParts(blobs, span, list)] as const;
  for await (const [span, stored] of readAhead(spans, read, { most: storeConcurrency })) {
    for (const part of stored.filter(overlaps)) {
      parts.push(part);
      bytes += part.content.length;
      if (bytes >= limits.bytes) return { parts, last: part.last };
    }
    if (++objects === limits.objects) return { parts, last: span.last };
  }
  return { parts, last: to };
}

const unlimited = { bytes: Number.POSITIVE_INFINITY, objects: Number.POSITIVE_INFINITY };

/** Returns a page of the bank's list, and the parts of the common list for the same heights. Rejects like `readListPage`. */
export async function readBookPage(snapshot: ArchiveSnapshot, institution: number, from: number) {
  // The common list limits the page too, or an idle bank's first page would have the closes of ten years.
  const common = await readListPage(snapshot, commonList, from, { limits: { ...unlimited, objects: 4 } });
  const { parts, last } = await readListPage(snapshot, institution, from, { to: common.last });
  return { parts, last, common: common.parts.filter(({ first }) => first <= last) };
}

/** Returns a page of the bank's blocks as validators report them. The last page ends with the newest archived block. */
export async function readSettlements(snapshot: ArchiveSnapshot, institution: number, from: number) {
  const { head, directory } = snapshot;
  const { parts, last } = await readListPage(snapshot, institution, from);
  const isWanted = ({ height, messages, receipts }: ListedBlock) =>
    height >= from && messages.length + receipts.resolutions.length + receipts.notifications.length > 0;
  const blocks = parts.flatMap(({ content }) => readListPart(content).blocks).filter(isWanted);
  if (last === head.height && from <= last && blocks.at(-1)?.height !== last)
    blocks.push({ height: last, time: head.time, messages: [], receipts: noListedReceipts });
  return { blocks: blocks.values().map((block) => toSettled(block, directory)), last };
}

const noRoot = new Uint8Array(0);

const toSettled = ({ height, time, messages, receipts }: ListedBlock, directory: ProvenDirectory): SettledBlock => ({
  height: toHeight(height),
  time,
  view: 0,
  epoch: 0,
  block: zeroDigest,
  receiptsRoot: noRoot,
  messages: messages.map((message) => outcomeOf(message, directory)),
  resolutions: receipts.resolutions,
  notifications: receipts.notifications,
});

const held = receiptCode("held");

/** A receiver's list has no receipts of the payments to other banks. */
function outcomeOf(message: ListedMessage, { owners }: ProvenDirectory): MessageOutcome {
  const { institution, messageIdHash, name, count, isSettled, records } = message;
  const codes = new Uint8Array(count).fill(isSettled ? 0 : noReceipt);
  for (const { index, code } of records) codes[index] = code;
  const receivers = (isWanted: (code: number) => boolean) => {
    const all = records
      .filter(({ code }) => isWanted(code))
      .map(({ record }) => owners[creditorOf(viewOf(record), 0)]!);
    return [...new Set(all)].sort((a, b) => a - b);
  };
  const settled = isSettled ? count : records.filter(({ code }) => code === 0).length;
  const parties = { creditors: receivers(isReceived), asked: receivers((code) => code === held) };
  return { institution, messageIdHash, messageHash: name, payments: count, settled, codes, ...parties };
}

/** What a query may know of the destination that it reads. */
export interface ReadContext {
  readonly snapshot: ArchiveSnapshot;
  readonly openKey: DataKeys["open"];
  /** `owner`: `YYYY-MM-DD/BIC`. */
  readonly isErased: (owner: string) => boolean;
}

/** A message as one bank may see it. `items`: one for each of its records. */
export interface Excerpt {
  readonly message: ListedMessage;
  /** "absent": of another zone, or not supplied yet. Undefined: the message has no private payload. */
  readonly items: readonly PrivateItem[] | "erased" | "absent" | undefined;
}

/** A part, with its messages by height and name. */
function openPart(part: StoredPart) {
  const { blocks } = readListPart(part.content);
  const named = blocks.flatMap((block) =>
    block.messages.map((message) => [`${block.height} ${toHex(message.name)}`, { block, message }] as const),
  );
  return { messages: new Map(named), ...readWhereabouts(part), bytes: part.content.length };
}

const cachedPartBytes = 8 << 20;
const cachedObjects = 16;

/** A gateway asks for consecutive messages, so each part is read and decoded once for all of them. */
const createLoaders = () => ({
  loadParts: createLoader<{ readonly parts: readonly StoredPart[] }>(cachedObjects),
  loadPart: createLoader<ReturnType<typeof openPart>>(cachedPartBytes, ({ bytes }) => 1_024 + bytes),
});

const loaders = new WeakMap<ArchiveSnapshot, ReturnType<typeof createLoaders>>();

async function findPart(snapshot: ArchiveSnapshot, institution: number, height: number) {
  const { blobs, head } = snapshot;
  const { loadParts, loadPart } = loaders.getOrInsertComputed(snapshot, createLoaders);
  const covers = ({ first, last }: Pick<HeightSpan, "first" | "last">) => first <= height && height <= last;
  const { value: span } = await walkLists(blobs, head.lists, covers).next();
  const load = async () => ({ parts: await readParts(blobs, span!, institution) });
  const part = span && (await loadParts(`${institution} ${span.first}`, load)).parts.find(covers);
  return part && loadPart(`${institution} ${part.first}`, async () => openPart(part));
}

/**
 * Returns a function that finds a message in a bank's list, with the private payloads of the bank's records; undefined
 * if the list has none of that name at that height. It rejects with `ArchiveDamageError` or `StoreError`, and with
 * UNAVAILABLE while the list is being rebuilt.
 */
export function createExcerptReader({ snapshot, openKey, isErased }: ReadContext, institution: number) {
  const { head, directory } = snapshot;
  const parts = new Map<number, ReturnType<typeof findPart>>();
  return async (name: Uint8Array, height: number): Promise<Excerpt | undefined> => {
    if (height < head.from) return undefined;
    requireListed(snapshot, height);
    const part = await parts.getOrInsertComputed(height, () => findPart(snapshot, institution, height));
    const { block, message } = part?.messages.get(`${height} ${toHex(name)}`) ?? {};
    if (!part || !block || !message) return undefined;
    const sender = message.institution;
    const owner = dataOwner(block.time, sender, directory);
    if (hasExpired(head.expiredBefore, owner) || (message.hasPayload && isErased(owner)))
      return { message, items: "erased" };
    if (!message.hasPayload) return { message, items: undefined };
    const query = { owner, height, wanted: message.records };
    const items = await readItems(snapshot, openKey, part.bySender.get(sender) ?? [], query);
    if (items !== "absent" || !part.hasGaps) return { message, items };
    return {
      message,
      items: await readItems(snapshot, openKey, await chunksOfSegment(snapshot, owner, height), query),
    };
  };
}
