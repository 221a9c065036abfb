/** Checks priorities and reordering, on queues that it keeps itself from the receipts. */
import { hexToBytes } from "@noble/hashes/utils.js";
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { pendingId } from "../../../protocol/codec/pending-payment.ts";
import { isPending, receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import { type History, settledBlocks, type Violation } from "../run-history-types.ts";

const RANKS: Readonly<Record<string, number>> = { NORM: 0, HIGH: 1, URGT: 2 };

interface Queued {
  readonly id: string;
  readonly debtor: number;
  rank: number;
}

const idOf = (hash: string, index: number) => toHex(pendingId(hexToBytes(hash), index));

/** A payment that has passed others in a block, with those that it was not allowed to pass. */
interface Passing {
  readonly id: string;
  readonly blockers: readonly Queued[];
}

/**
 * Only its sender reorders a payment. No payment that can wait settles while one above normal priority stands before it
 * in its account's queue. A scheduled payment joins a queue without a receipt, so it is left out.
 */
export function checkQueueOrder({ facts, submitted }: Pick<History, "facts" | "submitted">): readonly Violation[] {
  const violations: Violation[] = [];
  const senders = new Map<string, number>();
  /** In the order that they have within one priority. */
  let line: Queued[] = [];

  function blockersOf(payment: Queued): readonly Queued[] {
    const place = line.includes(payment) ? line.indexOf(payment) : line.length;
    const isBefore = ({ rank }: Queued, at: number) => rank > payment.rank || (rank === payment.rank && at < place);
    return line.filter((other, at) => other.debtor === payment.debtor && other.rank > 0 && isBefore(other, at));
  }

  function reorder(decides: string, change: string): void {
    const payment = line.find(({ id }) => id === decides);
    if (payment === undefined) return;
    const others = line.filter((other) => other !== payment);
    if (change === "INCR") line = [payment, ...others];
    else if (change === "DECR") line = [...others, payment];
    else payment.rank = RANKS[change]!;
  }

  for (const { height, messages, resolutions = [], at } of settledBlocks(facts)) {
    const report = (rule: string, detail: string) =>
      violations.push({ rule, detail: `${detail} in block ${height}`, at });
    const passings: Passing[] = [];
    for (const { hash, codes } of messages) {
      const { institution = -1, payments = [] } = submitted.get(hash) ?? {};
      for (const [i, { debtor, creditor, priority, mayQueue, decides = "", change }] of payments.entries()) {
        const code = codes[i]!;
        const payment = { id: idOf(hash, i), debtor, rank: RANKS[priority ?? "NORM"]! };
        if (isPending(code)) senders.set(payment.id, institution);
        if (code === receiptCode("queued")) line.push(payment);
        if (code === 0 && mayQueue && debtor !== creditor) passings.push({ ...payment, blockers: blockersOf(payment) });
        if (!change || code !== receiptCode("applied")) continue;
        if (senders.get(decides) !== institution) report("own queue", `bank ${institution} reorders ${decides}`);
        reorder(decides, change);
      }
    }
    const ended = new Map(resolutions.map(({ hash, index, code }) => [idOf(hash, index), code]));
    for (const payment of line)
      if (ended.get(payment.id) === 0) passings.push({ ...payment, blockers: blockersOf(payment) });
    // Receipts do not say when in its block a payment has ended, so only one that outlasts the block counts as passed.
    for (const { id, blockers } of passings) {
      const passed = blockers.find((blocker) => !ended.has(blocker.id));
      if (passed) report("queue order", `${id} passes ${passed.id}`);
    }
    line = line.filter(({ id }) => !ended.has(id));
    for (const id of ended.keys()) senders.delete(id);
  }
  return violations;
}
