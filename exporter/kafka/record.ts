/** The records of the bookings topic. `npm run generate` publishes their schema. */

import { z } from "zod";
import { typeOfId, uetrOrId } from "../../protocol/codec/stated-uetr.ts";
import { type Booking, otherBookingKinds } from "../../protocol/ledger/bookings.ts";
import { currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import { midnightOf } from "../../protocol/ledger/state/business-days.ts";
import type { Cursor, Movement } from "../cursor.ts";

const side = z
  .object({
    account: z.int().nonnegative().describe("The ledger's index. After a restore it may be given to another account."),
    institution: z.string().describe("BIC of the owner."),
    name: z.string().optional().describe("Absent for the institution's main account in the currency."),
  })
  .nullable();

const recordSchema = z
  .object({
    version: z.literal(1).describe("Fields may be added within a version."),
    id: z.string().describe("Unique: the record's key CHAIN:HEIGHT:INDEX, followed by `:reversal` in a reversal."),
    chainId: z.string().regex(/^[0-9a-f]{64}$/),
    height: z.int().nonnegative().describe("The booking's block; 0 for the opening balances of genesis."),
    index: z.int().nonnegative().describe("Position among the block's bookings."),
    time: z.iso.datetime().describe("Time of the block; in a reversal, of the restore."),
    kind: z.enum(["customer-transfer", "institution-transfer", "liquidity-transfer", "return", ...otherBookingKinds]),
    reversal: z
      .boolean()
      .describe("True: undoes the record with the same key. Debit and credit are already exchanged."),
    debit: side.describe("The account whose balance falls; null if money enters the ledger."),
    credit: side.describe("The account whose balance rises; null if money leaves the ledger."),
    amount: z.string().regex(/^\d+$/).describe("Minor units."),
    currency: z
      .string()
      .regex(/^[A-Z]{3}$/)
      .describe("ISO 4217."),
    exponent: z
      .int()
      .nonnegative()
      .describe("Decimals of the currency: `amount` divided by ten to this power is in major units."),
    valueDate: z
      .string()
      .regex(/^\d{4}-\d\d-\d\d$/)
      .describe("The business day that booked it, as in statements."),
    uetr: z
      .guid()
      .optional()
      .describe("Payments only: its UETR, or that of a return's original; absent without one. Not unique."),
    paymentId: z
      .guid()
      .optional()
      .describe("Payments only: its own UETR or, without one, an id that proofs take in its place."),
    originalId: z.guid().optional().describe("Returns only: the `paymentId` of the payment that is returned."),
    originalKind: z
      .string()
      .optional()
      .describe(
        "Returns only: the `kind` of that payment, if it has a UETR. A cover shares its UETR with a customer transfer.",
      ),
    returnReason: z.string().optional().describe("Returns only: ExternalReturnReason1Code."),
    cycle: z.string().optional().describe("Nets only: GROUP/NUMBER."),
  })
  .meta({ title: "Booking", description: "One movement of money, as exported to Kafka." });

export type BookingRecord = z.output<typeof recordSchema>;

/** Draft 7, which schema registries accept. It allows further properties. */
export const recordJsonSchema = () => z.toJSONSchema(recordSchema, { target: "draft-7", io: "input" });

export const keyOf = ({ chainId, height, index }: Pick<BookingRecord, "chainId" | "height" | "index">): string =>
  `${chainId}:${height}:${index}`;

function formatUetr(uetr: Uint8Array): string {
  const hex = Buffer.from(uetr).toString("hex");
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-${hex.slice(12, 16)}-${hex.slice(16, 20)}-${hex.slice(20)}`;
}

const formatDate = (yyyymmdd: number) => new Date(midnightOf(yyyymmdd)).toISOString().slice(0, 10);

/** Takes the cursor after the bookings. */
export function recordsOf(bookings: readonly Booking[], { chainId, accounts }: Cursor): BookingRecord[] {
  const sideOf = (account: Booking["debit"]) =>
    account === "outside"
      ? null
      : { account, institution: accounts[account]!.institution, name: accounts[account]!.name };
  let isoTime = "";
  let valueDate = "";
  return bookings.map((booking, i) => {
    const {
      height,
      index,
      time,
      date,
      kind,
      amount,
      currency,
      record,
      uetr,
      original,
      debit: from,
      credit: to,
    } = booking;
    if (date !== bookings[i - 1]?.date) valueDate = formatDate(date);
    if (time !== bookings[i - 1]?.time) isoTime = new Date(time).toISOString();
    const debit = sideOf(from);
    const credit = sideOf(to);
    return {
      version: 1,
      id: keyOf({ chainId, height, index }),
      chainId,
      height,
      index,
      time: isoTime,
      // Records of the other types move no money.
      kind: (record ? (record.type ?? "customer-transfer") : kind) as BookingRecord["kind"],
      reversal: false,
      debit,
      credit,
      amount: String(amount),
      currency,
      exponent: currencyOf(currency)!.digits,
      valueDate,
      uetr: uetr && formatUetr(uetr),
      paymentId: record && formatUetr(uetrOrId(record.uetr)),
      originalId: original && formatUetr(uetrOrId(original)),
      originalKind: original && typeOfId(original),
      returnReason: booking.returnReason,
      cycle: booking.cycle,
    };
  });
}

/** `time`: of the restore, ms since the Unix epoch. */
export const reversalOf = (record: BookingRecord, time: number): BookingRecord => ({
  ...record,
  id: `${record.id}:reversal`,
  time: new Date(time).toISOString(),
  reversal: true,
  debit: record.credit,
  credit: record.debit,
});

export const movementOf = ({ debit, credit, amount }: BookingRecord): Movement => ({
  debit: debit?.account ?? "outside",
  credit: credit?.account ?? "outside",
  amount: Number(amount),
});
