/**
 * `gateway.booking`: a payment's wait for a block, and what that block did with it. A pending payment gets a second one
 * when it ends. Only the gateway that took the file writes them, and forgets them at a restart.
 */

import type { Attributes, SpanContext } from "@opentelemetry/api";
import { createCache } from "../../lib/cache.ts";
import type { Spans } from "../../lib/tracing/exporter.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { pendingId } from "../../protocol/codec/pending-payment.ts";
import { isPending } from "../../protocol/ledger/state/receipt-codes.ts";
import type { SettledMessage } from "../chain/message-lookup.ts";
import { receiptAt } from "../chain/message-outcome.ts";
import type { RecentBlocks } from "../chain/recent-blocks.ts";
import { bookingAttributes } from "./attributes.ts";

/** Pending payments of one bank that wait for their end. The oldest are forgotten. */
export const MAX_FOLLOWED = 2_000;

interface Waiting {
  readonly uetr: string | undefined;
  readonly parent: SpanContext;
  /** ms since the Unix epoch. */
  readonly since: number;
}

export class BookingSpans {
  private readonly spans: Spans;
  private readonly recent: RecentBlocks;
  /** Then by pending id. */
  private readonly bySender = new Map<number, ReturnType<typeof createCache<string, Waiting>>>();

  constructor(spans: Spans, recent: RecentBlocks) {
    this.spans = spans;
    this.recent = recent;
    recent.onBlock(({ resolutions }) => {
      for (const { payment } of resolutions) this.endIfResolved(payment!.sender, toHex(payment!.id));
    });
  }

  /** Writes what a block did with a message's first payments, and follows those that are pending. */
  booked({ height, outcome }: SettledMessage, payments: readonly Waiting[]): void {
    const { institution, message } = outcome;
    for (const [at, payment] of payments.entries()) {
      const code = receiptAt(outcome, at);
      this.write(payment, bookingAttributes({ height, code }));
      if (!isPending(code)) continue;
      const id = toHex(pendingId(message, at));
      if (!this.bySender.has(institution)) this.bySender.set(institution, createCache(MAX_FOLLOWED));
      this.bySender.get(institution)!.set(id, { ...payment, since: Date.now() });
      this.endIfResolved(institution, id);
    }
  }

  private endIfResolved(sender: number, id: string): void {
    const pending = this.bySender.get(sender);
    const payment = pending?.peek(id);
    const resolved = this.recent.resolutionOf(id);
    if (!pending || !payment || !resolved) return;
    pending.delete(id);
    this.write(payment, bookingAttributes(resolved));
  }

  private write({ uetr, parent, since }: Waiting, outcome: Attributes): void {
    const attributes = { "payment.uetr": uetr, ...outcome };
    this.spans.start("gateway.booking", parent, { startTime: since, attributes }).end();
  }
}
