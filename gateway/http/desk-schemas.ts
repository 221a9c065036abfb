/** Parameters and responses of the compliance desk's operations. */
import { z } from "zod";
import { hold, holdDecision, paymentVerdict, screenedParticipants } from "./response-bodies.ts";
import { describeProblem, describeResponse, lookupErrors, wholeNumber } from "./schemas.ts";

const operation = (operationId: string, summary: string, body: z.ZodType, errors = {}) => ({
  operationId,
  summary,
  tags: ["Desk"],
  description: "Needs a certificate whose subject is in the institution's `screening.desk`.",
  response: { ...lookupErrors, ...errors, 200: describeResponse(summary, { "application/json": body }) },
});

export const listHolds = {
  ...operation(
    "listHolds",
    "Payments that wait for the desk, oldest first",
    z.object({ holds: z.array(hold), next: z.string().optional() }).meta({ id: "HoldPage" }),
  ),
  querystring: z.object({
    after: z.string().max(200).default("").describe("`next` of the previous page"),
    limit: wholeNumber(1, 100).prefault(100),
  }),
};

const onHold = (operationId: string, summary: string, errors = {}) => ({
  ...operation(operationId, summary, holdDecision, {
    ...errors,
    410: describeProblem("It was decided in a block that is no longer kept"),
  }),
  params: z.object({
    id: z
      .string()
      .regex(/^[0-9a-f]{32}$/)
      .describe("The hold's `pendingId`"),
  }),
});
const conflict = { 409: describeProblem("It was decided otherwise or has ended, or the ledger refuses the decision") };

export const getDecision = onHold("getHoldDecision", "The decision on a hold, with its officer");
export const decide = {
  release: onHold("releaseHold", "Release a payment, which is then judged like any other. Idempotent", conflict),
  reject: onHold("rejectHold", "Reject a payment. Idempotent", conflict),
};

export const listVerdicts = {
  ...operation(
    "listVerdicts",
    "Up to 1,000 verdicts for which payments of a file were refused",
    z.object({ verdicts: z.array(paymentVerdict) }).meta({ id: "VerdictList" }),
    { 410: describeProblem("The file is no longer known") },
  ),
  querystring: z.object({ messageId: z.string().max(140), uetr: z.string().max(36).optional() }),
};

export const getParticipants = operation(
  "getScreenedParticipants",
  "The participants that the last complete run did not clear",
  screenedParticipants,
);
