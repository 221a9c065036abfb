/** The operation that finds a bank's payments. */
import { z } from "zod";
import { splitPlaces } from "../delivery/linked-cursor.ts";
import { searchPage } from "./response-bodies.ts";
import { describeResponse, lookupErrors, wholeNumber } from "./schemas.ts";

/** Where a search continues on one chain: a height, and perhaps a position in its block. */
export const SEARCH_PLACE = /^\d{1,15}(\.\d{1,15})?$/;

const querystring = z.object({
  reference: z
    .string()
    .min(1)
    .max(140)
    .optional()
    .describe(
      "UETR, paymentId, TxId, EndToEndId, InstrId, RtrId, CxlId, MsgId, deliveryId, pendingId, requestId, cycle, a statement's AcctSvcrRef, or a whole name, account or remittance line",
    ),
  date: z.iso.date().optional().describe("Its own business day"),
  counterparty: z.string().max(41).optional().describe("BIC of the other bank, or of an agent behind it"),
  amount: z
    .string()
    .regex(/^\d{1,18}(\.\d{1,5})?$/, "must be a decimal such as 1250.00")
    .optional()
    .describe("In major units"),
  currency: z
    .string()
    .regex(/^[A-Z]{3}$/, "must be a currency such as EUR")
    .optional(),
  status: z.enum(["ACSC", "ACSP", "ACWP", "PDNG", "RJCT", "RCVD", "CNCL"]).optional(),
  reason: z
    .string()
    .regex(/^[A-Z0-9]{4}$/, "must be a code such as AM04")
    .optional()
    .describe("Of a rejection or a return"),
  type: z
    .string()
    .regex(/^[a-z]{4}\.\d{3}$/, "must be a message such as pacs.009")
    .optional(),
  enteredBy: z.string().max(63).optional().describe("The person of your bank who entered it"),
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
