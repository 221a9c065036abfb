/** The routes of a funder, for validation and for the OpenAPI document. */
import { z } from "zod";
import { describeProblem, describeResponse, lookupErrors, wholeNumber } from "./schemas.ts";

const time = z.string().meta({ format: "date-time" });

const fundingRequest = z
  .object({
    id: z.string().describe("Its `pendingId`"),
    direction: z.enum(["fund", "defund"]).describe("`fund`: from your account to the bank's. `defund`: back"),
    bank: z.string().describe("BIC of the bank that asks"),
    account: z.string().optional().describe("Name of the bank's account; absent for its main one"),
    amount: z.string().describe("Decimal"),
    currency: z.string(),
    reference: z.string().optional().describe("The bank's EndToEndId; absent while it cannot be read"),
    since: time,
    deadline: time.describe("When it expires"),
  })
  .meta({ id: "FundingRequest" });
export type FundingRequest = z.infer<typeof fundingRequest>;

export const fundingRequests = z
  .object({
    requests: z.array(fundingRequest),
    more: z.boolean().describe("Newer ones wait too, and are listed as these are decided"),
    unavailable: z.array(z.string()).optional().describe("Shards, or `hub`, whose requests cannot be listed now"),
  })
  .meta({ id: "FundingRequests" });

export const fundingDecision = z
  .object({
    id: z.string(),
    status: z.enum(["ACSC", "RJCT", "PDNG"]).describe("The request's: booked, refused, or waiting for a second person"),
    by: z.array(z.string()).describe("The systems or people whose word it rests on"),
  })
  .meta({ id: "FundingDecision" });
export type FundingDecision = z.infer<typeof fundingDecision>;

const json = (description: string, schema: z.ZodType) => describeResponse(description, { "application/json": schema });
const tags = ["Funding"];

export const listFundingRequests = {
  operationId: "listFundingRequests",
  summary: "Requests to fund or defund that wait for you as a funder, oldest first",
  tags,
  querystring: z.object({ limit: wholeNumber(1, 1000).prefault(100).describe("Maximum number of requests") }),
  response: { ...lookupErrors, 200: json("The requests", fundingRequests) },
};

const onRequest = (operationId: string, summary: string, responses = {}) => ({
  operationId,
  summary,
  tags,
  params: z.object({
    id: z
      .string()
      .regex(/^([0-9a-f]{32}|\d{8}RQ[0-9A-Z]{25})$/)
      .describe("The request's `id`, or the `messageId` of its feed entry"),
  }),
  response: {
    ...lookupErrors,
    200: json("It has ended as you wanted", fundingDecision),
    404: describeProblem("No such request waits for you"),
    409: describeProblem("It has ended otherwise, for example because it is above your limit"),
    410: describeProblem("You have decided it, and its outcome is no longer kept"),
    ...responses,
  },
});

export const decideFunding = {
  confirm: onRequest("confirmFunding", "Confirm a request, which books it. Idempotent", {
    202: json("Your word is recorded, and the request waits for a second person", fundingDecision),
  }),
  refuse: onRequest("refuseFunding", "Refuse a request. Idempotent"),
};
