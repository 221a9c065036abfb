/** Judges what banks were told by what receivers got and by the balances. It shares no code with gateway or ledger. */
import type { Payment } from "./payment-files.ts";

export const hourMs = 3_600_000;
/** The default duplicate window, as documented. */
export const windowMs = 120 * hourMs;

/** A gateway's final answer about one payment. */
export interface Answer {
  readonly payment: Payment;
  /** `ACSC`, the reason code of a rejection, `not found` or `no longer known`. */
  readonly verdict: string;
  /** The file that the answer is about; undefined for a query about the payment itself. */
  readonly messageId: string | undefined;
  /** True for the answer to a submission, false for a query. */
  readonly isSubmission: boolean;
  /** ms since the Unix epoch. */
  readonly time: number;
  /** Describes the request, for a fault's text. */
  readonly request: string;
}

export interface Delivery {
  readonly id: string;
  readonly to: string;
  readonly cents: number;
}

export interface Observations {
  readonly answers: readonly Answer[];
  readonly deliveries: readonly Delivery[];
  /** Cents gained since genesis, by BIC. */
  readonly gains: ReadonlyMap<string, number>;
  /** `BIC/MsgId` of files that were sent with different contents. */
  readonly reusedIds: ReadonlySet<string>;
}

/** Returns every fault. Nothing may be in flight, and a payment must settle when it is first sent or never. */
export function findFaults({ answers, deliveries, gains, reusedIds }: Observations): string[] {
  const faults: string[] = [];
  const delivered = Map.groupBy(deliveries, ({ id }) => id);
  const unexplained = new Map(gains);
  for (const [payment, told] of Map.groupBy(answers, (answer) => answer.payment)) {
    const { id, kind, from, to, cents } = payment;
    const got = delivered.get(id) ?? [];
    delivered.delete(id);
    const isPaid = got.length > 0;
    // An instant payment may miss its deadline on a busy machine.
    const allowed = { plain: [1], large: [1], instant: [0, 1], unfunded: [0], late: [0] }[kind];
    if (!allowed.includes(got.length)) faults.push(`${id} (${kind}) was delivered ${got.length} times`);
    if (got.some((one) => one.to !== to || one.cents !== cents)) faults.push(`${id} was delivered wrongly`);
    const settledFiles = new Set(told.flatMap(({ verdict, messageId }) => (verdict === "ACSC" && messageId) || []));
    if (isPaid && settledFiles.size !== 1) faults.push(`${id} is reported as settled in ${settledFiles.size} files`);
    for (const answer of told)
      if (!isTrue(answer, told, isPaid, reusedIds))
        faults.push(`${id} (${kind}, ${isPaid ? "paid" : "unpaid"}) got ${answer.verdict}: ${answer.request}`);
    if (!isPaid) continue;
    unexplained.set(from, (unexplained.get(from) ?? 0) + cents);
    unexplained.set(to, (unexplained.get(to) ?? 0) - cents);
  }
  for (const id of delivered.keys()) faults.push(`${id} was delivered but never sent`);
  for (const [bank, cents] of unexplained) if (cents !== 0) faults.push(`${bank}'s balance is off by ${cents} cents`);
  return faults;
}

function isTrue(answer: Answer, told: readonly Answer[], isPaid: boolean, reusedIds: ReadonlySet<string>): boolean {
  const { payment, verdict, messageId, isSubmission, time } = answer;
  const age = time - payment.created;
  switch (verdict) {
    case "ACSC":
      return isPaid;
    case "DU03":
      // A query about a payment must find the attempt that settled, unless only a later copy is remembered.
      return isPaid && (messageId !== undefined || age > windowMs);
    case "DU01":
      // A query about an unpaid payment may report on any of its attempts.
      return (isPaid || messageId !== undefined ? [answer] : told).some((one) =>
        reusedIds.has(`${payment.from}/${one.messageId}`),
      );
    case "no longer known":
      // The window of a date counts from its start in UTC+14, up to 38 hours before the payment. Queries have no date.
      return isPaid ? age > windowMs : !isSubmission || age > windowMs - 38 * hourMs;
    case "not found":
      return !isPaid && !isSubmission;
    case "AM04":
      return !isPaid && payment.kind === "unfunded";
    case "DT05":
      return !isPaid && age > 12 * hourMs;
    case "TM01":
    case "AB03":
      return !isPaid && (payment.kind === "instant" || payment.kind === "late");
    default:
      return false;
  }
}
