/**
 * The references of the newest payments, for status requests that the ledger cannot answer: by a reference that is not
 * a key, or about a payment that was refused. Such requests are rare, so a payment is one string and a search is a scan.
 */
import { agentName } from "../iso20022/field-validation.ts";
import type { PaymentReferences } from "../iso20022/payment-keys.ts";
import type { FilePayment, FileReferences } from "./journal-record-types.ts";

/** References that a payment must all have. */
export interface PaymentQuery extends PaymentReferences {
  readonly messageId?: string | undefined;
}

export interface RecentPayment extends Omit<FilePayment, "reference">, Omit<FileReferences, "payments"> {
  /** Position in its file or message, from 0. */
  readonly position: number;
}

const REFERENCES = ["uetr", "transactionId", "endToEndId", "instructionId", "messageId"] as const;
const FIELDS = ["institution", ...REFERENCES, "debtorAgent", "version", "received", "position", "refused"] as const;
/** Entries that are skipped between two yields. */
const SCAN_STEP = 1_024;

export function matchesQuery(query: PaymentQuery, payment: PaymentQuery): boolean {
  const { debtorAgent } = query;
  if (debtorAgent !== undefined && agentName(debtorAgent) !== agentName(payment.debtorAgent ?? "")) return false;
  return REFERENCES.every((name) => query[name] === undefined || query[name] === payment[name]);
}

/** A ring buffer: beyond its capacity, each payment replaces the oldest. */
export class RecentPayments {
  private readonly capacity: number;
  /** JSON arrays of `FIELDS`. */
  private readonly entries: string[] = [];
  private added = 0;

  constructor(capacity: number) {
    this.capacity = capacity;
  }

  *add({ institution, messageId, version, received, payments }: FileReferences): Generator<void, void> {
    for (const [position, payment] of payments.entries()) {
      const entry: RecentPayment = { institution, messageId, version, received, position, ...payment };
      this.entries[this.added++ % this.capacity] = JSON.stringify(FIELDS.map((name) => entry[name]));
      yield;
    }
  }

  /** Returns up to `limit` of an institution's payments, newest first. The query must name a reference. */
  *search(institution: number, query: PaymentQuery, limit: number): Generator<void, readonly RecentPayment[]> {
    const prefix = `[${institution},`;
    const needle = JSON.stringify(REFERENCES.map((name) => query[name]).find((value) => value !== undefined));
    const found: RecentPayment[] = [];
    for (let at = this.added - 1; at >= Math.max(0, this.added - this.capacity) && found.length < limit; at--) {
      if (at % SCAN_STEP === 0) yield;
      const entry = this.entries[at % this.capacity]!;
      if (!entry.startsWith(prefix) || !entry.includes(needle)) continue;
      const values: unknown[] = JSON.parse(entry);
      const fields: object = Object.fromEntries(FIELDS.map((name, i) => [name, values[i] ?? undefined]));
      if (matchesQuery(query, fields)) found.push(fields as RecentPayment);
      yield;
    }
    return found;
  }
}
