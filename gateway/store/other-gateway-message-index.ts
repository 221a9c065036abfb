/** Index of messages that other gateways submitted: their payment references, and rejections. */

import type { LRUCache } from "lru-cache";
import { createCache } from "../../lib/cache.ts";
import { agentName } from "../iso20022/field-validation.ts";
import { keyOf } from "./file-states.ts";
import type { FilePayment, ForeignMessage } from "./journal-record-types.ts";

/** Identifies a payment by its TxId, which only its debtor's agent keeps unique. */
const referenceKey = (institution: number, transactionId: string, debtorAgent: string | undefined): string =>
  keyOf(institution, debtorAgent === undefined ? transactionId : `${agentName(debtorAgent)}\0${transactionId}`);

export class ForeignMessages {
  /** UETRs by institution, debtor's agent and TxId. */
  private readonly references: LRUCache<string, string>;
  /**
   * Outcomes by institution and message key, starting with the first that rejected all payments. The chain does not
   * keep such a message's id, so it would execute the payments on a retry.
   */
  private readonly rejected: LRUCache<string, NonNullable<ForeignMessage["outcome"]>>;

  constructor(maxRetained: number) {
    this.references = createCache(maxRetained);
    this.rejected = createCache(maxRetained);
  }

  *add({ institution, payments, outcome }: ForeignMessage): Generator<void, void> {
    if (outcome !== undefined) this.rejected.set(keyOf(institution, outcome.key), outcome);
    for (const payment of payments) yield this.addReference(institution, payment);
  }

  addReference(institution: number, { transactionId, uetr, debtorAgent }: FilePayment): void {
    if (transactionId === undefined || uetr === undefined) return;
    this.references.set(referenceKey(institution, transactionId, debtorAgent), uetr);
  }

  findUetr(institution: number, transactionId: string, debtorAgent?: string): string | undefined {
    const uetr = this.references.peek(referenceKey(institution, transactionId, debtorAgent));
    // A payment recorded without an agent may belong to any agent, and must not be paid twice.
    return uetr ?? this.references.peek(referenceKey(institution, transactionId, undefined));
  }

  /** Returns the newest outcome of a message whose payments were all rejected before, or are now. */
  outcome(institution: number, messageKey: string): ForeignMessage["outcome"] {
    return this.rejected.peek(keyOf(institution, messageKey));
  }
}
