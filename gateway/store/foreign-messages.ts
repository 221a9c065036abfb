/** What a gateway remembers of messages that other gateways took: their references, and rejections. */

import { agentName } from "../iso20022/fields.ts";
import { createRecentMap, type RecentMap } from "../runtime/recent-map.ts";
import { keyOf } from "./file-states.ts";
import type { FilePayment, HeardMessage } from "./records.ts";

/** Identifies a payment by its TxId, which only its debtor's agent keeps unique. */
const nameOf = (institution: number, transactionId: string, debtorAgent: string | undefined): string =>
  keyOf(institution, debtorAgent === undefined ? transactionId : `${agentName(debtorAgent)}\0${transactionId}`);

export class Heard {
  /** UETRs by institution, debtor's agent and TxId. */
  private readonly references: RecentMap<string>;
  /**
   * Outcomes by institution and message key, from the first that rejected all payments on: the chain keeps no such
   * message's id, so it would make the payments when they are sent again.
   */
  private readonly rejected: RecentMap<NonNullable<HeardMessage["outcome"]>>;

  constructor(maxRetained: number) {
    this.references = createRecentMap(maxRetained);
    this.rejected = createRecentMap(maxRetained);
  }

  *add({ institution, payments, outcome }: HeardMessage): Generator<void, void> {
    if (outcome !== undefined) this.rejected.set(keyOf(institution, outcome.key), outcome);
    for (const payment of payments) yield this.refer(institution, payment);
  }

  refer(institution: number, { transactionId, uetr, debtorAgent }: FilePayment): void {
    if (transactionId === undefined || uetr === undefined) return;
    this.references.set(nameOf(institution, transactionId, debtorAgent), uetr);
  }

  toldAs(institution: number, transactionId: string, debtorAgent?: string): string | undefined {
    const told = this.references.get(nameOf(institution, transactionId, debtorAgent));
    // Earlier releases recorded no agents: a payment of theirs may be of any, and nobody may pay twice.
    return told ?? this.references.get(nameOf(institution, transactionId, undefined));
  }

  /** Returns the newest outcome of a message whose payments were all rejected before, or are now. */
  outcome(institution: number, messageKey: string): HeardMessage["outcome"] {
    return this.rejected.get(keyOf(institution, messageKey));
  }
}
