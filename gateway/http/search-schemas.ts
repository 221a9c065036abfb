/** The operation that finds a bank's payments. */
import { z } from "zod";
import { splitPlaces } from "../delivery/linked-cursor.ts";
import {
  amount,
  date,
  describeResponse,
  followUps,
  lookupErrors,
  paymentStatus,
  shard,
  text,
  wholeNumber,
} from "./schemas.ts";

const foundPayment = paymentStatus
  .omit({ note: true, resolution: true })
  .extend({
    direction: z.enum(["sent", "received"]),
    type: text("The message, such as pacs.008"),
    uetr: text("The id in the ledger: the UETR of a pacs.008, else derived"),
    statedUetr: text("The UETR that statements and exports show").optional(),
    messageId: text("MsgId of its sender's file").optional(),
    deliveryId: text("MsgId under which you received it").optional(),
    from: text("BIC"),
    to: text("BIC; absent if it was refused before it had a receiver").optional(),
    amount: amount.optional(),
    currency: text("ISO 4217").optional(),
    date: date.optional().describe("Business date of its status"),
    height: z.int().optional(),
    shard,
    original: text("For a return or notice: the id of the payment that it follows up").optional(),
    returnReason: text("ExternalReturnReason1Code").optional(),
    followUps,
  })
  .meta({ id: "FoundPayment" });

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
      "application/json": z
        .object({
          payments: z.array(foundPayment),
          next: text("Absent on the last page. A page may be empty and still have a next one").optional(),
          note: text("Present if older payments that may match are no longer kept").optional(),
        })
        .meta({ id: "SearchPage" }),
    }),
  },
};
