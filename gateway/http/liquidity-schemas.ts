/** Body, parameters and responses of the order that sets an account's reservations, floor and ceiling. */
import { z } from "zod";
import { describeProblem, describeResponse, lookupErrors, shard, text, time } from "./schemas.ts";

const decimal = (pattern: RegExp, example: string) => {
  const error = `must be a decimal in a string, such as "${example}"`;
  return z.string(error).regex(pattern, error);
};
const reservation = decimal(/^\d{1,18}(\.\d{1,5})?$/, "250.00");
/** Generated clients cannot tell null from an absent field, so the schema offers a word for it. */
const threshold = z.preprocess(
  (value) => (value === null ? "none" : value),
  decimal(/^(-?\d{1,18}(\.\d{1,5})?|none)$/, "-250.00"),
);

const timeWithOffset = z.iso.datetime({ offset: true });

export const liquidityOrder = z.strictObject({
  id: z
    .string("must be a string")
    .regex(/^[!-~]{1,35}$/, "must have 1 to 35 ASCII characters, and no space")
    .describe("Your name for this order. An order with the same id is executed once"),
  // As a pattern in the document, generated clients would apply this check to their own type for times.
  createdAt: time
    .refine((value) => timeWithOffset.safeParse(value).success, "must be a time such as 2027-01-08T09:30:00Z")
    .meta({ format: "date-time" })
    .optional()
    .describe("When you gave the order; default: when it arrives. It never undoes one that was given later"),
  urgentReservation: reservation.optional().describe("Kept for payments with the priority URGT. 0 ends it"),
  instantReservation: reservation.optional().describe("Kept for instant payments. 0 ends it"),
  floor: threshold.optional().describe("You get a notice when the balance falls below this. `none` removes it"),
  ceiling: threshold.optional().describe("You get a notice when the balance rises above this. `none` removes it"),
});
export type LiquidityOrderBody = z.output<typeof liquidityOrder>;

export const executedLiquidityOrder = z
  .object({
    ...liquidityOrder.shape,
    createdAt: time,
    currency: text("ISO 4217"),
    account: text("Its name; absent for the main account").optional(),
    orderedBy: text("The principal that gave the order"),
    height: z.int().describe("Of the block that executed it"),
    shard,
  })
  .meta({ id: "ExecutedLiquidityOrder" });

export const orderLiquidity = {
  operationId: "orderLiquidity",
  tags: ["Accounts"],
  summary: "Set an account's reservations, floor or ceiling. Idempotent",
  description: "A setting that the order does not name stays as it is. After 429, 503 or no response, send it again.",
  streamedBody: liquidityOrder,
  params: z.object({ currency: text("ISO 4217") }),
  querystring: z.object({ account: text("Name of the account; default: the main one").optional() }),
  response: {
    ...lookupErrors,
    200: describeResponse(
      "A block has executed it",
      { "application/json": executedLiquidityOrder },
      { "x-repeated": "`true` for an idempotent replay: nothing was executed again" },
    ),
    400: describeProblem("The order is invalid"),
    404: describeProblem("You have no such account"),
    408: describeProblem("Its body came too slowly"),
    409: describeProblem("SUPERSEDED: a newer order has changed one of its settings. DU01: another order has its id"),
    410: describeProblem("An order with its id was executed, and is no longer kept"),
    413: describeProblem("It is too large"),
  },
};
