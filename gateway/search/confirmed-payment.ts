/** Finds the settled payment that a creditor's pacs.002 is about. Unlike a return, that need not name the payer. */

import { isDeliveredAs, isDeliveryId } from "../delivery/delivery-id.ts";
import { orderTypeOf } from "../iso20022/message-table.ts";
import type { OriginalPayment } from "../iso20022/original-payment.ts";
import { shownIdsOf } from "../iso20022/shown-ids.ts";
import { lookUpAll } from "../runtime/concurrent-lookups.ts";
import { type DeskQuery, findByIds, searchPayments } from "./desk-search.ts";
import { foundOn, isTransfer, type KnownPayment, type SearchScope } from "./known-payment.ts";
import { contradicts, findCertain, nameOfPayment } from "./originals.ts";
import { awaitNewestBlock, SCAN_BUDGET } from "./scan.ts";
import { bicOf } from "./shown.ts";

/** Pages of a search that one confirmation may take on each chain, within one scan's time. */
const MAX_PAGES = 4;

const hasMessageId = ({ messageId = "" }: OriginalPayment, payment: KnownPayment): boolean =>
  messageId === payment.fields?.messageId || isDeliveredAs(payment, messageId);

const referenceIn = ({ uetr, transactionId, endToEndId, instructionId }: OriginalPayment) =>
  uetr ?? transactionId ?? endToEndId ?? instructionId;

function fits(quote: OriginalPayment, payment: KnownPayment): boolean {
  const { record, fields, code } = payment;
  if (code !== 0 || !isTransfer(record)) return false;
  if (quote.uetr !== undefined && quote.uetr !== shownIdsOf(record, fields).uetr) return false;
  // The references of an old payment may be erased, and then its UETR stands alone.
  if (fields === undefined) return quote.uetr !== undefined;
  if (contradicts(quote, fields)) return false;
  // Beside a reference, a MsgId that is no delivery's may be a placeholder.
  const needsMessageId = referenceIn(quote) === undefined || isDeliveryId(quote.messageId ?? "");
  return !needsMessageId || hasMessageId(quote, payment);
}

/** The ledger and the netting books each find a UETR at any age, or know that they may have forgotten it. */
async function lookUpUetr(scope: SearchScope, uetr: string, query: DeskQuery) {
  const { books } = scope;
  const { counterparty, limit } = query;
  if ((await awaitNewestBlock(scope)) === undefined) return undefined;
  const inLedger = await findByIds(scope, query);
  const netted = books ? await books.search({ texts: [uetr], side: "received", counterparty, limit }) : [];
  const pruned = books ? await books.prunedHeight() : 0;
  if (inLedger === undefined || netted === undefined || pruned === undefined) return undefined;
  return { payments: [...inLedger.payments, ...netted], hasGaps: inLedger.hasGaps || pruned > 0 };
}

/** Undefined while a source does not answer. */
async function searchChain(scope: SearchScope, quote: OriginalPayment, query: DeskQuery) {
  const fitting = (payments: readonly KnownPayment[]) =>
    payments.filter((one) => fits(quote, one)).map((one) => foundOn(scope, one));
  let hasGaps = false;
  if (quote.uetr !== undefined) {
    const known = await lookUpUetr(scope, quote.uetr, query);
    if (known === undefined) return undefined;
    const found = fitting(known.payments);
    hasGaps = known.hasGaps;
    // Validators keep blocks for longer than ids, so a scan may still find what they have forgotten.
    if (found.length > 0 || !hasGaps) return { found, hasGaps };
  }
  let after: DeskQuery["after"];
  const endsAt = performance.now() + SCAN_BUDGET.ms;
  for (let pages = 0; pages === 0 || (pages < MAX_PAGES && performance.now() < endsAt); pages++) {
    const page = await searchPayments(scope, { ...query, after });
    if (page === undefined) return undefined;
    hasGaps ||= page.hasGaps;
    const found = fitting(page.payments);
    if (found.length > 0 || page.next === undefined) return { found, hasGaps };
    after = page.next;
  }
  return { found: [], hasGaps: true };
}

/**
 * `scopes`: the creditor's view of every chain. `payerBic`: the agent to which the document is addressed, if it names
 * one. Returns undefined while a source does not answer.
 */
export async function findConfirmed(scopes: readonly SearchScope[], quote: OriginalPayment, payerBic = "") {
  const { directory } = scopes[0]!;
  const payer = directory.agent(payerBic);
  const reference = referenceIn(quote) ?? quote.messageId;
  if (reference === undefined) return "none";
  // With its payer, the second reference is an id, which spares the search of all that the bank has received. An
  // indirect participant may have used the same reference as the bank that pays for it.
  if (payer !== undefined && payer === directory.institution(payerBic) && quote.uetr === undefined) {
    const certain = await findCertain(scopes[0]!, "received", { ...quote, sender: payer });
    if (certain === undefined || (certain !== "open" && fits(quote, certain))) return certain;
  }
  const counterparty = payer === undefined ? undefined : bicOf(scopes[0]!, payer);
  const query = { reference, direction: "received", counterparty, limit: 200 } as const;
  const results = await lookUpAll(scopes, (scope) => searchChain(scope, quote, query));
  if (results === undefined) return undefined;
  const type = orderTypeOf(quote.version)?.recordType ?? "customer-transfer";
  const preferences = [
    (one: KnownPayment) => hasMessageId(quote, one),
    // A cover has the UETR of its customer transfer.
    ({ record }: KnownPayment) => (record.type ?? "customer-transfer") === type,
  ];
  let best = results.flatMap(({ found }) => found);
  for (const isPreferred of preferences) if (best.some(isPreferred)) best = best.filter(isPreferred);
  if (new Set(best.map(nameOfPayment)).size > 1) return "several";
  return best[0] ?? (results.some(({ hasGaps }) => hasGaps) ? "forgotten" : "none");
}
