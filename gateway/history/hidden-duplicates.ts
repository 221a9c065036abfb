/**
 * Finds the duplicates that the ledger cannot see. It knows the ids that this chain has used within the duplicate
 * window, and not those of a former home, of older blocks, or of a former second reference.
 */

import type { Work } from "../../lib/async/slices.ts";
import { secondReferences } from "../../protocol/ledger/state/institutions/second-reference.ts";
import { hubName } from "../../protocol/ledger/state/links/peer.ts";
import { earliestZoneMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { LookupScope } from "../chain/message-lookup.ts";
import { type Directory, formerReferencesOf, idProfileOf } from "../chain/participant-directory.ts";
import { MAX_ARCHIVE_LOOKUPS } from "../chain/pending-lookup.ts";
import { parseDateTime } from "../iso20022/field-validation.ts";
import type { Payment } from "../iso20022/file-validation.ts";
import type { CreditTransfer } from "../iso20022/message-type.ts";
import { idsAt } from "../iso20022/message-type.ts";
import { idsOfOriginal } from "../iso20022/messages/camt056.ts";
import type { IdProfile, PaymentIds } from "../iso20022/payment-ids.ts";
import type { Question, Verdict } from "../outcomes/idempotency.ts";
import { isLive, strongestVerdicts, wasSettled } from "../outcomes/idempotency.ts";
import type { ReportedPayment } from "../outcomes/message-content.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { findById } from "../search/by-id.ts";
import type { SearchScope } from "../search/known-payment.ts";
import { homesOf } from "../search/known-payment.ts";
import type { View } from "./views.ts";

const isMarked = ({ header: { copy, possibleDuplicate } }: CreditTransfer): boolean =>
  copy === "DUPL" || possibleDuplicate === "true" || possibleDuplicate === "1";

/** Returns whether the document was created before the duplicate window, or its header calls it a possible duplicate. */
export function mayBeOldCopy(
  { archives = [], directory }: LookupScope,
  transfer: CreditTransfer,
  time: number,
): boolean {
  if (transfer.type.recordType === "notice") return false;
  if (isMarked(transfer)) return true;
  if (archives.length === 0) return false;
  // A time without a zone may be local.
  const created = parseDateTime(transfer.group.creationTime ?? "") ?? Number.POSITIVE_INFINITY;
  return created < time + earliestZoneMs - directory.duplicateWindow;
}

/**
 * Returns a verdict for each payment, or undefined if a validator or archive does not answer. It is `settled` if the
 * payment has settled at any time, in any of its bank's homes. Nothing in a copy bounds its original's age. So if the
 * records lack any of the bank's payments, the verdict is `no-longer-known` in a marked document, whose bank relies on
 * this check, and `not-settled` in any other.
 */
export async function findOldCopies(
  view: View,
  transfer: CreditTransfer,
  payments: readonly Payment[],
): Promise<readonly Verdict[] | undefined> {
  const marked = isMarked(transfer);
  // A copy that has lost its UETR shares only a second reference with its original, which may have been another one.
  const hasChanged = hasChangedReference(view, 0);
  const asked = payments.flatMap((payment, at): Asked[] => {
    const { uetr, reference } = payment;
    if (!marked) return [{ at, uetr, since: 0 }];
    const others = hasChanged ? otherReferencesOf(view, payment, idsInDocument(transfer)) : [];
    return [{ uetr }, ...(reference ? [{ reference }] : []), ...others].map((ids) => ({ at, ...ids, since: 0 }));
  });
  const unlessFound = marked && hasGaps(view, transfer) ? "no-longer-known" : "not-settled";
  const verdicts = payments.map((): Verdict => unlessFound);
  for (const home of homesOf(view, view.institution)) {
    const found = home && (await findSettled({ ...home, books: undefined, otherHomes: [] }, asked));
    if (found === undefined) return undefined;
    for (const [i, { at }] of asked.entries())
      if (found[i] === "settled" || (marked && found[i] === "no-longer-known" && verdicts[at] !== "settled"))
        verdicts[at] = found[i]!;
  }
  if (!marked || !view.books) return verdicts;
  const netted = await view.books.checkIds(payments);
  return netted?.map((verdict, at) => (verdict === "settled" ? verdict : verdicts[at]!));
}

/** True if the bank has paid where no archive looks: in a netting group, or in a shard that is retired. */
function hasGaps({ directory, institution, linked }: View, { type }: CreditTransfer): boolean {
  const hub = linked?.named(hubName)?.directory ?? directory;
  const { hasNetted = false, formerHomes = [] } = hub.institutions.get(institution) ?? {};
  return (hasNetted && type.kind === "pacs.008") || formerHomes.some(({ name }) => hub.retiredShards.has(name));
}

/** One id of the payment at this position. */
type Asked = Question & { readonly at: number };

/** Returns a verdict for each id on one chain. One that is not found counts as unused only if the records are whole. */
async function findSettled(scope: SearchScope, asked: readonly Asked[]) {
  const live = await wasSettled({ ...scope, archives: [] }, asked);
  if (!live || !scope.archives?.length) return live;
  const verdicts = await askAboutForgotten(scope, asked, live);
  const unknown = verdicts && asked.find(({ uetr }, at) => uetr && verdicts[at] === "no-longer-known");
  if (!unknown) return verdicts;
  // An archive that began late or has dropped its oldest blocks will never know. One that is behind will.
  const isBehind = (await findById(scope, "sent", { uetr: unknown.uetr })) === undefined;
  return isBehind ? undefined : verdicts;
}

/** Returns the verdicts with those that were `no-longer-known` asked again, as many at once as the archive takes. */
async function askAboutForgotten(scope: SearchScope, asked: readonly Asked[], known: readonly Verdict[]) {
  const verdicts = [...known];
  const open = [...known.keys().filter((at) => known[at] === "no-longer-known")];
  for (let from = 0; from < open.length; from += MAX_ARCHIVE_LOOKUPS) {
    const some = open.slice(from, from + MAX_ARCHIVE_LOOKUPS);
    const answers = await wasSettled(
      scope,
      some.map((at) => asked[at]!),
    );
    if (answers === undefined) return undefined;
    for (const [i, at] of some.entries()) verdicts[at] = answers[i]!;
  }
  return verdicts;
}

/** A payment's ids, with its position in its document. */
export type Numbered = PaymentIds & { readonly index: number };

/** Returns a payment's ids under a second reference. */
type IdsUnder<Payment> = (bank: IdProfile, payment: Payment) => PaymentIds;

export const idsInDocument =
  (transfer: CreditTransfer): IdsUnder<Numbered> =>
  (bank, { index }) =>
    idsAt(bank, transfer, index);

const idsInReport: IdsUnder<ReportedPayment> = (bank, payment) =>
  payment.kind === undefined || payment.kind === "pacs.009"
    ? idsOfOriginal(bank, { ...payment, messageId: undefined, version: payment.kind })
    : {};

/** The setting may have changed more than once, so these are all that the payment was not signed with. */
function otherReferencesOf<Payment extends PaymentIds>({ terms }: View, payment: Payment, idsUnder: IdsUnder<Payment>) {
  const all = secondReferences.map((secondReference) => idsUnder({ bic: terms.bic, secondReference }, payment));
  return all.flatMap(({ reference }) => (reference && reference !== payment.reference ? { reference } : []));
}

/** Looks payments up under their other second references. `since` and `deadline`: see `Question`. */
export async function findUnderOtherReferences<Payment extends PaymentIds & { readonly since?: number }>(
  view: View,
  payments: readonly Payment[],
  idsUnder: IdsUnder<Payment>,
  deadline?: number,
) {
  const asked: (Question & { readonly at: number })[] = [];
  function* list(): Work<void> {
    for (const [at, payment] of payments.entries()) {
      for (const ids of otherReferencesOf(view, payment, idsUnder))
        asked.push({ ...ids, at, deadline, since: payment.since ?? Number.POSITIVE_INFINITY });
      yield;
    }
  }
  await runCooperatively(list());
  const answers = await wasSettled(view, asked);
  const verdicts = payments.map((): Verdict => "not-settled");
  for (const [i, verdict] of answers?.entries() ?? [])
    if (verdict !== "not-settled" && !isLive(verdicts[asked[i]!.at]!)) verdicts[asked[i]!.at] = verdict;
  return answers && verdicts;
}

/**
 * Returns the second references that payments which are remembered at this time, ms, may have had before a change. Each
 * chain makes a change by its own clock, so a moved bank's other home may have used one that this chain has not.
 */
export function earlierReferencesOf({ directory, institution, otherHomes = [] }: View, time: number) {
  const formerAt = (home: Directory) => formerReferencesOf(home, institution, time).map(({ name }) => name);
  const inForceAt = (home: Directory) => idProfileOf(home, institution, time).secondReference;
  const elsewhere = otherHomes.flatMap((home) =>
    home ? [inForceAt(home.directory), ...formerAt(home.directory)] : [],
  );
  return [...formerAt(directory), ...elsewhere.filter((name) => name !== inForceAt(directory))];
}

/** True if payments since this time, ms, may have had different second references. */
const hasChangedReference = (view: View, since = view.recent.time): boolean =>
  earlierReferencesOf(view, Math.min(since, view.recent.time)).length > 0;

/** Like `wasSettled`, under every id that an attempt at these payments may have. */
export function wasAnyAttemptSettled<Payment extends Question & ReportedPayment>(
  view: View,
  payments: readonly Payment[],
  idsUnder: IdsUnder<Payment> = idsInReport,
) {
  const verdicts = wasSettled(view, payments);
  if (!payments.some(({ since }) => hasChangedReference(view, since))) return verdicts;
  return strongestVerdicts([verdicts, findUnderOtherReferences(view, payments, idsUnder)]);
}

/** Returns each id that an attempt at a reported payment may have. */
export const idsOfAttempts = (view: View, payment: ReportedPayment): readonly PaymentIds[] => [
  { uetr: payment.uetr },
  ...(payment.reference ? [{ reference: payment.reference }] : []),
  ...(hasChangedReference(view) ? otherReferencesOf(view, payment, idsInReport) : []),
];
