/** Executes the payment messages of one block, each once, and collects their receipts and outcomes. */

import { hexToBytes } from "@noble/hashes/utils.js";
import { assert } from "../../../lib/assert.ts";
import type { Batch } from "../../codec/batch.ts";
import { bytesEqual, viewOf } from "../../codec/binary-reader-writer.ts";
import { isPacket } from "../../codec/link-packet.ts";
import {
  creditBundle,
  entryHashesOf,
  messageIdOf,
  type PaymentMessage,
  recordLength,
} from "../../codec/payment-message.ts";
import type { PendingPayment } from "../../codec/pending-payment.ts";
import type { Header } from "../../consensus/types.ts";
import { isFenced, newestWriters } from "../../netting/fence.ts";
import type { Accounts } from "../state/accounts/accounts.ts";
import type { ChainState } from "../state/chain-state.ts";
import { isMoving, nameOf, paysOn } from "../state/links/homes.ts";
import { hubName } from "../state/links/peer.ts";
import { waitsForHub } from "../state/links/timing.ts";
import type { LiquidityTable } from "../state/liquidity.ts";
import type { PendingTable } from "../state/pending/table.ts";
import { receiptCode } from "../state/receipt-codes.ts";
import { type BlockTime, openDates } from "../state/remembered-ids/duplicate-window.ts";
import type { KeptIds } from "../state/remembered-ids/kept-ids.ts";
import { messageIdKind } from "../state/remembered-ids/kinds.ts";
import type { RememberedIds } from "../state/remembered-ids/store.ts";
import { countUnsettled, type ReceiptSource, receiptSource } from "../trees/receipt-tree.ts";
import { type Delegations, delegationsOf, encodeEntryOutcomes, type transferEntries } from "./bundle-execution.ts";
import { lacksCover } from "./cover.ts";
import { beyondHorizon } from "./id-lifetime.ts";
import { askedBy, type MessageOutcome } from "./message-outcome.ts";
import { openDaysAt } from "./open-days.ts";
import type { BlockContext } from "./pending/execution.ts";
import { hasOnlyDecisions, hasOnlyFundings, type Records, recordsOf } from "./shares/demand.ts";
import { ShareMeter } from "./shares/meter.ts";
import { hasTakenNumber } from "./taken-numbers.ts";
import { hasCustomerTransfer, type transferAll, type transferEach } from "./transfers.ts";

/** The rules for payment messages that a protocol version may replace (`rules-by-version.ts`). */
export interface PaymentRules {
  /** Execute a message's payments: each on its own, or all or none. */
  readonly transferEach: typeof transferEach;
  readonly transferAll: typeof transferAll;
  /** Executes the entries of a bundle. */
  readonly transferEntries: typeof transferEntries;
}

export interface Payments {
  readonly context: BlockContext & { readonly meter: ShareMeter };
  /** Executes one batch, one message with each step. `authentic(i)` returns whether message i has a valid signature. */
  apply(batch: Pick<Batch, "messages" | "hashes">, authentic: (message: number) => boolean): Generator<void>;
  /** The messages executed so far, in order. */
  readonly sources: readonly ReceiptSource[];
  readonly outcomes: readonly MessageOutcome[];
}

export interface PaymentsOptions {
  readonly header: Header;
  readonly rules: PaymentRules;
  /** The state stays the same until the block's end, because governance runs after payments. */
  readonly state: ChainState;
  readonly accounts: Accounts;
  readonly table: PendingTable;
  readonly liquidity: LiquidityTable;
  readonly ids: RememberedIds;
  readonly keptIds: KeptIds;
  readonly restoredHeight: number;
  /** The newest block whose ids are forgotten. */
  readonly forgotten: BlockTime;
  /** Returns the receipt code of a link's packet. */
  readonly receive: (packet: PaymentMessage) => number;
}

interface InstitutionTables {
  /** 1 for each suspended institution, by index. */
  readonly suspended: Uint8Array;
  /** 1 for each institution that has chosen the next day for its late payments. */
  readonly nextDay: Uint8Array;
  readonly delegations: Delegations;
}

