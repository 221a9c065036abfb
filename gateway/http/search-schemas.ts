/** The operation that finds a bank's payments. */
import { z } from "zod";
import { splitPlaces } from "../delivery/linked-cursor.ts";
import { searchPage } from "./response-bodies.ts";
import { describeResponse, lookupErrors, wholeNumber } from "./schemas.ts";

/** Where a search continues on one chain: a height, and perhaps a position in its block. */
export const SEARCH_PLACE = /^\d{1,15}(\.\d{1,15})?$/;

const querystring = z.object({
  reference: z.string().min(1).max(140).optional().describe("UETR, TxId, EndToEndId, InstrId, RtrId or MsgId"),
  date: z.iso.date().optional().describe("Business date"),
  counterparty: z.string().max(41).optional().describe("BIC of the other bank, or of an agent behind it"),
  amount: z
    .string()
    .regex(/^\d{1,16}(\.\d{1,5})?$/, "must be a decimal such as 1250.00")
    .optional()
    .describe("In major units"),
  currency: z
    .string()
    .regex(/^[A-Z]{3}$/, "must be a currency such as EUR")
    .optional(),
  direction: z.enum(["sent", "received"]).optional(),
  after: z
    .string()
    .refine((text) => splitPlaces(text, SEARCH_PLACE) !== undefined, "must be the `next` of a page")
    .optional()
    .describe("`next` of the previous page"),
  limit: wholeNumber(1, 200).prefault(50),
});
export type SearchQuery = z.output<typeof querystring>;

export const findPayments = {
  operationId: "findPayments",
  tags: ["Payments"],
  summary: "Payments that the caller sent or received, with their history, newest first",
  querystring,
  response: {
    ...lookupErrors,
    200: describeResponse("One page", {
      "application/json": searchPage,
    }),
  },
};
