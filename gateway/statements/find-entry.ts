/** Finds the booking behind the reference of a statement's entry (`AcctSvcrRef`). */

import type { Booking } from "../../protocol/ledger/bookings.ts";
import { archiveScope, type LookupScope } from "../chain/message-lookup.ts";
import type { RecentBlocks } from "../chain/recent-blocks.ts";
import { parseEntryReference } from "../iso20022/writers/booking-references.ts";
import { readBookingsAt, StatementError } from "./account-history.ts";

/**
 * Returns the bank's booking that a text is the reference of on this chain. `forgotten`: the archive no longer keeps its
 * block. Undefined: the archive does not answer, or has not reached that block.
 */
export async function findEntry(
  scope: LookupScope & { readonly recent: RecentBlocks },
  text: string,
): Promise<Booking | "none" | "forgotten" | undefined> {
  const entry = parseEntryReference(scope.directory.name, text);
  if (entry === undefined || archiveScope(scope) === undefined) return "none";
  const { height, index, isCredit } = entry;
  try {
    const byAccount = await readBookingsAt(scope, height);
    // A feed shows a funding's reference before the archive has its block.
    if (!byAccount) return height <= scope.recent.height ? undefined : "none";
    for (const [account, bookings] of byAccount) {
      const booking = bookings.find((each) => each.index === index);
      if (booking && (isCredit ? booking.credit : booking.debit) === account) return booking;
    }
    return "none";
  } catch (error) {
    if (!(error instanceof StatementError)) throw error;
    return error.status === 410 ? "forgotten" : undefined;
  }
}
