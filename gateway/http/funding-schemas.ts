/** The routes of a funder, for validation and for the OpenAPI document. */

import { z } from "zod";
import { fundingDecision, fundingRequests } from "./funding-bodies.ts";
import { describeProblem, describeResponse, lookupErrors, wholeNumber } from "./schemas.ts";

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
