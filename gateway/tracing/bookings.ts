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
import { receiptAt } from "../chain/message-outcome.ts";
import type { RecentBlocks } from "../chain/recent-blocks.ts";
import { type FilePart, stateOf } from "../store/file-record.ts";
import { bookingAttributes } from "./attributes.ts";

/** Payments of one bank that wait for their first block, and as many for their end. The oldest are forgotten. */
export const MAX_FOLLOWED = 2_000;

interface Waiting {
  readonly uetr: string | undefined;
  readonly parent: SpanContext;
  /** ms since the Unix epoch. */
  readonly since: number;
}

interface OpenMessage {
  /** The store keeps a file in memory while it is open, and updates its state. */
  readonly part: FilePart;
  /** Its first payments. */
  readonly payments: readonly Waiting[];
}

const createFollowed = () => ({
  /** By message id. */
  messages: createCache<string, OpenMessage>(MAX_FOLLOWED, ({ payments }) => payments.length),
  /** By pending id. */
  pending: createCache<string, Waiting>(MAX_FOLLOWED),
});

export class BookingSpans {
  private readonly spans: Spans;
  private readonly recent: RecentBlocks;
  private readonly bySender = new Map<number, ReturnType<typeof createFollowed>>();

  constructor(spans: Spans, recent: RecentBlocks) {
    this.spans = spans;
    this.recent = recent;
    recent.onBlock(() => this.readBlock());
  }

  /** `uetrs`: of the message's first payments. */
  follow(part: FilePart, uetrs: readonly (string | undefined)[], parent: SpanContext): void {
    if (!this.bySender.has(part.institution)) this.bySender.set(part.institution, createFollowed());
    const payments = uetrs.map((uetr) => ({ uetr, parent, since: Date.now() }));
    this.bySender.get(part.institution)!.messages.set(part.idHash, { part, payments });
  }

  private readBlock(): void {
    for (const { messages } of this.bySender.values()) {
      const ended = [...messages.values()].filter(({ part }) => stateOf(part).kind !== "pending");
      for (const message of ended) this.endMessage(message);
    }
    const [block] = this.recent.from(this.recent.height);
    for (const { payment } of block?.resolutions ?? []) this.endIfResolved(payment!.sender, toHex(payment!.id));
  }

  private endMessage({ part, payments }: OpenMessage): void {
    const { messages, pending } = this.bySender.get(part.institution)!;
    const state = stateOf(part);
    messages.delete(part.idHash);
    if (state.kind !== "settled") {
      const reason = state.kind === "refused" ? state.code : undefined;
      for (const payment of payments) this.write(payment, { "payment.outcome": state.kind, "payment.reason": reason });
      return;
    }
    const executed = Buffer.from(state.adopted ?? part.hash, "hex");
    for (const [at, payment] of payments.entries()) {
      const code = receiptAt(state, at);
      this.write(payment, bookingAttributes({ height: state.height, code }));
      if (!isPending(code)) continue;
      const id = toHex(pendingId(executed, at));
      pending.set(id, { ...payment, since: Date.now() });
      // The outcome of a copy may be adopted after its end.
      this.endIfResolved(part.institution, id);
    }
  }

  private endIfResolved(sender: number, id: string): void {
    const pending = this.bySender.get(sender)?.pending;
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
