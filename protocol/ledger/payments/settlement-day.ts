/** When a payment may settle by its currency's calendar (docs/integration/business-days.md). */

import type { PaymentRecord } from "../../codec/payment-message.ts";
import { businessDayAt, type Calendar, isBusinessDate } from "../state/business-days.ts";
import type { BusinessDay } from "../state/calendar-rule.ts";
import { maxScheduleMs } from "../state/remembered-ids/duplicate-window.ts";

type Dated = Pick<PaymentRecord, "type" | "valueDate" | "notBefore">;

/** Returns the first instant, ms, at which a business day no longer settles a payment of this type. */
export const cutOffFor = (day: BusinessDay, { type = "customer-transfer" }: Pick<Dated, "type">): number =>
  type === "customer-transfer" ? (day.customerCutOff ?? day.closesAt) : day.closesAt;

export interface Turn {
  /** ms since the Unix epoch. Beyond `maxScheduleMs` from now, it says only that the payment is too far ahead. */
  readonly at: number;
  /** The receipt that says why this is not on the day that the payment names; absent if it is. */
  readonly missed?: "late" | "no-business-day";
}

/**
 * Returns the first instant from `time` on, ms, at which a payment that is bound to business days could settle. For a
 * payment that has `missed` its day, the caller decides whether it waits until then or is rejected.
 */
export function turnOf(calendar: Calendar, payment: Dated, time: number): Turn {
  const { valueDate, notBefore = 0 } = payment;
  let at = Math.max(time, 1_000 * notBefore);
  while (at <= time + maxScheduleMs) {
    const day = businessDayAt(calendar, at);
    if (day.date < valueDate) {
      at = day.closesAt;
      continue;
    }
    const isInTime = at < cutOffFor(day, payment);
    if (isInTime && day.date === valueDate) return { at };
    const missed = day.date === valueDate || isBusinessDate(calendar, valueDate) ? "late" : "no-business-day";
    return { at: isInTime ? at : day.closesAt, missed };
  }
  return { at };
}
