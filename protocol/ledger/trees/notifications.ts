/**
 * What the ledger tells one bank beside the results of payments (docs/reference/formats.md, Receipts). Notifications
 * are receipts of their block, so validators and archives serve the same ones.
 */
import { bytesEqual, type Reader, type Writer } from "../../codec/binary-reader-writer.ts";
import { resolutionLength } from "../../codec/payment-message.ts";
import { encodePending, type PendingPayment, readPending } from "../../codec/pending-payment.ts";

/**
 * By their number in a receipt.
 *
 * - `booking`: the account was funded or defunded, by governance or by a funder.
 * - `funding-request`: a bank asks the account's owner, a funder, to confirm a funding or defunding.
 * - `floor`, `ceiling`: the balance, which is the amount, has crossed one. The reference is that one, in minor units.
 */
export const notificationKinds = ["booking", "funding-request", "floor", "ceiling"] as const;
export type NotificationKind = (typeof notificationKinds)[number];

export interface Notification {
  readonly kind: NotificationKind;
  /** The only institution that is told. It owns the account. */
  readonly institution: number;
  readonly account: number;
  /** Minor units. That of a booking or request is negative if it debits the account. */
  readonly amount: number;
  /** Up to 255 printable ASCII characters; "" if there is none, or if it is in the private payload of `payment`. */
  readonly reference: string;
  /** The index of a booking among those of its block, as in `Booking`. Absent for other kinds. */
  readonly bookingIndex?: number | undefined;
  /** The funding request that it is about. */
  readonly payment?: PendingPayment | undefined;
}

const isNegative = 1;
const hasBookingIndex = 2;
const hasPayment = 4;

export function writeNotifications(out: Writer, notifications: readonly Notification[]): void {
  out.u32(notifications.length);
  for (const { kind, institution, account, amount, reference, bookingIndex, payment } of notifications) {
    out.u8(notificationKinds.indexOf(kind));
    out.u8(
      (amount < 0 ? isNegative : 0) | (bookingIndex === undefined ? 0 : hasBookingIndex) | (payment ? hasPayment : 0),
    );
    out.u32(institution);
    out.u32(account);
    out.u64(Math.abs(amount));
    out.u8(reference.length);
    out.bytes(Uint8Array.from(reference, (character) => character.charCodeAt(0)));
    if (bookingIndex !== undefined) out.u32(bookingIndex);
    if (payment) out.bytes(encodePending(payment));
  }
}

const lengthOf = ({ reference, bookingIndex, payment }: Notification): number =>
  19 + reference.length + (bookingIndex === undefined ? 0 : 4) + (payment ? resolutionLength : 0);

/** Returns the bytes that `writeNotifications` writes. */
export const notificationsLength = (notifications: readonly Notification[]): number =>
  notifications.reduce((sum, notification) => sum + lengthOf(notification), 4);

/** Returns undefined for bytes that `writeNotifications` would not write. */
export function readNotifications(input: Reader): Notification[] | undefined {
  const notifications: Notification[] = [];
  for (let left = input.u32(); left > 0; left--) {
    const notification = readNotification(input);
    if (!notification) return undefined;
    notifications.push(notification);
  }
  return notifications;
}

function readNotification(input: Reader): Notification | undefined {
  const kind = notificationKinds[input.u8()];
  const flags = input.u8();
  const institution = input.u32();
  const account = input.u32();
  const units = input.u64();
  const reference = String.fromCharCode(...input.bytes(input.u8()));
  const booked = flags & hasBookingIndex ? { bookingIndex: input.u32() } : undefined;
  const pending = flags & hasPayment ? input.bytes(resolutionLength) : undefined;
  if (input.failed || !kind || flags >= 2 * hasPayment || !/^[ -~]*$/.test(reference)) return undefined;
  if (flags & isNegative && units === 0) return undefined;
  const notification = {
    kind,
    institution,
    account,
    amount: flags & isNegative ? -units : units,
    reference,
    ...booked,
  };
  if (!pending) return notification;
  const payment = readPending(pending);
  return bytesEqual(encodePending(payment), pending) ? { ...notification, payment } : undefined;
}
