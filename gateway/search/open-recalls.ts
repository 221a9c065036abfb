/** Lists a bank's unfinished recalls, a page at a time. The fields are described in `http/recall-schemas.ts`. */

import { createCache } from "../../lib/cache.ts";
import { followUpCodeOf } from "../../protocol/codec/follow-up.ts";
import { currencyByNumber } from "../../protocol/ledger/state/accounts/currencies.ts";
import { isPending } from "../../protocol/ledger/state/receipt-codes.ts";
import { HELD } from "../chain/message-outcome.ts";
import { calendarIn } from "../chain/participant-directory.ts";
import type { RecentBlocks } from "../chain/recent-blocks.ts";
import { chainPrefix } from "../delivery/feed-cursor.ts";
import { formatDate } from "../iso20022/field-validation.ts";
import { formatMinorUnits } from "../iso20022/money.ts";
import { usualVersionOf } from "../iso20022/received-fields.ts";
import { shownIdsOf } from "../iso20022/shown-ids.ts";
import { uuidFromBytes } from "../iso20022/uetr.ts";
import { lookUpAll } from "../runtime/concurrent-lookups.ts";
import { nameOfSequence, readEveryKind, sequenceOf } from "./follow-ups.ts";
import { homesOf, type KnownPayment, ownerOf, type SearchScope, type Side } from "./known-payment.ts";
import { findOnAnyChain } from "./originals.ts";
import { type Candidate, findCandidates, nameOfCandidate } from "./recall-candidates.ts";
import { casesOf, describeCase, isUnfinished, type RecallCase, sumReturned } from "./recall-case.ts";
import { withFields } from "./scan.ts";

export interface RecallQuery {
  readonly direction?: Side | undefined;
  readonly state?: "open" | "overdue" | "accepted" | undefined;
  /** Index of an institution. */
  readonly counterparty?: number | undefined;
  /** `next` of the previous page. */
  readonly after?: string | undefined;
  readonly limit: number;
}

/** A page ends after so many candidates, even if all of them have turned out to be finished. */
const MAX_READ = 200;
const CACHED_ENDS = 100_000;
/** The time bounds how long references are shown after their erasure. */
const CACHED_REFERENCES = { count: 10_000, ms: 3_600_000 };
/** Above every height, and with a fixed number of digits, so that places sort as text. */
const TOP = 9e15;

/** A sender with more candidates than fit the largest page is a bulk sender. A token names so many at most. */
const BULK = { above: 100, maxSenders: 8 };

/** Returns the institutions whose recalls come last, so that they bury nobody else's. The one with the most is last. */
function findBulkSenders(scope: SearchScope, candidates: readonly Candidate[]): readonly string[] {
  return [...Map.groupBy(candidates, ({ debtor }) => String(ownerOf(scope, debtor)))]
    .filter(([, own]) => own.length > BULK.above)
    .sort(([, a], [, b]) => a.length - b.length)
    .slice(-BULK.maxSenders)
    .map(([sender]) => sender);
}

/** The first page's bulk senders, which keep the order the same on later pages, and the last rank that was read. */
const TOKEN = /^([\d-]*)_(.*)$/;

/** The recalls that are known to be finished, which never changes, by place and chains. */
const caches = new WeakMap<RecentBlocks, ReturnType<typeof createCache<string, true>>>();

type References = ReturnType<typeof referencesOf>;
const referenceCaches = new WeakMap<RecentBlocks, ReturnType<typeof createCache<string, References>>>();

/**
 * Returns a page, newest first on each chain and with bulk senders last; undefined while a source does not answer.
 * `scopes`: the bank's view of every chain. `isIncomplete`: some recalls, or their payments, are no longer known.
 */
