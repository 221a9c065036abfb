/** Asks the archive about documents that may be copies of payments which the ledger has forgotten. */
import { earliestZoneMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { MAX_ARCHIVE_LOOKUPS } from "../chain/pending-lookup.ts";
import { parseDateTime } from "../iso20022/field-validation.ts";
import type { Payment } from "../iso20022/file-validation.ts";
import { wasSettled } from "../outcomes/idempotency.ts";
import { findById } from "../search/by-id.ts";
import { homesOf, type SearchScope } from "../search/known-payment.ts";
import { type SubmissionAttempt, searchScopeOf } from "./attempt.ts";

/** True if the document was created before the duplicate window, or its header calls it a possible duplicate. */
export function mayBeOldCopy({ options, directory, transfer }: SubmissionAttempt): boolean {
  if (options.archives.length === 0 || transfer.type.recordType === "notice") return false;
  const { copy, possibleDuplicate } = transfer.header;
  if (copy === "DUPL" || possibleDuplicate === "true" || possibleDuplicate === "1") return true;
  // A time without a zone may be local, and the message may wait for its block.
  const margin = earliestZoneMs + options.messageLifetimeMs;
  const created = parseDateTime(transfer.group.creationTime ?? "") ?? Number.POSITIVE_INFINITY;
  return created < options.now() + margin - directory.duplicateWindow;
}

/** Returns the payments whose UETR has settled at any time, in any home; undefined while a source does not answer. */
export async function findOldCopies(attempt: SubmissionAttempt, payments: readonly Payment[]) {
  const copies = new Set<Payment>();
  for (const home of homesOf(searchScopeOf(attempt), attempt.institution)) {
    const found = home && (await findSettled({ ...home, books: undefined, otherHomes: [] }, payments));
    if (found === undefined) return undefined;
    for (const payment of found) copies.add(payment);
  }
  return copies;
}

async function findSettled(scope: SearchScope, payments: readonly Payment[]) {
  const copies = new Set<Payment>();
  const [ofNoId] = (await wasSettled({ ...scope, archives: [] }, [{ since: 0 }])) ?? [];
  // A ledger that has forgotten nothing rejects every copy itself.
  if (ofNoId !== "no-longer-known") return ofNoId && copies;
  let unknown: Payment | undefined;
  for (let from = 0; from < payments.length; from += MAX_ARCHIVE_LOOKUPS) {
    const some = payments.slice(from, from + MAX_ARCHIVE_LOOKUPS);
    const verdicts = await wasSettled(
      scope,
      some.map(({ uetr }) => ({ uetr, since: 0 })),
    );
    if (verdicts === undefined) return undefined;
    for (const [at, payment] of some.entries()) if (verdicts[at] === "settled") copies.add(payment);
    unknown ??= some[verdicts.indexOf("no-longer-known")];
  }
  // An archive that began late or has dropped its oldest blocks will never know. One that is behind will.
  const isBehind = unknown && (await findById(scope, "sent", { uetr: unknown.uetr })) === undefined;
  return isBehind ? undefined : copies;
}
