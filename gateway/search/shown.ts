/** What a search shows of a payment. Its filters compare the same values, so whatever is shown finds the payment. */

import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { currencyByNumber, currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import { midnightOf } from "../../protocol/ledger/state/business-days.ts";
import { isPending, isReceived, receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import { dateAt, dayMs, maxScheduleMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { requestIn } from "../chain/funding-requests.ts";
import { asksReceiver, REFUSED } from "../chain/message-outcome.ts";
import { calendarIn } from "../chain/participant-directory.ts";
import { businessDateAt, settlementDateOf } from "../chain/settlement-date.ts";
import { agentName, formatDate, parseDate } from "../iso20022/field-validation.ts";
import { formatMinorUnits, parseDecimal, toMinorUnits } from "../iso20022/money.ts";
import { refusalIn } from "../iso20022/private-fields.ts";
import { usualVersionOf } from "../iso20022/received-fields.ts";
import {
  type Outcome,
  outcomeOfPending,
  outcomeOfRefusal,
  outcomeOfResolution,
} from "../outcomes/status-report-builder.ts";
import { type KnownPayment, movesMoney, ownerOf, type SearchScope } from "./known-payment.ts";

type Scope = Pick<SearchScope, "directory" | "institution">;

/** No receiver gets a refused record, so only its sender's own words are believed. */
const intendedOf = ({ record, fields }: KnownPayment) => (record.refused ? fields?.intended : undefined);

export function outcomeOf({ directory }: Scope, payment: KnownPayment): Outcome {
  const { outcome, code, pending, record, fields, height, time, reasonCode = "" } = payment;
  if (outcome) return outcome;
  if (isPending(code) && pending) return outcomeOfPending(pending, payment.waitState);
  const reason = code === REFUSED ? refusalIn(fields) : undefined;
  if (reason) return outcomeOfRefusal(reason);
  return outcomeOfResolution(directory, { height, time, code, reasonCode }, record.currency);
}

/** Returns the message's name, such as `pacs.008`. */
export const typeOf = ({ record, fields }: KnownPayment): string =>
  (fields?.version ?? usualVersionOf(record.type ?? "customer-transfer")).slice(0, 8);

/** Returns a decimal in major units and an ISO 4217 code. Of a refused payment, either may be unreadable. */
export function amountOf(payment: KnownPayment): {
  readonly amount?: string | undefined;
  readonly currency?: string | undefined;
} {
  const { record } = payment;
  const known = movesMoney(record) && record.amount > 0 ? currencyByNumber(record.currency) : undefined;
  if (known) return { amount: formatMinorUnits(BigInt(record.amount), known.digits), currency: known.code };
  const { amount = "", currency = "" } = (movesMoney(record) && intendedOf(payment)) || {};
  return { amount: formatStated(amount, currency), currency: /^[A-Z]{3}$/.test(currency) ? currency : undefined };
}

/** Writes an amount with its currency's decimals, or with as many as it needs: those may be why it was refused. */
function formatStated(text: string, code: string): string | undefined {
  const scaled = parseDecimal(text);
  const currency = currencyOf(code);
  const minor = scaled !== undefined && currency ? toMinorUnits(scaled, currency) : undefined;
  if (minor !== undefined) return formatMinorUnits(minor, currency!.digits);
  return scaled === undefined ? undefined : formatMinorUnits(scaled, 5).replace(/\.?0+$/, "");
}

export const bicOf = ({ directory }: Scope, institution = -1) => directory.institutions.get(institution)?.bic;

/** Returns the receiver's BIC. A refused payment may name an agent that is no participant, or none. */
export function receiverOf(scope: Scope, payment: KnownPayment): string | undefined {
  const named = intendedOf(payment)?.receivers;
  const request = requestIn(scope.directory, payment.sender, payment.record);
  if (request) return bicOf(scope, request.funder);
  if (named === undefined) return bicOf(scope, ownerOf(scope, payment.record.creditor));
  const owners = named.map((name) => scope.directory.agent(name));
  const other = owners.find((owner) => owner !== undefined && owner !== payment.sender);
  const stranger = named.find((_, at) => owners[at] === undefined);
  if (other === undefined && stranger !== undefined) return agentName(stranger);
  const isToItself = named.length > 0 || payment.record.type === "liquidity-transfer";
  return bicOf(scope, other ?? (isToItself ? payment.sender : undefined));
}

/** Returns the id of a payment that waits or has waited. A queue shows a lack of funds, which its receiver never learns. */
export function pendingIdOf({ institution }: Scope, { sender, code, pending, pendingId }: KnownPayment) {
  const isKnown = sender === institution || asksReceiver(pending?.reason ?? code);
  return isKnown ? (pendingId ?? (pending && toHex(pending.id))) : undefined;
}

/** Returns the date, yyyymmdd, that lies so many ms after another. */
export const dateAfter = (date: number, ms: number): number => dateAt(midnightOf(date) + ms);

const [SCHEDULED, QUEUED] = [receiptCode("scheduled"), receiptCode("queued")];

/**
 * Returns a payment's own business day, YYYY-MM-DD: the one that booked it or, if none has, the one for which it was
 * meant. The block that closes Friday is Monday's first, yet what it rejects stayed unpaid on Friday.
 */
export function dateOf({ directory }: Scope, payment: KnownPayment): string | undefined {
  const { record, code, pending, outcome } = payment;
  const intended = intendedOf(payment);
  const currency = currencyOf(intended?.currency ?? "")?.numeric ?? record.currency;
  const ofBlock = settlementDateOf(directory, currency, payment);
  if (isReceived(code) || outcome || record.type === "notice") return ofBlock;
  const dayAt = (time: bigint) => businessDateAt(directory, currency, Number(time));
  // A scheduled payment waits until its day opens, and a queued one until that closes.
  const waitedFor =
    pending?.reason === SCHEDULED
      ? dayAt(pending.deadline)
      : pending?.reason === QUEUED && dayAt(pending.deadline - 1n);
  if (waitedFor) return formatDate(waitedFor);
  const named = record.refused ? (parseDate(intended?.date ?? "") ?? 0) : record.valueDate;
  const meant = Math.max(named, (pending && dayAt(pending.time)) ?? 0);
  const arrived = parseDate(ofBlock ?? "");
  if (arrived === undefined) return undefined;
  // A search for a day reads only the blocks around it, so a date that is far off counts as a mistake.
  const dayBefore = calendarIn(directory, currency).closed.findLast(({ date }) => date < arrived)?.date;
  const isNear = meant >= (dayBefore ?? dateAfter(arrived, -7 * dayMs)) && meant <= dateAfter(arrived, maxScheduleMs);
  return isNear ? formatDate(meant) : ofBlock;
}