export async function listOpenRecalls(scopes: readonly SearchScope[], query: RecallQuery) {
  const scope = scopes[0]!;
  const lists = await lookUpAll(scopes, findCandidates);
  if (lists === undefined) return undefined;
  const placed = lists.flatMap(({ recalls }, chain) =>
    recalls.map((recall) => {
      const place = `${scopes[chain]!.directory.name}.${TOP - recall.height}.${nameOfCandidate(recall)}`;
      return { ...recall, place };
    }),
  );
  const newestOfEach = new Map(placed.sort((a, b) => a.number - b.number).map((one) => [nameOfCandidate(one), one]));

  const finished = caches.getOrInsertComputed(scope.recent, () => createCache(CACHED_ENDS));
  // A restore of any chain may undo an answer.
  const chains = scopes.map(({ directory }) => chainPrefix(directory)).join();
  const keyOf = ({ place, number }: (typeof placed)[number]) => `${place}/${number}/${chains}`;
  const wanted = [...newestOfEach.values()].filter((one) => isWanted(scope, one, query) && !finished.get(keyOf(one)));
  const [, named, after = ""] = TOKEN.exec(query.after ?? "") ?? [];
  const bulkSenders = named?.split("-") ?? findBulkSenders(scope, wanted);
  const waiting = wanted
    .map((one) => ({ ...one, rank: `${bulkSenders.indexOf(String(ownerOf(scope, one.debtor))) + 1}.${one.place}` }))
    .filter(({ rank }) => rank > after)
    .sort((a, b) => (a.rank < b.rank ? -1 : 1));

  const recalls: (ReturnType<typeof describeRecall> & References)[] = [];
  let isIncomplete = lists.some((list) => list.isIncomplete);
  let read = 0;
  while (read < Math.min(waiting.length, MAX_READ) && recalls.length < query.limit) {
    const some = waiting.slice(read, Math.min(MAX_READ, read + query.limit - recalls.length));
    const cases = await lookUpAll(some, (candidate) => readCase(scope, candidate, keyOf(candidate)));
    if (cases === undefined) return undefined;
    for (const [at, found] of cases.entries()) {
      if (found === "finished") finished.set(keyOf(some[at]!), true);
      else if (found === "forgotten") isIncomplete = true;
      else if (found !== "none" && found.state === (query.state ?? found.state)) recalls.push(found);
    }
    read += some.length;
  }
  const next = read < waiting.length ? `${bulkSenders.join("-")}_${waiting[read - 1]!.rank}` : undefined;
  return { recalls, next, isIncomplete };
}

function isWanted(scope: SearchScope, { debtor, creditor }: Candidate, { direction, counterparty }: RecallQuery) {
  const sender = ownerOf(scope, debtor);
  const addressee = ownerOf(scope, creditor);
  const isBetween = (own?: number, other?: number) => own === scope.institution && other === (counterparty ?? other);
  return (
    (direction !== "received" && isBetween(sender, addressee)) || (direction !== "sent" && isBetween(addressee, sender))
  );
}

/** Any program with a bank's key can sign a recall of a payment that was never made, which is `none`. */
async function readCase(scope: SearchScope, candidate: Candidate, name: string) {
  const payer = ownerOf(scope, candidate.debtor)!;
  const side = payer === scope.institution ? "sent" : "received";
  const ids = { uetr: uuidFromBytes(candidate.original) };
  const payment = await findOnAnyChain(homesOf(scope, payer), side, ids, payer);
  if (typeof payment !== "object") return payment;
  if (isPending(payment.code) && payment.code !== HELD) return "none";
  // A later payment has the same id, and hides this one.
  const isOther = nameOfSequence(sequenceOf(payment, "recall")) !== nameOfSequence({ ...candidate, type: "notice" });
  if (isOther) return "forgotten";
  const followUps = await readEveryKind(scope, payment);
  if (typeof followUps !== "object") return followUps;
  const newest = casesOf(payment, followUps).at(-1);
  if (newest === undefined || followUps.recall.length < candidate.number) return "none";
  if (!isUnfinished(newest)) return "finished";
  const references = await readReferences(scope, payment, name);
  return references && { ...describeRecall(scope, payment, newest, sumReturned(followUps.return)), ...references };
}

/** Reading an old payment's block is slow, and a desk asks for the same recalls again and again. */
async function readReferences(scope: SearchScope, payment: KnownPayment, name: string) {
  const known = referenceCaches.getOrInsertComputed(scope.recent, () => createCache(CACHED_REFERENCES.count));
  // Only the receiver of a payment that has settled has a delivery's id.
  const key = `${scope.institution}/${payment.code}/${name}`;
  const cached = known.get(key);
  if (cached) return cached;
  const described = await withFields(scope, payment);
  const references = described && referencesOf(described);
  if (described?.fields) known.set(key, references, { ttl: CACHED_REFERENCES.ms });
  return references;
}

const referencesOf = ({ record, fields, deliveryId }: KnownPayment) => ({
  ...shownIdsOf(record, fields),
  type: (fields?.version ?? usualVersionOf(record.type ?? "customer-transfer")).slice(0, 8),
  messageId: fields?.messageId,
  deliveryId,
  instructionId: fields?.instructionId,
  endToEndId: fields?.endToEndId,
  transactionId: fields?.transactionId,
});

/** `returned`: minor units. */
function describeRecall(scope: SearchScope, payment: KnownPayment, recallCase: RecallCase, returned: number) {
  const { directory, institution } = scope;
  const { sender, record } = payment;
  const addressee = ownerOf(scope, record.creditor)!;
  const { code, digits } = currencyByNumber(record.currency)!;
  const first = recallCase.recalls[0]!;
  return {
    ...describeCase(recallCase, calendarIn(directory, record.currency), scope.now()),
    direction: addressee === institution ? "received" : "sent",
    from: directory.institutions.get(sender)!.bic,
    to: directory.institutions.get(addressee)!.bic,
    reason: followUpCodeOf(first),
    date: formatDate(first.valueDate),
    answer: recallCase.answer,
    amount: formatMinorUnits(BigInt(Math.max(0, record.amount - returned)), digits),
    currency: code,
  };
}