/** Rebuilt only after governance changed an institution, because the state then has a new array. */
const tablesCache = new WeakMap<ChainState["institutions"], InstitutionTables>();

function getInstitutionTables(institutions: ChainState["institutions"]): InstitutionTables {
  const before = tablesCache.get(institutions);
  if (before) return before;
  const suspended = Uint8Array.from(institutions, (institution) => (institution.suspended ? 1 : 0));
  const nextDay = Uint8Array.from(institutions, ({ controls }) => Number(controls?.latePayments === "next-day"));
  const made = { suspended, nextDay, delegations: delegationsOf(institutions) };
  tablesCache.set(institutions, made);
  return made;
}

/** What the rules for payments read of a ledger. */
export type Books = Pick<PaymentsOptions, "state" | "accounts" | "table" | "keptIds" | "forgotten">;

/** `time`: the block's, ms. */
export function validationInputs({ state, accounts, table, forgotten }: Books, time: number) {
  const { suspended, nextDay } = getInstitutionTables(state.institutions);
  const dates = openDates(time, state.duplicateWindow, forgotten.time);
  const days = openDaysAt(state.calendars, time);
  const isOpen = !waitsForHub(state.links, time);
  const paysHere = (bank: number) => isOpen && paysOn(state, state.institutions[bank]!);
  return { count: accounts.count, columns: accounts.columns, suspended, nextDay, time, days, dates, table, paysHere };
}

function openContext(options: PaymentsOptions) {
  const { header, state, accounts, liquidity, keptIds, restoredHeight } = options;
  const { height, time } = header;
  const { institutions, expiryWindow } = state;
  const { delegations } = getInstitutionTables(institutions);
  const rules = validationInputs(options, time);
  const writers = newestWriters(state.netting);
  const fences = writers.size > 0 ? institutions.map(({ bic }) => writers.get(bic)?.fence) : [];
  const ended: BlockContext["ended"] = [];
  const meter = new ShareMeter(options, rules, ended);
  const ids = meter.charging(options.ids);
  return {
    rules,
    accounts,
    liquidity,
    ids,
    keptIds,
    height,
    institutions,
    restoredHeight,
    ended,
    expiryWindow,
    delegations,
    fences,
    isHub: nameOf(state) === hubName,
    requested: [] as PendingPayment[],
    meter,
    chainId: hexToBytes(state.chainId),
    zoneCount: state.zones.length,
  };
}

/**
 * Outside its home, a bank decides on others' payments. At the hub, where funders pay, it also asks for funding, unless
 * it is moving: a move from the hub cannot end while one of the bank's requests waits there.
 */
const mayBeSentAway = ({ isHub, institutions, rules }: ReturnType<typeof openContext>, records: Records): boolean =>
  hasOnlyDecisions(records) || (isHub && !isMoving(institutions[records.sender]!) && hasOnlyFundings(rules, records));

/** Returns the code of a message that is not judged, and leaves its id free; undefined if it is to be executed. */
function findObstacle(
  context: ReturnType<typeof openContext>,
  message: PaymentMessage,
  records: Records,
  authentic: () => boolean,
): number | undefined {
  const { institutions, zoneCount, chainId, expiryWindow, fences, meter } = context;
  const { time } = context.rules;
  const { institution, zone, expiry, fencingToken = 0 } = message.header;
  if (!institutions[institution] || zone > zoneCount) return receiptCode("unknown-institution");
  if (!authentic() || !bytesEqual(message.header.chainId, chainId)) return receiptCode("bad-signature");
  if (expiry <= time || expiry > time + expiryWindow) return receiptCode("expired");
  if (!context.rules.paysHere(institution) && !mayBeSentAway(context, records)) return receiptCode("not-home");
  if (records.keptDate === beyondHorizon) return receiptCode("beyond-horizon");
  if (isFenced(fences[institution], fencingToken, time) && hasCustomerTransfer(message)) return receiptCode("fenced");
  if (hasTakenNumber(context, institution, { view: viewOf(message.records), stride: recordLength }, 0, records.count))
    return receiptCode("number-taken");
  if (lacksCover(context.rules, context.ids, records)) return receiptCode("not-covered");
  return meter.findShortage(records) ? receiptCode("share-full") : undefined;
}

