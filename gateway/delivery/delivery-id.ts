/**
 * The MsgId of a delivery: `D`, a hash of its message's place, and the numbers of its first and last payment there.
 * Equal ids thus have equal payments, and an id still finds them after the bank has changed the size of its entries.
 */
import { isProfileId } from "../iso20022/bank-profiles.ts";
import { deriveMessageId } from "../iso20022/envelope.ts";
import type { Range } from "./entry-size.ts";

const FORM = /^(D[0-9a-f]{26})([0-9a-f]{4})([0-9a-f]{4})$/;

/** A message's hash, and the place of the first of its payments that a block has booked. */
type MessagePlace = { readonly name: string; readonly height: number; readonly position: number };

const hex = (number: number): string => number.toString(16).padStart(4, "0");
/** The range of most deliveries. */
const FIRST_ALONE = hex(0) + hex(0);

/** `sizes`: of all payments of the place, 0 for those that the creditor does not get. The range has one that it gets. */
export function deliveryId(
  place: MessagePlace,
  creditor: number,
  sizes: readonly number[],
  [start, end]: Range,
): string {
  let first = start;
  while (sizes[first] === 0) first += 1;
  let last = end - 1;
  while (sizes[last] === 0) last -= 1;
  const hash = deriveMessageId("D", `delivery${place.name}${creditor}/${place.height}/${place.position}`, 27);
  return hash + (last === 0 ? FIRST_ALONE : hex(first) + hex(last));
}

/** True for the MsgId of a delivery. */
export const isDeliveryId = (messageId: string): boolean => FORM.test(messageId) || isProfileId(messageId);

/** Returns what the MsgIds of all deliveries of one message share. Any other text stays as it is. */
export const withoutRange = (text: string | undefined): string | undefined => text?.replace(FORM, "$1");

export interface Delivered {
  /** The MsgId under which its receiver gets it. */
  readonly deliveryId?: string | undefined;
  /** Its number among those of its message that the block has booked. Absent for a netted payment. */
  readonly deliveryIndex?: number | undefined;
}

/** True if the delivery with this MsgId has the payment, whatever size the bank's entries had then. */
export function isDeliveredAs({ deliveryId, deliveryIndex }: Delivered, messageId: string): boolean {
  if (messageId === deliveryId) return true;
  const [, hash, first = "", last = ""] = FORM.exec(messageId) ?? [];
  if (hash === undefined || deliveryIndex === undefined || !deliveryId?.startsWith(hash)) return false;
  return first <= hex(deliveryIndex) && hex(deliveryIndex) <= last;
}
