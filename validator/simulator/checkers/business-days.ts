/** Checks that money moves on the day that its sender named. In every world, the business day is the UTC date. */
import { receiptOf } from "../../../protocol/ledger/state/receipt-codes.ts";
import { dateAt, dayMs } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { punctualBank } from "../../driver/testing/swarm.ts";
import {
  grantedActions,
  type History,
  listReceipts,
  settledBlocks,
  shortHash,
  type Violation,
} from "../run-history-types.ts";

/** The time of day from which customer transfers are late once a world has a calendar, ms. */
export const cutOffMs = dayMs - 4_000;

/**
 * No payment that keeps business hours settles before its date, and no customer transfer after a cut-off. One settles
 * after its date only if its bank has chosen that, and is rejected as late only if it is late and could not wait.
 */
export function checkBusinessDays({ facts, submitted }: Pick<History, "facts" | "submitted">): readonly Violation[] {
  const times = new Map(settledBlocks(facts).map(({ height, time }) => [height, time]));
  const calendarFrom = grantedActions(facts).find(({ action }) => action.kind === "set-calendar")?.height;
  return listReceipts(facts).flatMap(({ hash, index, code, height, at }) => {
    const { institution, timing } = submitted.get(hash) ?? {};
    const time = times.get(height);
    const name = receiptOf(code)?.name;
    if (!timing || time === undefined || (name !== "settled" && name !== "late")) return [];
    const { valueDate, hours, atomic, notBefore = 0 } = timing;
    const turn = Math.max(time, 1_000 * notBefore);
    const isPastCutOff = hours === "customer" && turn % dayMs >= cutOffMs;
    const isPastDay = dateAt(turn) > valueDate;
    const takesNextDay = institution !== punctualBank;
    const isWrong =
      name === "late"
        ? hours === "all" || !(takesNextDay ? isPastCutOff && atomic : isPastCutOff || isPastDay)
        : hours !== "all" &&
          (dateAt(time) < valueDate ||
            (isPastDay && !takesNextDay) ||
            (isPastCutOff && calendarFrom !== undefined && height > calendarFrom));
    const detail = `payment ${index} of ${shortHash(hash)}, for ${valueDate}, is ${name} at ${new Date(time).toISOString()}`;
    return isWrong ? { rule: "named day", detail, at } : [];
  });
}
