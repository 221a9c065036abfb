/** Selects what a block contributes to a feed, and numbers its payments. The block has only the institution's part. */
import { create } from "@bufbuild/protobuf";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import {
  type MessageOutcome,
  MessageOutcomeSchema,
  type Notification,
  type Resolution,
  type SettledBlock,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import { isDecisionId } from "../chain/decision-ids.ts";
import { HELD, NO_RECEIPT, receiptAt, recordCount } from "../chain/message-outcome.ts";

export interface ChainPosition {
  readonly height: number;
  /** Block time, ms. */
  readonly time: number;
  /** Position among the block's payments that the institution sent or received, so it is the same from any source. */
  readonly position: number;
}

/**
 * `feed`: payments and notices to the institution. `requests`: held payments that it decides. `reports`: reports on
 * what it sent or decided, and notifications. `netting`: deliveries and reports of netted payments.
 */
export type FeedName = (typeof FEED_NAMES)[number];

export const FEED_NAMES = ["feed", "reports", "requests", "netting"] as const;

/** The payments of one message that a block has booked. The position is that of the first. */
export interface Placed extends ChainPosition {
  readonly role: "delivery" | "report" | "requests" | "outcomes" | "notification";
  /** Their number. Each has a position, also one that is in no entry. */
  readonly span: number;
  /** The message's hash, hexadecimal. */
  readonly name: string;
  /** With `resolutions`, it has only their receipts. */
  readonly outcome: MessageOutcome;
  /** Height of the block that has the message. */
  readonly origin: number;
  /** Those of the message's pending payments that this block ended. */
  readonly resolutions?: readonly Resolution[];
  /** For that role. The message is that of its payment. Without a payment it has no name, and is the reader's own. */
  readonly notification?: Notification;
}

/** What a block did with one payment. Deliveries, reports, requests and outcomes are all written from these. */
export interface Booking extends ChainPosition {
  readonly place: Placed;
  /** The payment's number in its message, from 0. */
  readonly index: number;
  /** Receipt code. */
  readonly code: number;
  /** Present if the payment was pending before. */
  readonly resolution: Resolution | undefined;
}

/** Returns how many positions from `first` on are not after a reader's place. */
export const countRead = (first: ChainPosition, after: Omit<ChainPosition, "time">): number =>
  first.height > after.height ? 0 : Math.max(0, after.position + 1 - first.position);

export function bookingsOf(place: Placed): readonly Booking[] {
  const { height, time, position, span, outcome, resolutions } = place;
  const bookings = new Array<Booking>(span);
  for (let at = 0; at < span; at++) {
    const resolution = resolutions?.[at];
    const index = resolution ? resolution.payment!.index : at;
    const code = receiptAt(outcome, index);
    bookings[at] = { height, time, position: position + at, place, index, code, resolution };
  }
  return bookings;
}

/** Yields all that a feed has of a block: its payments and, in `reports`, its notifications after them. */
export function* placeFeed(block: SettledBlock, institution: number, name: FeedName): Generator<Placed, void> {
  let position = yield* placeBlock(block, institution, name);
  if (name !== "reports") return;
  const at = { height: Number(block.height), time: Number(block.time), role: "notification", span: 1 } as const;
  for (const notification of block.notifications) {
    const { payment } = notification;
    const outcome = payment
      ? outcomeOf([{ payment, code: payment.reason }])
      : create(MessageOutcomeSchema, { institution });
    const origin = Number(payment?.height ?? block.height);
    yield { ...at, position: position++, name: toHex(outcome.message), outcome, origin, notification };
  }
}

/** `isListed` selects the messages that get a report. Returns the position after the last payment. */
export function* placeBlock(
  block: SettledBlock,
  institution: number,
  name: FeedName,
  isListed = isReported,
): Generator<Placed, number> {
  const height = Number(block.height);
  const time = Number(block.time);
  const role = name === "feed" ? "delivery" : name === "requests" ? name : "report";
  let position = 0;
  for (const outcome of block.messages) {
    const span = recordCount(outcome);
    const receivers = role === "requests" ? outcome.asked : outcome.creditors;
    if (role === "report" ? isListed(outcome, institution) : receivers.includes(institution))
      yield { height, time, position, role, span, name: toHex(outcome.message), outcome, origin: height };
    position += span;
  }
  if (role === "requests") return position;
  for (const each of role === "report" ? ([role, "outcomes"] as const) : ([role] as const)) {
    const wanted = block.resolutions.filter(({ payment, code }) =>
      each === "report"
        ? payment!.sender === institution
        : payment!.receiver === institution && (each === "delivery" ? code === 0 : payment!.reason === HELD),
    );
    // Payloads cost validators least in the order in which they were executed.
    wanted.sort((a, b) => Number(a.payment!.height - b.payment!.height) || a.payment!.index - b.payment!.index);
    for (const [name, resolutions] of Map.groupBy(wanted, ({ payment }) => toHex(payment!.message))) {
      const span = resolutions.length;
      const origin = Number(resolutions[0]!.payment!.height);
      yield { height, time, position, role: each, span, name, outcome: outcomeOf(resolutions), origin, resolutions };
      position += span;
    }
  }
  return position;
}

/** A hold ends within seconds, so its sender gets only the final report. */
const isReported = ({ institution, messageIdHash, reasons }: MessageOutcome, reader: number): boolean =>
  institution === reader &&
  (reasons.length === 0 || !(isDecisionId(messageIdHash) || reasons.every((code) => code === HELD)));

function outcomeOf(resolutions: readonly Pick<Resolution, "payment" | "code">[]): MessageOutcome {
  const { sender: institution, messageIdHash, message } = resolutions[0]!.payment!;
  const reasons = new Uint8Array(Math.max(...resolutions.map(({ payment }) => payment!.index)) + 1).fill(NO_RECEIPT);
  for (const { payment, code } of resolutions) reasons[payment!.index] = code;
  const unused = { settled: 0, rejected: 0, creditors: [], asked: [] };
  return { $typeName: "validator.v1.MessageOutcome", institution, messageIdHash, message, reasons, ...unused };
}
