/**
 * Chooses the queued payments that settle together. Time is linear in the number of payments, for any queues.
 * Source: Bech and Soramäki, "Gridlock Resolution in Interbank Payment Systems", Bank of Finland, 9/2001.
 */

import { sha256 } from "@noble/hashes/sha2.js";
import { utf8ToBytes } from "@noble/hashes/utils.js";

export interface QueuedPayment {
  /** Index of the credited account. */
  readonly creditor: number;
  /** Minor units, a positive safe integer. */
  readonly amount: number;
  /** Position in `priorities`. Absent or 0: normal. */
  readonly priority?: number | undefined;
}

/** Payments by the index of their debited account, in the order of its queue: higher priorities first. */
export type Queues<Payment extends QueuedPayment = QueuedPayment> = ReadonlyMap<number, readonly Payment[]>;

/** Returns what an account may spend, in minor units. Negative after its debit cap was lowered. */
export type Available = (account: number) => number | bigint;

/**
 * Returns what must be left of its account's funds if the payment settles, in minor units. A queue must need no less
 * with each further payment: this falls by at most that payment's amount.
 */
export type Kept<Payment> = (payment: Payment) => bigint;

const nothingKept = () => 0n;

/** Funds of each account if the chosen payments settle. Sums of a queue may exceed 2^53. */
function openPositions(available: Available) {
  const positions = new Map<number, bigint>();
  const of = (account: number) => positions.get(account) ?? BigInt(available(account));
  const move = (from: number, to: number, amount: number) => {
    positions.set(from, of(from) - BigInt(amount));
    positions.set(to, of(to) + BigInt(amount));
  };
  return { of, move };
}

function net<Payment extends QueuedPayment>(
  queues: Queues<Payment>,
  { of, move }: ReturnType<typeof openPositions>,
  kept: Kept<Payment>,
): ReadonlyMap<number, number> {
  const counts = new Map<number, number>();
  for (const [debtor, queue] of queues) {
    counts.set(debtor, queue.length);
    for (const { creditor, amount } of queue) move(debtor, creditor, amount);
  }
  // Removing a payment can leave only its creditor short, so each removal adds one account to check.
  const unchecked = [...queues.keys()];
  for (const debtor of unchecked) {
    const queue = queues.get(debtor);
    if (!queue) continue;
    let count = counts.get(debtor) ?? 0;
    while (count > 0 && of(debtor) < kept(queue[count - 1]!)) {
      const { creditor, amount } = queue[--count] as QueuedPayment;
      move(creditor, debtor, amount);
      unchecked.push(creditor);
    }
    counts.set(debtor, count);
  }
  return counts;
}

/**
 * Returns for each queue how many payments from its head settle at once, without overtaking. No other choice that
 * leaves every paying account covered takes more from any queue, so the order of the queues does not matter.
 */
export function resolveGridlock(queues: Queues, available: Available): ReadonlyMap<number, number> {
  return net(queues, openPositions(available), nothingKept);
}

/**
 * Returns the payments that settle at once: those of `resolveGridlock`, then, in one pass, later ones that the
 * remaining funds cover. Only normal payments are overtaken. Only the sum is covered: an account may be short between
 * two of them. If any payment is returned, another call may find more.
 */
export function selectQueued<Payment extends QueuedPayment>(
  queues: Queues<Payment>,
  available: Available,
  kept: Kept<Payment> = nothingKept,
): Payment[] {
  const positions = openPositions(available);
  const counts = net(queues, positions, kept);
  const byAccount = [...queues].sort(([a], [b]) => a - b);
  const selected = byAccount.flatMap(([debtor, queue]) => queue.slice(0, counts.get(debtor)));
  for (const [debtor, queue] of byAccount)
    for (const payment of queue.slice(counts.get(debtor))) {
      if (positions.of(debtor) - kept(payment) >= payment.amount) {
        positions.move(debtor, payment.creditor, payment.amount);
        selected.push(payment);
      } else if (payment.priority) break;
    }
  return selected;
}

/**
 * Like `selectQueued`, but returns at most `limit` payments. While more could settle, it halves the problem by lots drawn
 * from `round`: it shortens the queues, or leaves accounts out. So a gridlock that is too large cannot block others.
 */
export function selectAtMost<Payment extends QueuedPayment>(
  limit: number,
  all: Queues<Payment>,
  available: Available,
  round: number,
  kept: Kept<Payment> = nothingKept,
): Payment[] {
  let queues = all;
  for (let attempt = 0; ; attempt++) {
    const selected = selectQueued(queues, available, kept);
    if (selected.length <= limit) return selected;
    const draw = (lot: string | number) => sha256(utf8ToBytes(`${round} ${attempt} ${lot}`))[0]! < 128;
    queues = draw("shorten")
      ? new Map([...queues].map(([account, queue]) => [account, queue.slice(0, Math.floor(queue.length / 2))]))
      : new Map([...queues].filter(([account]) => draw(account)));
  }
}
