/** Finds everything that a bank has received under one id. */

/** Narrows `GetReceivedPayment`. */
export interface SenderFilter {
  readonly sender?: number | undefined;
  readonly withoutSenders?: number[];
  readonly skipsUnpaid?: boolean;
}

/**
 * Ids are unique only for one sender, so any bank can send a payment or a notice under another's UETR. One lookup
 * would then find only that. This repeats it without the senders so far, until it finds no other. Returns one payment
 * of each, and the answer that has ended the search.
 */
export async function findOfEachSender<Payment extends { readonly sender: number }, Other extends string | undefined>(
  find: (filter: SenderFilter) => Promise<Payment | Other>,
): Promise<{ readonly payments: readonly Payment[]; readonly end: Other | "endless" }> {
  const payments: Payment[] = [];
  for (;;) {
    const withoutSenders = payments.map(({ sender }) => sender);
    const found = await find({ withoutSenders, skipsUnpaid: true });
    if (typeof found !== "object") return { payments, end: found };
    // A shard that lies must not keep the search going, with one sender or with invented ones.
    if (withoutSenders.includes(found.sender) || payments.length === MAX_SENDERS) return { payments, end: "endless" };
    payments.push(found);
  }
}

const MAX_SENDERS = 1_000;
