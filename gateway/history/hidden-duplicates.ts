/**
 * Finds the duplicates that the ledger cannot see. It knows the ids that this chain has used within the duplicate
 * window, and not those of a former home, of older blocks, or of a former second reference.
 */

import type { Work } from "../../lib/async/slices.ts";
import { dayMs, earliestZoneMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { LookupScope } from "../chain/message-lookup.ts";
import { REFERENCE_DELAY_MS } from "../chain/participant-directory.ts";
import { MAX_ARCHIVE_LOOKUPS } from "../chain/pending-lookup.ts";
import { parseDateTime } from "../iso20022/field-validation.ts";
import type { Payment } from "../iso20022/file-validation.ts";
import type { CreditTransfer } from "../iso20022/message-type.ts";
import { idsAt } from "../iso20022/message-type.ts";
import type { PaymentIds } from "../iso20022/payment-ids.ts";
import { MAX_DAYS_AHEAD } from "../iso20022/settlement-times.ts";
import type { Question, Verdict } from "../outcomes/idempotency.ts";
import { wasSettled } from "../outcomes/idempotency.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { findById } from "../search/by-id.ts";
import type { SearchScope } from "../search/known-payment.ts";
import { homesOf } from "../search/known-payment.ts";
import type { View } from "./views.ts";

/** Returns whether the document was created before the duplicate window, or its header calls it a possible duplicate. */
export function mayBeOldCopy(
  { archives = [], directory }: LookupScope,
  transfer: CreditTransfer,
  time: number,
): boolean {
  if (archives.length === 0 || transfer.type.recordType === "notice") return false;
  const { copy, possibleDuplicate } = transfer.header;
  if (copy === "DUPL" || possibleDuplicate === "true" || possibleDuplicate === "1") return true;
  // A time without a zone may be local.
  const created = parseDateTime(transfer.group.creationTime ?? "") ?? Number.POSITIVE_INFINITY;
  return created < time + earliestZoneMs - directory.duplicateWindow;
}

/** Returns `settled` for each payment whose UETR has settled at any time, in any home; undefined without an answer. */
export async function findOldCopies(view: View, payments: readonly Payment[]): Promise<readonly Verdict[] | undefined> {
  const verdicts = payments.map((): Verdict => "not-settled");
  for (const home of homesOf(view, view.institution)) {
    const settled = home && (await findSettled({ ...home, books: undefined, otherHomes: [] }, payments));
    if (settled === undefined) return undefined;
    for (const at of settled) verdicts[at] = "settled";
  }
  return verdicts;
}

async function findSettled(scope: SearchScope, payments: readonly Payment[]): Promise<readonly number[] | undefined> {
  const settled: number[] = [];
  const [ofNoId] = (await wasSettled({ ...scope, archives: [] }, [{ since: 0 }])) ?? [];
  // A ledger that has forgotten nothing rejects every copy itself.
  if (ofNoId !== "no-longer-known") return ofNoId && settled;
  let unknown: Payment | undefined;
  for (let from = 0; from < payments.length; from += MAX_ARCHIVE_LOOKUPS) {
    const some = payments.slice(from, from + MAX_ARCHIVE_LOOKUPS);
    const verdicts = await wasSettled(
      scope,
      some.map(({ uetr }) => ({ uetr, since: 0 })),
    );
    if (verdicts === undefined) return undefined;
    for (const [at, verdict] of verdicts.entries()) if (verdict === "settled") settled.push(from + at);
    unknown ??= some[verdicts.indexOf("no-longer-known")];
  }
  // An archive that began late or has dropped its oldest blocks will never know. One that is behind will.
  const isBehind = unknown && (await findById(scope, "sent", { uetr: unknown.uetr })) === undefined;
  return isBehind ? undefined : settled;
}

/** Returns whether the ledger may still remember payments by another second reference than the present one. */
export function hasChangedReference({ directory, institution }: LookupScope, time: number): boolean {
  const former = directory.institutions.get(institution)?.formerReference;
  const keptMs = REFERENCE_DELAY_MS + directory.duplicateWindow + (MAX_DAYS_AHEAD + 2) * dayMs;
  return former !== undefined && time < former.changedAt + keptMs;
}

/** A payment's ids, with its position in its document. */
export type Numbered = PaymentIds & { readonly index: number };

/** Looks payments up under the second references that they are not signed with. It may have changed more than once. */
export async function findUnderOtherReferences(view: View, transfer: CreditTransfer, payments: readonly Numbered[]) {
  const asked: (Question & { readonly at: number })[] = [];
  function* list(): Work<void> {
    for (const [at, payment] of payments.entries()) {
      for (const secondReference of ["TxId", "EndToEndId"] as const) {
        const { reference } = idsAt({ bic: view.terms.bic, secondReference }, transfer, payment.index);
        if (reference && reference !== payment.reference)
          asked.push({ at, reference, since: Number.POSITIVE_INFINITY });
      }
      yield;
    }
  }
  await runCooperatively(list());
  const answers = await wasSettled(view, asked);
  const verdicts = payments.map((): Verdict => "not-settled");
  for (const [i, verdict] of answers?.entries() ?? []) if (verdict !== "not-settled") verdicts[asked[i]!.at] = verdict;
  return answers && verdicts;
}
