/**
 * Paces the reading of large documents. It gives way to another institution's payment in flight, and slows down after
 * rejections: accepted documents wait for validators, but nothing else keeps rejected ones from taking a whole core.
 */

/** Read rate of a throttled institution, all its documents together: about a tenth of a core. */
const BYTES_PER_MS = 2_048;
/** Rejected bytes that are forgiven. Below the read rate, so that a flood stays throttled. */
const LEAK_BYTES_PER_MS = BYTES_PER_MS / 4;
/** Debt that is tolerated (1 MB), and the most that is remembered: half of an upload's time limit. */
const BURST_MS = 2_000;
const MAX_DEBT_MS = 60_000;
/** An institution that has had the gateway to itself for this long is not throttled. */
const CONTENTION_MS = 10_000;
/** For this long after another institution's document, reading pauses for about as long as parsing takes. */
const IN_FLIGHT_MS = 100;
const PARSED_BYTES_PER_MS = 8_192;

export interface BulkThrottle {
  /** Notes that the institution sent a document of any size. */
  noteActivity(bic: string): void;
  /** Counts a large document that was rejected or abandoned. */
  charge(bic: string, bytes: number): void;
  /** Reserves the reading of these bytes, and returns how long to wait first, ms. */
  reserve(bic: string, bytes: number): number;
}

/** Keeps one entry for each institution that the gateway serves. `now` in ms. */
export function createBulkThrottle(now = () => performance.now()): BulkThrottle {
  const debts = new Map<string, { paidAt: number; nextReadAt: number }>();
  const latest = { bic: "", at: Number.NEGATIVE_INFINITY, otherAt: Number.NEGATIVE_INFINITY };
  return {
    noteActivity(bic) {
      if (bic !== latest.bic) latest.otherAt = latest.at;
      latest.bic = bic;
      latest.at = now();
    },
    charge(bic, bytes) {
      if (bytes === 0) return;
      const debt = debts.get(bic) ?? { paidAt: 0, nextReadAt: 0 };
      debt.paidAt = Math.min(Math.max(debt.paidAt, now()) + bytes / LEAK_BYTES_PER_MS, now() + MAX_DEBT_MS);
      debts.set(bic, debt);
    },
    reserve(bic, bytes) {
      const debt = debts.get(bic);
      const at = now();
      const otherAt = bic === latest.bic ? latest.otherAt : latest.at;
      if (!debt || debt.paidAt - at <= BURST_MS || at - otherAt > CONTENTION_MS)
        return at - otherAt < IN_FLIGHT_MS ? bytes / PARSED_BYTES_PER_MS : 0;
      debt.nextReadAt = Math.max(debt.nextReadAt, at) + bytes / BYTES_PER_MS;
      return debt.nextReadAt - at;
    },
  };
}
