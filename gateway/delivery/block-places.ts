/** Selects what a block contributes to a feed, and numbers it. The block has only the institution's part. */
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import type { MessageOutcome, Resolution, SettledBlock } from "../../protocol/proto/validator/v1/validator_pb.js";
import { HELD, isRefusal, NO_RECEIPT } from "../chain/message-outcome.ts";
import { isDecisionKey } from "../submission/decisions.ts";
import type { ChainPosition } from "./feed-entry-builder.ts";

/**
 * `feed`: payments and notices to the institution. `requests`: held payments that it decides. `reports`: reports on
 * what it sent or decided, which are the `chain-reports` that every gateway has, and the `local-reports` on messages of
 * this gateway that no block included. `netting`: deliveries and reports of netted payments.
 */
export type FeedName = PublicFeed | "chain-reports" | "local-reports";
export type PublicFeed = "feed" | "reports" | "requests" | "netting";

/** A message from which entries are made. Requests and outcomes are one for each payment. */
export interface Placed extends ChainPosition {
  readonly role: "delivery" | "report" | "requests" | "outcomes";
  /** Number of positions that its entries may take. */
  readonly span: number;
  /** With `resolutions`, it has only their receipts. */
  readonly outcome: MessageOutcome;
  /** Height of the block that has the message. */
  readonly origin: number;
  /** Those of the message's pending payments that this block ended. */
  readonly resolutions?: readonly Resolution[];
}

export function* placeBlock(block: SettledBlock, institution: number, name: FeedName): Generator<Placed> {
  const height = Number(block.height);
  const time = Number(block.time);
  const role = name === "feed" ? "delivery" : name === "requests" ? name : "report";
  let position = 0;
  for (const outcome of block.messages) {
    const span = role === "requests" ? outcome.reasons.length : 1;
    const receivers = role === "requests" ? outcome.asked : outcome.creditors;
    if (role === "report" ? isReported(outcome, institution) : receivers.includes(institution))
      yield { height, time, position, role, span, outcome, origin: height };
    position += span;
  }
  if (role === "requests") return;
  for (const each of role === "report" ? ([role, "outcomes"] as const) : ([role] as const)) {
    const wanted = block.resolutions.filter(({ payment, code }) =>
      each === "report"
        ? payment!.sender === institution
        : payment!.receiver === institution && (each === "delivery" ? code === 0 : payment!.reason === HELD),
    );
    // Messages of one block are fetched together.
    wanted.sort((a, b) => Number(a.payment!.height - b.payment!.height));
    for (const resolutions of Map.groupBy(wanted, ({ payment }) => toHex(payment!.message)).values()) {
      const span = each === "outcomes" ? resolutions.length : 1;
      const origin = Number(resolutions[0]!.payment!.height);
      yield { height, time, position, role: each, span, outcome: outcomeOf(resolutions), origin, resolutions };
      position += span;
    }
  }
}

/**
 * A hold ends within seconds, so its sender gets only the final report. A refusal does not list its payments, so the
 * gateways that have the file report it.
 */
const isReported = ({ institution, messageKey, reasons }: MessageOutcome, reader: number): boolean =>
  institution === reader &&
  (reasons.length === 0 ||
    !(isDecisionKey(messageKey) || isRefusal({ reasons }) || reasons.every((code) => code === HELD)));

function outcomeOf(resolutions: readonly Resolution[]): MessageOutcome {
  const { sender: institution, messageKey, message } = resolutions[0]!.payment!;
  const reasons = new Uint8Array(Math.max(...resolutions.map(({ payment }) => payment!.index)) + 1).fill(NO_RECEIPT);
  for (const { payment, code } of resolutions) reasons[payment!.index] = code;
  const unused = { settled: 0, rejected: 0, creditors: [], asked: [] };
  return { $typeName: "validator.v1.MessageOutcome", institution, messageKey, message, reasons, ...unused };
}
