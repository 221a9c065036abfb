/** A currency's calendar, as validators send it in the directory. */
import { type Calendar, calendarPlanSchema } from "../protocol/ledger/state/business-days.ts";
import type { GetDirectoryResponse } from "../protocol/proto/validator/v1/validator_pb.js";

/** Throws for a plan that this release cannot read, which must not be taken for the absence of a calendar. */
export const readCalendar = ({ closed, plan }: GetDirectoryResponse["calendars"][number]): Calendar => ({
  ...calendarPlanSchema.parse(JSON.parse(plan)),
  closed: closed.map(({ date, closesAt, height }) => ({ date, closesAt: Number(closesAt), height: Number(height) })),
});
