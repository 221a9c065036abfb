/**
 * What a desk can order. An order is complete before it is sent: its id and its date are part of it, so sending it
 * again gives the gateway a copy, which pays nothing more.
 */
import { z } from "zod";

const matching = (pattern: RegExp, rule: string) => z.string().regex(pattern, rule);
const words = (max: number) =>
  matching(/^[^\p{Cc}\p{Cs}\ufffe\uffff]*$/u, "must be one line of text")
    .trim()
    .min(1, "must not be empty")
    .max(max, `must have at most ${max} characters`);

/** Returns an IBAN without the spaces with which it is printed; undefined for any other account. */
export const ibanIn = (text: string): string | undefined =>
  /^[A-Z]{2}\d{2}[A-Z0-9]{11,30}$/.exec(text.replaceAll(" ", "").toUpperCase())?.[0];

const decimalRule = "must be a number such as 1250.00, without commas";
const amount = matching(/^\d{1,15}(\.\d{1,5})?$/, decimalRule);
const positive = amount.refine((text) => /[1-9]/.test(text), "must be above zero");
const threshold = matching(/^-?\d{1,15}(\.\d{1,5})?$/, decimalRule).nullable();
const currency = matching(/^[A-Z]{3}$/, "must be a currency such as EUR");
const bic = matching(/^[A-Z0-9]{4}[A-Z]{2}[A-Z0-9]{2}([A-Z0-9]{3})?$/, "must be a BIC such as QSWDSESSXXX");
const date = z.iso.date("must be a date such as 2027-01-08");
const reason = matching(/^[A-Z0-9]{4}$/, "must be a code of four characters, such as AC04");
const priority = z.enum(["URGT", "HIGH", "NORM"]);
const pendingId = matching(/^[0-9a-f]{32}$/, "must be 32 hexadecimal digits");
/** Another bank has chosen it, so it is quoted as it is. */
const quoted = z.string().max(140).optional();

/** A payment as the gateway has shown it. */
const payment = z.object({
  type: z.string().regex(/^[a-z]{4}\.\d{3}$/),
  from: bic,
  to: bic,
  amount,
  currency,
  uetr: z.uuid().optional(),
  pendingId: pendingId.optional(),
  settlementDate: date.optional(),
  messageId: quoted,
  deliveryId: quoted,
  instructionId: quoted,
  endToEndId: quoted,
  transactionId: quoted,
});
export type QuotedPayment = z.infer<typeof payment>;

/** It becomes the MsgId, which has room for two more characters. */
const id = matching(/^[A-Za-z0-9][A-Za-z0-9.-]{0,32}$/, "must be up to 33 letters, digits, dots and hyphens");
const orderOf = <const Kind extends string, Shape extends z.ZodRawShape>(kind: Kind, shape: Shape) =>
  z.strictObject({ kind: z.literal(kind), id, createdAt: z.iso.datetime(), ...shape });

const money = { amount: positive, currency, date, reference: words(35).optional() };
const transfer = { ...money, to: bic, priority, remittance: words(140).optional() };
const account = words(42)
  .refine((text) => text.length <= 34 || ibanIn(text), "must be an IBAN, or have at most 34 characters")
  .optional();

export const orderSchema = z.discriminatedUnion("kind", [
  orderOf("pay", {
    ...transfer,
    debtor: words(140),
    debtorAccount: account,
    creditor: words(140),
    creditorAccount: account,
  }),
  orderOf("pay-bank", transfer),
  orderOf("move", {
    payment: payment.required({ pendingId: true }),
    priority: priority.optional(),
    place: z.enum(["front", "end"]).optional(),
  }).refine(({ priority, place }) => priority ?? place, "needs a priority or a place"),
  orderOf("recall", { payment, reason }),
  orderOf("return", { payment, reason, amount: positive, date }),
  orderOf("refuse-recall", { payment, reason }),
  orderOf("defer-recall", { payment }),
  orderOf("confirm", { payment }),
  orderOf("transfer", { ...money, fromAccount: account, toAccount: account }),
  orderOf("fund", { ...money, funder: bic }),
  orderOf("defund", { ...money, funder: bic }),
  orderOf("set-liquidity", {
    currency,
    account,
    urgentReservation: amount.optional(),
    instantReservation: amount.optional(),
    floor: threshold.optional(),
    ceiling: threshold.optional(),
  }),
  orderOf("approve", { pendingId }),
  orderOf("reject", { pendingId }),
]);
export type Order = z.infer<typeof orderSchema>;
export type OrderOf<Kind extends Order["kind"]> = Extract<Order, { kind: Kind }>;

/** Returns the order, or a sentence on each field that is wrong. `nameOf` gives a field's name for the user. */
export function parseOrder(given: unknown, nameOf: (field: string) => string): Order | string {
  const { data, error } = orderSchema.safeParse(given);
  if (data) return data;
  return error.issues.map(({ path, message }) => `${nameOf(String(path[0] ?? "order"))}: ${message}.`).join(" ");
}

export const outcomeSchema = z.object({
  id: z.string().describe("The order's id, which is the MsgId of its document. Pass it as --id to resend the order."),
  state: z
    .enum(["done", "waiting", "rejected", "refused", "unknown"])
    .describe(
      "`waiting`: accepted, and not settled yet. `rejected`: it will never be executed. `refused`: it was not taken. `unknown`: it may have been executed, so resend it.",
    ),
  text: z.string().describe("What has happened, for a person."),
  uetr: z.string().optional().describe("UETR of the payment."),
  pendingId: z.string().optional().describe("Id for `swarm bank approvals`, if the payment is or was pending."),
  reason: z.string().optional().describe("ISO 20022 reason of a rejection, e.g. `AM04`."),
  repeated: z.boolean().optional().describe("True if it was sent before. Sending it again has changed nothing."),
});
export type Outcome = z.infer<typeof outcomeSchema>;
