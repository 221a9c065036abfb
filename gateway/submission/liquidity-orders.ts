/** Puts a bank's liquidity order on the chain, once for each id, and tells what became of it. */

import { z } from "zod";
import { type LiquidityOrder, liquidityOrderRecord, liquiditySettings } from "../../protocol/codec/liquidity-order.ts";
import { dateAt } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { decisionIdHash } from "../chain/decision-ids.ts";
import type { SettledMessage } from "../chain/message-lookup.ts";
import { receiptAt } from "../chain/message-outcome.ts";
import type { View } from "../history/views.ts";
import { readNote, type Writer, writeOwnRecord } from "./own-records.ts";

/** An order as the bank has sent it. */
export interface OrderRequest extends Omit<LiquidityOrder, "createdAt"> {
  readonly id: string;
  /** Both in ms since the Unix epoch. The first is absent unless the bank has stated it. */
  readonly createdAt: number | undefined;
  readonly receivedAt: number;
  readonly orderedBy: string;
}

/** `content` is what a resend must repeat. */
const noteSchema = z.object({ id: z.string(), content: z.string(), createdAt: z.int(), orderedBy: z.string() });

export type OrderOutcome =
  | {
      readonly kind: "executed";
      /** Receipt code. */
      readonly code: number;
      readonly height: number;
      readonly view: View;
      readonly note: z.output<typeof noteSchema>;
      readonly isRepeated: boolean;
    }
  /** `taken`: another order has the id. `gone`: one has had it, and no source says which. */
  | { readonly kind: "taken" | "gone" | "unknown" }
  | { readonly kind: "refused"; readonly reason: string };

const contentOf = ({ account, createdAt, changes }: OrderRequest): string =>
  [account, createdAt, ...liquiditySettings.map((setting) => changes[setting])].map(String).join();

/** `formerHome`: the bank's view of the shard that it has left, for as long as that may know the id. */
export async function submitLiquidityOrder(
  writer: Writer,
  formerHome: View | undefined,
  request: OrderRequest,
): Promise<OrderOutcome> {
  const { id, orderedBy, receivedAt: since, createdAt = since } = request;
  const idHash = decisionIdHash(`liquidity/${id}`);
  for (const view of formerHome ? [writer.view, formerHome] : [writer.view]) {
    const found = await view.messages.find(view, idHash, since);
    if (found === undefined) return { kind: "unknown" };
    if (found === "pruned") return { kind: "gone" };
    if (typeof found === "object") return readOutcome(view, found, request, true);
  }
  const record = liquidityOrderRecord({ ...request, createdAt }, dateAt(since));
  const note = { id, content: contentOf(request), createdAt, orderedBy };
  const written = await writeOwnRecord(writer, { idHash, since, record, note });
  if (written === "unknown") return { kind: written };
  if ("refusal" in written) return { kind: "refused", reason: written.refusal };
  // Another request with this id may have been faster.
  return readOutcome(writer.view, written, request, false);
}

async function readOutcome(
  view: View,
  message: SettledMessage,
  request: OrderRequest,
  isRepeated: boolean,
): Promise<OrderOutcome> {
  const note = await readNote(view, message, noteSchema);
  if (note === undefined) return { kind: "unknown" };
  if (note === "gone") return { kind: note };
  if (note.content !== contentOf(request)) return { kind: "taken" };
  return { kind: "executed", code: receiptAt(message.outcome, 0), height: message.height, view, note, isRepeated };
}
