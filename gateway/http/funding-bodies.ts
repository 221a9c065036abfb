/** What the routes of a funder answer. The command line reads it with the same schemas. */
import { z } from "zod";

const time = z.string().meta({ format: "date-time" });

const fundingRequest = z
  .object({
    id: z.string().describe("Its `pendingId`"),
    direction: z.enum(["fund", "defund"]).describe("`fund`: from your account to the bank's. `defund`: back"),
    bank: z.string().describe("BIC of the bank that asks"),
    account: z.string().optional().describe("Name of the bank's account; absent for its main one"),
    amount: z.string().describe("Decimal"),
    currency: z.string().describe("ISO 4217 code"),
    reference: z.string().optional().describe("The bank's EndToEndId; absent while it cannot be read"),
    since: time.describe("Time of the block with the bank's document"),
    deadline: time.describe("When it expires"),
  })
  .meta({ id: "FundingRequest" });
export type FundingRequest = z.infer<typeof fundingRequest>;

export const fundingRequests = z
  .object({
    requests: z.array(fundingRequest).describe("Oldest first"),
    more: z.boolean().describe("Newer ones wait too, and are listed as these are decided"),
    unavailable: z.array(z.string()).optional().describe("Shards, or `hub`, whose requests cannot be listed now"),
  })
  .meta({ id: "FundingRequests" });

export const fundingDecision = z
  .object({
    id: z.string().describe("The request's `pendingId`"),
    status: z.enum(["ACSC", "RJCT", "PDNG"]).describe("The request's: booked, refused, or waiting for a second person"),
    by: z.array(z.string()).describe("The systems or people whose word it rests on"),
  })
  .meta({ id: "FundingDecision" });
export type FundingDecision = z.infer<typeof fundingDecision>;
