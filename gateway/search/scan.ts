/** Reads a bank's payments with their references from its blocks, newest first, within a budget. */

import { create } from "@bufbuild/protobuf";
import { bytesEqual, toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { readRecord } from "../../protocol/codec/payment-message.ts";
import { pendingId } from "../../protocol/codec/pending-payment.ts";
import { currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import { isPending, isReceived } from "../../protocol/ledger/state/receipt-codes.ts";
import {
  MessageOutcomeSchema,
  type PendingPayment,
  type SettledBlock,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import { readHistory, readSettledHeight } from "../chain/block-history.ts";
import { isDecisionId } from "../chain/decision-ids.ts";
import { requestIn } from "../chain/funding-requests.ts";
import type { FetchedMessage } from "../chain/message-fetcher.ts";
import { fetchSettled, groupMessages, MAX_GROUP_PAYMENTS } from "../chain/message-fetcher.ts";
import { payloadSources } from "../chain/message-lookup.ts";
import { HELD, NO_RECEIPT } from "../chain/message-outcome.ts";
import { calendarIn } from "../chain/participant-directory.ts";
import { readPendingPage, readPendingStates } from "../chain/pending-lookup.ts";
import { fetchMessage, type MessageWithPayload } from "../chain/private-payload-fetcher.ts";
import { type Booking, bookingsOf, type Placed, placeBlock } from "../delivery/block-places.ts";
import { deliveryId } from "../delivery/delivery-id.ts";
import { cutEntries, deliveredBytes, entryRoomOf } from "../delivery/entry-size.ts";
import { messageIdFor } from "../iso20022/envelope.ts";
import { readPrivateFields } from "../iso20022/private-fields.ts";
import { readReceivedFields } from "../iso20022/received-fields.ts";
import { forEachConcurrently, lookUpAll } from "../runtime/concurrent-lookups.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { chainOf, foundOn, type KnownPayment, ownerOf, type SearchScope } from "./known-payment.ts";
import type { ScanFilter, Scanned } from "./scan-types.ts";

/**
 * A scan ends with the block that reaches one of these: payments that were read, those that were wanted, ms.
 * `stalledMs`: how much longer it waits for a source before that has failed.
 */
export const SCAN_BUDGET = { payments: 10_000, found: 1_000, ms: 5_000, stalledMs: 15_000 };
/** A busy source can take too long for hundreds of blocks, so a scan first makes sure of some progress. */
export const FIRST_BLOCKS_AT_ONCE = 64;
/** Blocks are read forwards, so the scan steps back by windows. They grow while they hold few messages. */
const WINDOW = { blocks: 256, fewMessages: 500, maxMessages: 20_000 };
const MAX_GROUP_BYTES = 8 << 20;

/** Returns the newest settled height, once this gateway has it too; undefined if it cannot say. */
export async function awaitNewestBlock(scope: SearchScope): Promise<number | undefined> {
  const height = await readSettledHeight(scope);
  if (height !== undefined) await scope.recent.waitFor(height, AbortSignal.timeout(scope.timeoutMs));
  return height !== undefined && height <= scope.recent.height ? scope.recent.height : undefined;
}

/** Scans from height `last` down to `first`, or until the budget is used. Undefined if a source does not answer. */
export async function scanPayments(scope: SearchScope, span: readonly [number, number], filter: ScanFilter) {
  const scanned = await scanPage(scope, span, filter);
  return scanned?.isStalled ? undefined : scanned;
}

/**
 * Like `scanPayments`, for a caller that records no verdict about what was left unread. A source that fails after the
 * time is up leaves it what was read before, because the same attempt would fail again.
 */
export async function scanPage(
  scope: SearchScope,
  [first, last]: readonly [number, number],
  filter: ScanFilter,
): Promise<Scanned | undefined> {
  const signal = AbortSignal.timeout(SCAN_BUDGET.ms + SCAN_BUDGET.stalledMs);
  const endsAt = performance.now() + SCAN_BUDGET.ms;
  await scope.recent.waitFor(last, AbortSignal.timeout(scope.timeoutMs));
  const { withCode } = filter;
  const found: KnownPayment[] = [];
  let unreadUpTo = 0;
  let read = 0;
  let next = last;
  const isSpent = () =>
    next < last && (read >= SCAN_BUDGET.payments || found.length >= SCAN_BUDGET.found || performance.now() > endsAt);
  async function conclude(isStalled: boolean) {
    const payments = await withoutEnded(
      scope,
      found.filter(({ height }) => height > next),
    );
    return payments && { payments, first: next + 1, unreadUpTo, isStalled };
  }
  const giveUp = () => (isSpent() ? conclude(true) : undefined);
  for (let size = WINDOW.blocks; next >= first && !isSpent();) {
    const window = await readWindow(scope, Math.max(first, next - size + 1), next, signal);
    if (window === undefined) return giveUp();
    if (window === "too-large") {
      size = Math.ceil(size / 8);
      continue;
    }
    const places = window.blocks.flatMap((block) => placesIn(scope, block, filter)).reverse();
    const wanted = places.filter(({ outcome }) => !withCode || outcome.reasons.includes(withCode));
    const groups = groupMessages(wanted, MAX_GROUP_PAYMENTS, read === 0 ? FIRST_BLOCKS_AT_ONCE : undefined);
    let lowest = window.first;
    for (const [at, { group, payments }] of groups.entries()) {
      const fetched = await fetchPlaces(scope, group, signal);
      if (signal.aborted || fetched.values().some((message) => message === "delayed")) return giveUp();
      found.push(...(await runCooperatively(paymentsIn(scope, group, fetched, filter))));
      for (const { name, height } of group)
        if (fetched.get(name) === "erased") unreadUpTo = Math.max(unreadUpTo, height);
      read += payments;
      // The next group may continue this one's last block.
      const following = groups[at + 1]?.group[0]?.height;
      next = following ?? next;
      if (following === undefined || !isSpent()) continue;
      lowest = following + 1;
      break;
    }
    next = lowest - 1;
    unreadUpTo = Math.max(unreadUpTo, window.gapUpTo);
    // Older blocks are gone too.
    if (window.gapUpTo > 0 && lowest === window.first) next = first - 1;
    if (places.length < WINDOW.fewMessages) size *= 4;
  }
  return conclude(false);
}

async function readWindow(scope: SearchScope, first: number, last: number, signal: AbortSignal) {
  const blocks: SettledBlock[] = [];
  let gapUpTo = 0;
  let messages = 0;
  for (let from = first; from <= last;) {
    const page = await readHistory(scope, scope.recent, from, signal, 0, last);
    if (page.last < from) return undefined;
    if (page.isGap) gapUpTo = page.last;
    blocks.push(...page.blocks);
    for (const block of page.blocks) messages += block.messages.length + block.resolutions.length;
    if (messages > WINDOW.maxMessages && first < last) return "too-large";
    from = page.last + 1;
  }
  return { first, blocks, gapUpTo };
}

function placesIn({ institution }: SearchScope, block: SettledBlock, filter: ScanFilter) {
  const {
    side,
    sender,
    messageIdHash,
    isForDesk,
    bookedWithin: [first, last] = [0, Number.POSITIVE_INFINITY],
  } = filter;
  const isOwn = (outcome: Placed["outcome"]) =>
    outcome.institution === institution && !isDecisionId(outcome.messageIdHash);
  const reported = [...placeBlock(block, institution, "reports", isOwn)];
  const sent = side === "received" ? [] : reported.filter(({ role }) => role === "report");
  const holds = isForDesk
    ? [...placeBlock(block, institution, "requests"), ...reported.filter(({ role }) => role === "outcomes")]
    : [];
  const received = side === "sent" ? [] : [...placeBlock(block, institution, "feed"), ...holds];
  // A bank's payment to itself is listed once.
  const isFromOther = ({ outcome }: Placed) => side === "received" || outcome.institution !== institution;
  const mayBeWanted = ({ height, role, outcome }: Placed) =>
    (height >= first && height <= last) ||
    (role !== "delivery" && outcome.reasons.some((code) => code !== NO_RECEIPT && !isReceived(code)));
  return [
    ...sent,
    ...received.filter((one) => isFromOther(one) && one.outcome.institution === (sender ?? one.outcome.institution)),
  ].filter((one) => mayBeWanted(one) && (!messageIdHash || bytesEqual(one.outcome.messageIdHash, messageIdHash)));
}

async function fetchPlaces(scope: SearchScope, places: readonly Placed[], signal: AbortSignal) {
  const fetched = new Map<string, FetchedMessage>();
  const oldBelow = scope.recent.first;
  for (const [role, some] of Map.groupBy(places, ({ role }) => role)) {
    const wanted = some.map(({ outcome, origin }) => ({ outcome, height: origin }));
    const fetch = (messages: typeof wanted, maxBytes: number) =>
      fetchSettled(() => scope, messages, signal, { isRecipient: role !== "report", maxBytes, oldBelow });
    const all = await fetch(wanted, MAX_GROUP_BYTES);
    for (const [name, message] of all ?? []) fetched.set(name, message);
    for (const one of all ? [] : wanted)
      for (const [name, message] of (await fetch([one], 0))!) fetched.set(name, message);
  }
  return fetched;
}

const fieldsAt = ({ items }: MessageWithPayload, at: number) => items?.[at] && readPrivateFields(items[at].content);

/** Returns each booking's fields, size and MsgId as the bank's feed has them. The size is 0 if it does not get it. */
function* readReceived(scope: SearchScope, bookings: readonly Booking[], { message, items }: MessageWithPayload) {
  const fields: KnownPayment["fields"][] = [];
  const sizes: number[] = [];
  for (const { index, code } of bookings) {
    const { creditor, type } = readRecord(message.records, index);
    const isOwn = isReceived(code) && ownerOf(scope, creditor) === scope.institution;
    const item = isOwn ? items?.[index] : undefined;
    fields.push(item && readReceivedFields(item.content, type));
    sizes.push(isOwn ? deliveredBytes(fields.at(-1)) : 0);
    yield;
  }
  const ids = new Array<string>(bookings.length);
  for (const range of cutEntries(sizes, entryRoomOf(scope.terms))) {
    const { place, time } = bookings[range[0]]!;
    ids.fill(messageIdFor(scope.to, deliveryId(place, scope.institution, sizes, range), time), ...range);
    yield;
  }
  return { fields, sizes, ids };
}

/** Reports, deliveries, requests and outcomes each count their own positions. */
const ROLES = ["report", "delivery", "requests", "outcomes"];

/** True for a hold that the bank is asked about, or that has ended unpaid. One that has settled is among its deliveries. */
const isOpenOrUnpaidHold = ({ place, code }: Booking): boolean =>
  place.role === "requests" ? code === HELD : code !== 0;

function* paymentsIn(
  scope: SearchScope,
  places: readonly Placed[],
  fetched: ReadonlyMap<string, FetchedMessage>,
  { isWanted, isForDesk }: ScanFilter,
): Generator<void, readonly KnownPayment[]> {
  const payments: KnownPayment[] = [];
  for (const place of places) {
    const opened = fetched.get(place.name);
    if (typeof opened !== "object") continue;
    const { institution: sender, messageIdHash, message } = place.outcome;
    const bookings = bookingsOf(place);
    const received = place.role === "delivery" ? yield* readReceived(scope, bookings, opened) : undefined;
    for (let at = bookings.length - 1; at >= 0; at--) {
      yield;
      const { index, code, height, time, resolution } = bookings[at]!;
      const record = readRecord(opened.message.records, index);
      // A funding is not delivered to its funder, whom it debits.
      const isFunded =
        received?.sizes[at] === 0 && requestIn(scope.directory, sender, record)?.funder === scope.institution;
      if (received?.sizes[at] === 0 && !isFunded) continue;
      const isHold = place.role === "requests" || place.role === "outcomes";
      if (isHold && !(isOpenOrUnpaidHold(bookings[at]!) && ownerOf(scope, record.creditor) === scope.institution))
        continue;
      const item = isHold || isFunded ? opened.items?.[index] : undefined;
      const fields =
        isHold || isFunded
          ? item && readReceivedFields(item.content, record.type)
          : received
            ? received.fields[at]
            : fieldsAt(opened, index);
      // It only uses up an id, or stands for a whole file.
      if (record.refused && (fields?.closed || (!isForDesk && fields?.findings && !record.uetr.some(Boolean))))
        continue;
      const { payment: pending, reasonCode } = resolution ?? {};
      const id = isPending(code) ? toHex(pendingId(message, index)) : undefined;
      const delivered = received && !isFunded && { deliveryId: received.ids[at], deliveryIndex: at };
      const position = ROLES.length * bookings[at]!.position + ROLES.indexOf(place.role);
      const receipt = { code, reasonCode, height, position, time };
      const payment = { sender, record, ...receipt, messageIdHash, pending, fields, ...delivered, pendingId: id };
      if (isWanted(payment)) payments.push(payment);
    }
  }
  return payments;
}

/** Keeps a pending receipt only while its payment waits: the block that ended it lists it again. */
async function withoutEnded(scope: SearchScope, listed: readonly KnownPayment[]) {
  const open = listed.filter((one) => one.pendingId !== undefined);
  const states = await readPendingStates(
    { ...scope, archives: [] },
    open.map((one) => one.pendingId!),
  );
  if (states.some((state) => state === undefined || (state.kind === "pending" && !state.payment))) return undefined;
  const stateOf = new Map(open.map((one, at) => [one, states[at]!]));
  return listed.flatMap((one): KnownPayment[] => {
    const state = stateOf.get(one);
    if (state === undefined) return [one];
    return state.kind === "pending"
      ? [{ ...one, code: state.payment!.reason, pending: state.payment, waitState: state.waitState }]
      : [];
  });
}

/** Returns a payment that was found by its id, with its private fields if they are kept. Undefined: no answer. */
export async function withFields(asker: SearchScope, payment: KnownPayment): Promise<KnownPayment | undefined> {
  const { sender, record, height, messageIdHash, pending, fields } = payment;
  if (fields !== undefined || messageIdHash === undefined || height === 0) return payment;
  const scope = chainOf(asker, payment);
  if (scope === undefined) return undefined;
  const side = sender === scope.institution ? "sent" : "received";
  if (side === "sent" && pending) return { ...payment, fields: (await withPayloads(scope, [pending]))[0]?.fields };
  const isWanted = (one: KnownPayment) => bytesEqual(one.record.commitment, record.commitment);
  const scanned = await scanPayments(scope, [height, height], {
    side,
    sender,
    messageIdHash,
    isWanted,
    isForDesk: true,
  });
  return scanned && foundOn(scope, scanned.payments[0] ?? payment);
}

function describeWaiting(pending: PendingPayment, opened: MessageWithPayload): KnownPayment {
  const { sender, reason: code, height, messageIdHash, index } = pending;
  const record = readRecord(pending.record, 0);
  return { sender, record, code, height: Number(height), messageIdHash, pending, fields: fieldsAt(opened, index) };
}

/** Leaves out the payments whose private fields are not served. */
export async function withPayloads(scope: SearchScope, waiting: readonly PendingPayment[]) {
  const found: KnownPayment[] = [];
  await forEachConcurrently([...Map.groupBy(waiting, ({ message }) => toHex(message)).values()], async (ofMessage) => {
    const opened = await fetchMessage(payloadSources(scope), ofMessage[0]!, ofMessage[0]!.height, scope.timeoutMs);
    if (opened) found.push(...ofMessage.map((pending) => describeWaiting(pending, opened)));
  });
  return found;
}

/**
 * Lists the wanted ones among all payments of the bank that wait in the ledger. Undefined without a quorum, or while
 * private fields that are not erased cannot be read, since their payment may be wanted.
 */
export async function scanWaiting(scope: SearchScope, isWanted: ScanFilter["isWanted"]) {
  const { institution } = scope;
  const found: KnownPayment[] = [];
  for (let pageToken: string | undefined = ""; pageToken !== undefined;) {
    const page = await readPendingPage(scope, { institution, pageToken });
    if (page === undefined || page === "invalid") return undefined;
    const own = page.payments.filter(({ sender }) => sender === institution);
    // Each waiting payment may be of another large file, so only a few payloads are held at a time.
    const ofMessages = await lookUpAll([...Map.groupBy(own, ({ message }) => toHex(message))], async ([name, some]) => {
      const { message, height } = some[0]!;
      const wanted = [{ outcome: create(MessageOutcomeSchema, { message }), height }];
      const opened = (await fetchSettled(() => scope, wanted, AbortSignal.timeout(SCAN_BUDGET.stalledMs)))?.get(name);
      if (typeof opened === "object") return some.map((one) => describeWaiting(one, opened)).filter(isWanted);
      return opened === "erased" ? [] : undefined;
    });
    if (ofMessages === undefined) return undefined;
    found.push(...ofMessages.flat());
    pageToken = page.next as string | undefined;
  }
  return found;
}

/** Returns the first and last height that a business day, yyyymmdd, has in any of the bank's currencies. */
export function heightsOfDay({ directory, institution, recent }: SearchScope, date: number): readonly [number, number] {
  const spans = [...directory.accounts.values()]
    .filter((account) => account.institution === institution)
    .map(({ currency }) => {
      const { closed } = calendarIn(directory, currencyOf(currency)?.numeric ?? 0);
      const first = closed.findLast((day) => day.date < date)?.height ?? 1;
      const closing = closed.find((day) => day.date >= date)?.height;
      return { first, last: closing === undefined ? recent.height : closing - 1 };
    });
  return [Math.min(...spans.map(({ first }) => first)), Math.max(0, ...spans.map(({ last }) => last))];
}
