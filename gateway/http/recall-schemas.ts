/** The operation that lists a bank's unfinished recalls. */
import { z } from "zod";
import { describeResponse, lookupErrors, openRecall, text, wholeNumber } from "./schemas.ts";

const querystring = z.object({
  direction: z.enum(["sent", "received"]).optional(),
  state: z.enum(["open", "overdue", "accepted"]).optional(),
  counterparty: z.string().max(41).optional().describe("BIC of the other bank, or of an agent behind it"),
  after: z.string().max(200).optional().describe("`next` of the previous page"),
  limit: wholeNumber(1, 100).prefault(50),
});
export type RecallsQuery = z.output<typeof querystring>;

export const recallPage = z
  .object({
    recalls: z.array(openRecall),
    next: text("Absent on the last page. A page may be empty and still have a next one").optional(),
    note: text("Present if the list may be incomplete").optional(),
  })
  .meta({ id: "RecallPage" });

export const listRecalls = {
  operationId: "listRecalls",
  tags: ["Payments"],
  summary: "Recalls that the caller sent or received, and that wait for an answer or a return",
  querystring,
  response: { ...lookupErrors, 200: describeResponse("One page", { "application/json": recallPage }) },
};