const nobody = new Uint8Array(0);

export function openPayments(options: PaymentsOptions): Payments {
  const { rules, state, accounts, keptIds } = options;
  const { height } = options.header;
  const { institutions, zones } = state;
  const common = openContext(options);
  const { ids, meter, chainId } = common;
  const institutionOf = (account: number) => accounts.columns.institution[account] as number;
  const sources: ReceiptSource[] = [];
  const outcomes: MessageOutcome[] = [];
  let nextPosition = 0;

  function executeMessage(message: PaymentMessage, messageHash: Uint8Array, authentic: () => boolean): void {
    const { kind, institution, messageIdHash, count, atomic } = message.header;
    // A message that was executed before keeps its first result. It gets no second receipts and no second chance. This
    // comes before the check of its signature, which takes far longer.
    if (institution < institutions.length && ids.find(kind | messageIdKind, institution, messageIdHash, 0)) return;
    if (keptIds.find(institution, messageIdHash)) return;
    const codes = new Uint8Array(count);
    const credited = new Uint8Array(institutions.length);
    const records = recordsOf(common.rules, message);
    const { keptDate } = records;
    const obstacle = findObstacle(common, message, records, authentic);
    if (obstacle !== undefined) codes.fill(obstacle);
    else {
      const transfer = atomic ? rules.transferAll : rules.transferEach;
      transfer({ ...common, messageHash, credited }, message, records.words, nextPosition, codes);
      ids.add(kind | messageIdKind, institution, messageIdHash, 0, height, nextPosition, countUnsettled(codes));
      if (keptDate > 0) keptIds.keep(institution, messageIdHash, keptDate, height, countUnsettled(codes));
      meter.executed(records);
    }
    recordOutcome(message, messageHash, codes, credited);
  }

  function* executeBundle(message: PaymentMessage, messageHash: Uint8Array, authentic: () => boolean) {
    const codes = new Uint8Array(message.header.count);
    const credited = new Uint8Array(institutions.length);
    const hashes = entryHashesOf(message);
    if (message.header.zone > zones.length) codes.fill(receiptCode("unknown-institution"));
    else if (!authentic() || !bytesEqual(message.header.chainId, chainId)) codes.fill(receiptCode("bad-signature"));
    else yield* rules.transferEntries({ ...common, messageHash, credited }, message, hashes, nextPosition, codes);
    // A bundle with only repeated entries gets no second receipts, like any message that was executed before.
    if (codes.every((code) => code === receiptCode("repeated-message"))) return;
    recordOutcome(message, messageHash, codes, credited, encodeEntryOutcomes(message, hashes, codes, institutionOf));
  }

  function recordOutcome(
    message: PaymentMessage,
    messageHash: Uint8Array,
    codes: Uint8Array,
    credited: Uint8Array,
    entries?: Uint8Array,
  ): void {
    const { institution, count } = message.header;
    assert(codes.length === count, "each payment has one receipt");
    const settled = count - countUnsettled(codes);
    nextPosition += count;
    sources.push(receiptSource(message, messageHash, codes));
    const creditors: number[] = [];
    for (let i = 0; i < credited.length; i++) if (credited[i] === 1) creditors.push(i);
    const messageIdHash = messageIdOf(message.header, messageHash).slice();
    const outcome = { institution, messageIdHash, messageHash, payments: count, settled, codes, creditors };
    outcomes.push({ ...outcome, ...(entries && { entries }), ...askedBy(message, codes, institutionOf) });
  }

  return {
    context: common,
    sources,
    outcomes,
    *apply({ messages, hashes }, authentic) {
      for (const [i, message] of messages.entries()) {
        const given = [message, hashes[i] as Uint8Array, () => authentic(i)] as const;
        if (message.header.kind === creditBundle) yield* executeBundle(...given);
        else if (isPacket(message)) recordOutcome(message, given[1], Uint8Array.of(options.receive(message)), nobody);
        else executeMessage(...given);
        yield;
      }
    },
  };
}
