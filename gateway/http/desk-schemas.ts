/** Parameters and responses of the compliance desk's operations. */
import { z } from "zod";
import { reviewDecision } from "../submission/review-decisions.ts";
import { describeProblem, describeResponse, lookupErrors, pendingPayment, time, wholeNumber } from "./schemas.ts";

const result = z
  .object({
    verdict: z.enum(["clear", "refuse", "hold", "outage"]),
    listVersion: z.string().optional(),
    caseReference: z.string().optional(),
    reasonCode: z.string().optional(),
  })
  .meta({ id: "ScreeningResult" });

const verdict = result.extend({ uetr: z.string().optional(), time }).meta({ id: "PaymentVerdict" });
const hit = result.extend({ bic: z.string(), lei: z.string().optional() }).meta({ id: "ParticipantHit" });

const hold = pendingPayment
  .extend({
    messageId: z.string().optional(),
    details: z.string().optional().describe("XML of parties and remittance; absent while no validator serves it"),
    originalDetails: z.string().optional().describe("The same of the payment that a return sends back"),
    screening: result.optional().describe("What the service answers now"),
  })
  .meta({ id: "Hold" });

const decision = reviewDecision
  .extend({
    pendingId: z.string(),
    height: z.int(),
    outcome: z.string().optional().describe("The payment's receipt now, such as settled, queued or review-rejected"),
  })
  .meta({ id: "HoldDecision" });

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
  ...operation(operationId, summary, decision, {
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
    "Up to 1,000 verdicts on a file that this replica has recorded, newest first",
    z.object({ verdicts: z.array(verdict) }).meta({ id: "VerdictList" }),
  ),
  querystring: z.object({ messageId: z.string().max(140), uetr: z.string().max(36).optional() }),
};

export const getParticipants = operation(
  "getScreenedParticipants",
  "The participants that the last complete run did not clear",
  z
    .object({
      screenedAt: time.optional(),
      overdue: z.boolean().describe("True without a complete run in the last 24 hours"),
      hits: z.array(hit).optional(),
    })
    .meta({ id: "ScreenedParticipants" }),
);
