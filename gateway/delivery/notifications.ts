/** Feed entries that are no payments: what the ledger tells one bank about its account. They are in `reports`. */

import { readRecord } from "../../protocol/codec/payment-message.ts";
import { currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import { dateAt } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { type NotificationKind, notificationKinds } from "../../protocol/ledger/trees/notifications.ts";
import type { Notification } from "../../protocol/proto/validator/v1/validator_pb.js";
import { requestIdOf } from "../chain/pending-lookup.ts";
import type { MessageWithPayload } from "../chain/private-payload-fetcher.ts";
import { businessDateAt } from "../chain/settlement-date.ts";
import { deriveMessageId } from "../iso20022/envelope.ts";
import { formatTime } from "../iso20022/field-validation.ts";
import { writeDelivery } from "../iso20022/output.ts";
import { shownIdsOf } from "../iso20022/shown-ids.ts";
import { writeBalanceNotice } from "../iso20022/statement/balance-notice.ts";
import { writeStatementEntry, writeStatementFrame } from "../iso20022/statement/writer.ts";
import { entryReference, governedMovement } from "../iso20022/writers/booking-references.ts";
import type { ChainPosition, Placed } from "./block-places.ts";
import { type Bank, buildNotice, type FeedEntry, toSettledPayment } from "./feed-entry-builder.ts";

/** What an entry is written from. The bank's directory has the notification's account. */
interface Source {
  readonly bank: Bank;
  readonly at: ChainPosition;
  readonly notification: Notification;
  /** The same on every gateway, and for no other entry. */
  readonly messageId: string;
  /** The message of the notification's payment; undefined if it has none, or if that is erased. */
  readonly opened: MessageWithPayload | undefined;
}

type Content = Pick<FeedEntry, "kind" | "name" | "xml"> & Partial<FeedEntry>;

const WRITERS: Readonly<Record<NotificationKind, (source: Source) => Content>> = {
  booking: writeBooking,
  "funding-request": writeFundingRequest,
  floor: (source) => writeCrossing("floor", source),
  ceiling: (source) => writeCrossing("ceiling", source),
};

/** Returns no entry for a kind that a later release has added. */
export function buildNotification(bank: Bank, place: Placed, opened: MessageWithPayload | undefined): FeedEntry[] {
  const { height, time, position, outcome } = place;
  const notification = place.notification!;
  const kind = notificationKinds[notification.kind];
  if (kind === undefined) return [];
  const seed = ["notification", bank.directory.name, height, time, position, notification.account];
  const messageId = deriveMessageId("N", seed.join("/"));
  const content = WRITERS[kind]({ bank, at: place, notification, messageId, opened });
  return [{ ...buildNotice(content.kind, outcome.institution, place, bank.directory), messageId, ...content }];
}

function paymentOf({ bank, at, notification: { payment }, opened }: Source) {
  const item = payment && opened?.items?.[payment.index];
  return payment && toSettledPayment(readRecord(payment.record, 0), item, payment.sender, at.time, bank.directory);
}

/** Names the account as its statements do. */
function headerOf({ bank: { directory, institution }, at, notification: { account }, messageId: id }: Source) {
  const { iban, currency: code } = directory.accounts.get(account)!;
  const owner = directory.institutions.get(institution)?.bic ?? "";
  return { id, time: at.time, currency: currencyOf(code)!, account: { iban, owner, id: `${owner}${code}${account}` } };
}

function writeCrossing(kind: "floor" | "ceiling", source: Source): Content {
  const { amount: balance, reference } = source.notification;
  // A shard's validators may write anything there, which must not end the gateway.
  const threshold = /^-?\d+$/.test(reference) ? BigInt(reference) : 0n;
  const xml = writeBalanceNotice({ ...headerOf(source), kind, balance, threshold });
  return { kind, name: "camt.052.001.08", xml: [xml] };
}

/** Writes a camt.054 with the entry that the statement will have. */
function writeBooking(source: Source): Content {
  const { bank, at, notification } = source;
  const { amount, reference, bookingIndex = 0 } = notification;
  const { directory } = bank;
  const bicOf = (owned: { readonly institution: number } | undefined) =>
    directory.institutions.get(owned?.institution ?? -1)?.bic ?? "";
  const header = headerOf(source);
  const { currency } = header;
  const isCredit = amount >= 0n;
  const record = notification.payment && readRecord(notification.payment.record, 0);
  const cause = record
    ? {
        code: [isCredit ? "RCDT" : "ICDT", "BOOK"] as const,
        agents: [bicOf(directory.accounts.get(record.debtor)), bicOf(directory.accounts.get(record.creditor))] as const,
        fields: paymentOf(source)?.fields,
      }
    : {
        code: [isCredit ? "MCOP" : "MDOP", "OTHR"] as const,
        agents: undefined,
        ...governedMovement(isCredit ? "fund" : "withdraw", reference),
      };
  const entry = {
    reference: entryReference(directory.name, { height: at.height, index: bookingIndex }, isCredit),
    amount,
    date: businessDateAt(directory, currency.numeric, at.time) ?? dateAt(at.time),
    time: at.time,
    uetr: record && shownIdsOf(record).uetr,
    ...cause,
  };
  const [head, tail] = writeStatementFrame({ name: "camt.054", ...header });
  return { kind: "notification", name: "camt.054.001.08", xml: [head + writeStatementEntry(entry, currency) + tail] };
}

/** Writes the bank's camt.050 for the funder, under a MsgId by which that can decide it. */
function writeFundingRequest(source: Source): Content {
  const { bank, at, notification } = source;
  const payment = paymentOf(source);
  if (payment === undefined) return { kind: "erased", name: "", xml: [] };
  const messageId = requestIdOf(notification.payment!.id, payment.valueDate);
  const deadline = formatTime(Number(notification.payment!.deadline));
  return {
    ...writeDelivery({ messageId, time: at.time, payments: [payment] }, bank.to),
    kind: "funding-request",
    deadline,
  };
}
