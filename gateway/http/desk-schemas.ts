/** Parameters and responses of the operations of the compliance desk and of approvers. */
import { z } from "zod";
import { fileDecisions, hold, holdDecision, paymentVerdict, screenedParticipants } from "./response-bodies.ts";
import { describeProblem, describeResponse, lookupErrors, wholeNumber } from "./schemas.ts";

const operation = (operationId: string, summary: string, body: z.ZodType, errors = {}) => ({
  operationId,
  summary,
  tags: ["Desk"],
  description: "Needs the role `screen`.",
  response: { ...lookupErrors, ...errors, 200: describeResponse(summary, { "application/json": body }) },
});

const forApprovers = { tags: ["Approvals"], description: "Needs the role `approve`." };
const alsoForEnterers = { ...forApprovers, description: "Needs the role `approve`, or `enter` for one's own entries." };

const holdPage = z.object({ holds: z.array(hold), next: z.string().optional() }).meta({ id: "HoldPage" });
const querystring = z.object({
  after: z.string().max(200).default("").describe("`next` of the previous page, which may have been empty"),
  limit: wholeNumber(1, 100).prefault(100),
});

export const listHolds = {
  ...operation("listHolds", "Payments that wait for the desk, oldest first", holdPage),
  querystring,
};
export const listApprovals = {
  ...operation("listApprovals", "Entries that wait for approval, oldest first", holdPage),
  ...forApprovers,
  querystring,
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
      .describe("The payment's `pendingId`"),
  }),
});
const conflict = {
  409: describeProblem("It was decided otherwise, has ended or needs another person, or the ledger refuses it"),
};
const consent = {
  202: describeResponse("Your step is recorded, and the payment waits for other people", {
    "application/json": holdDecision,
  }),
  403: describeProblem("You lack the role, or have entered the payment yourself"),
  409: describeProblem(
    "It was rejected or has ended, screening now refuses it, or its enterer has lost that role or a certificate",
  ),
};

export const getDecision = onHold("getHoldDecision", "The decision on a hold, with everybody who took part");
export const decide = {
  release: onHold("releaseHold", "Release a payment, which is then judged like any other. Idempotent", consent),
  reject: onHold("rejectHold", "Reject a payment. Idempotent", conflict),
};

export const getApproval = {
  ...onHold("getEntryDecision", "The decision on an entry, with everybody who took part"),
  ...alsoForEnterers,
};
export const decideEntry = {
  approve: { ...onHold("approveEntry", "Approve another person's entry. Idempotent", consent), ...forApprovers },
  reject: { ...onHold("rejectEntry", "Reject an entry. Idempotent", conflict), ...alsoForEnterers },
};

const onFile = (operationId: string, verb: string) => ({
  ...operation(
    operationId,
    `${verb} the entries of a file. Repeat it with \`next\` until there is none`,
    fileDecisions,
  ),
  params: z.object({ messageId: z.string().max(140).describe("The file's MsgId") }),
  querystring,
});
export const decideFile = {
  approve: {
    ...onFile("approveFile", "Approve"),
    ...forApprovers,
    querystring: querystring.extend({
      "up-to-block": wholeNumber(1, Number.MAX_SAFE_INTEGER).describe(
        "The greatest `height` among the file's entries that you have listed. Later entries with its MsgId get 409",
      ),
    }),
  },
  reject: { ...onFile("rejectFile", "Reject"), ...alsoForEnterers },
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
