/** Reconciles a statement with itself, and with the one before it. */
import { z } from "zod";
import { groupThousands } from "../../output/terminal-formatting.ts";
import { decimalOf, unitsOf } from "../actions/vocabulary.ts";
import type { Statement } from "./reader.ts";

const checkSchema = z.object({
  result: z.enum(["ok", "failed", "unknown"]).describe("`unknown`: it could not be checked."),
  text: z.string().describe("What was found, for a person."),
});
export type Check = z.infer<typeof checkSchema>;

export const reconciliationSchema = z.object({
  number: z.int().describe("Number of the statement, `ElctrncSeqNb`."),
  date: z.string().describe("Its business date."),
  until: z.string().describe("It has the bookings up to this time."),
  opening: z.string().describe("Opening balance, a decimal number as all amounts here."),
  credits: z.string().describe("Sum of the credits."),
  debits: z.string().describe("Sum of the debits."),
  closing: z.string().describe("Closing balance, or that at `until` on the open day."),
  count: z.int().describe("Number of entries."),
  checks: z.array(checkSchema).describe("The sums, the entries' numbers, and the link to the statement before."),
});

const ok = (text: string): Check => ({ result: "ok", text });
const failed = (text: string): Check => ({ result: "failed", text });

function checkSums({ opening, credits, debits, closing }: Statement): Check {
  const difference = unitsOf(closing) - unitsOf(opening) - unitsOf(credits) + unitsOf(debits);
  if (difference === 0n) return ok("The opening balance and the entries add up to the closing balance.");
  return failed(`The closing balance differs from the sum by ${groupThousands(decimalOf(difference, closing))}.`);
}

function checkNumbers({ gap, series }: Statement): Check {
  if (gap !== undefined) return failed(`Entry ${gap} does not follow the entry before it.`);
  if (series.size === 0) return ok("It has no entries.");
  const ranges = Array.from(series, ([prefix, { first, last }]) => `${prefix}${first} to ${prefix}${last}`);
  return ok(`The entries are numbered ${ranges.join(" and ")}, without a gap.`);
}

function checkContinuity({ number, opening, series }: Statement, previous: Statement | string): Check {
  if (typeof previous === "string")
    return number === 1 ? ok("It is the first statement.") : { result: "unknown", text: previous };
  const name = `statement ${previous.number} of ${previous.date}`;
  if (previous.number !== number - 1) return failed(`Statement ${number} comes after ${name}: one is missing.`);
  if (unitsOf(previous.closing) !== unitsOf(opening))
    return failed(`It does not open with ${groupThousands(previous.closing)}, the closing balance of ${name}.`);
  for (const [prefix, { first }] of series) {
    const { last = first - 1 } = previous.series.get(prefix) ?? {};
    if (first !== last + 1) return failed(`It begins with entry ${prefix}${first}, but ${name} ends with ${last}.`);
  }
  return ok(`It continues ${name}, with its closing balance.`);
}

/** `previous`: the statement before, or why there is none. */
export const reconcile = (statement: Statement, previous: Statement | string): Check[] => [
  checkSums(statement),
  checkNumbers(statement),
  checkContinuity(statement, previous),
];
