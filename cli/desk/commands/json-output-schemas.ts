/** JSON output of the desk's lists. */
import { z } from "zod";
import { openRecall, pendingPayment } from "../../../gateway/http/schemas.ts";
import { tolerant } from "../../output/derived-fields.ts";
import { text } from "../../output/schema-fields.ts";

const next = text("Value for `--after`, if there may be more.").optional();

export const queueSchema = z.object({
  payments: z
    .array(tolerant(pendingPayment))
    .describe("In the order of the queue or, without a currency, oldest first."),
  total: z.int().describe("How many wait, also beyond this list."),
  silentChains: z.array(z.string()).optional().describe("Shards, or `hub`, whose payments may be missing."),
  next,
});

export const recallsSchema = z.object({
  recalls: z.array(tolerant(openRecall)).describe("Newest first, and those of a bank with over 100 last."),
  note: text("Why the list may be incomplete.").optional(),
  next,
});
