/** Parameters and responses of every operation. They validate requests and generate the OpenAPI document. */
import { z } from "zod";

const text = (description: string) => z.string().describe(description);
const time = z.string().meta({ format: "date-time" });
const amount = z
  .string()
  .regex(/^-?\d+(\.\d+)?$/)
  .meta({ id: "Amount", description: "Decimal, in major units" });
const heights = z.array(z.int()).describe("Heights of the blocks that executed the payments");
const reason = z.object({ code: text("ExternalStatusReason1Code"), message: z.string() }).meta({ id: "Reason" });
const status = z
  .enum(["ACTC", "ACSP", "ACSC", "PART", "RJCT"])
  .describe("ACTC accepted, ACSP ordered, ACSC settled, PART partly rejected, RJCT rejected");

const problem = z.object({ status: z.int(), detail: z.string() }).meta({ id: "Problem", description: "RFC 9457" });
const cursorGone = problem
  .extend({ from: text("Cursor to resume from"), restoredHeight: z.int().optional() })
  .meta({ id: "CursorGone" });

const paymentStatus = z
  .object({
    instructionId: z.string().optional(),
    endToEndId: z.string().optional(),
    transactionId: z.string().optional(),
    uetr: z.string().optional(),
    status: status.exclude(["PART"]),
    reason: reason.optional(),
  })
  .meta({ id: "PaymentStatus" });

const statusReport = z
  .object({
    messageId: text("MsgId of the file; absent if it could not be read").optional(),
    status,
    time,
    reasons: z.array(reason).describe("Why the whole file was rejected"),
    note: text("What the status does not cover").optional(),
    payments: z.array(paymentStatus),
    uetr: text("Present in a report on one payment").optional(),
    heights: heights.optional(),
  })
  .meta({ id: "StatusReport" });

const ledgerStatus = z
  .object({
    uetr: text("Absent if a pacs.028 did not name it").optional(),
    status: status.extract(["ACSC", "RJCT"]),
    reason: reason.optional(),
    heights,
    from: text("BIC of the sender").optional(),
  })
  .meta({ id: "LedgerStatus", description: "A payment without its sender's references, such as a received one" });

const account = z
  .object({
    currency: text("ISO 4217"),
    balance: amount,
    debitCap: amount,
    available: amount,
    paymentLimit: amount.nullable(),
    dayLimit: amount.nullable(),
    paidToday: amount,
  })
  .meta({ id: "Account" });

const institution = z
  .object({
    bic: z.string(),
    currencies: z.array(z.string()),
    suspended: z.boolean(),
    reachableParties: z.array(z.string()),
  })
  .meta({ id: "Institution" });

const feedEntry = z
  .object({
    cursor: text("Pass it as `from` to continue after this entry, at any gateway"),
    kind: z
      .enum(["pacs.008", "pacs.002", "delayed", "erased"])
      .describe(
        "`delayed`: the content waits for a residency zone; read this entry again later. `erased`: it is no longer kept",
      ),
    height: z.int(),
    position: z.int().describe("Orders the entries of a block"),
    name: text("Name and version of the XML, such as pacs.008.001.08"),
    messageId: text("MsgId of the XML"),
    from: text("BIC of the instructing institution"),
    settled: time,
    uetrs: z.array(z.string()),
    xml: z.string(),
  })
  .meta({ id: "FeedEntry" });

const flag = (description: string) => z.enum(["true", "false"]).optional().describe(description);
const feedQuery = z.object({
  from: z.string().default("0").describe("Cursor to continue after; 0 starts at the oldest entry"),
  limit: z.coerce.number().int().min(1).max(1000).default(1000).describe("Maximum number of entries"),
  wait: z.coerce.number().min(0).max(60).default(0).describe("Seconds to wait for a first entry"),
  follow: flag("Stream new entries, with an empty line every 15 s as a heartbeat"),
});
export type FeedQuery = z.output<typeof feedQuery>;

const JSON_TYPE = "application/json";
const PROBLEM_TYPE = "application/problem+json";

/** Describes a response by the schema of each media type and the description of each header. */
function describeResponse(description: string, bodies: Record<string, z.ZodType>, headers?: Record<string, string>) {
  return {
    description,
    content: mapValues(bodies, (schema) => ({ schema })),
    headers: headers && mapValues(headers, (description) => ({ type: "string", description })),
  };
}

const mapValues = <From, To>(record: Record<string, From>, convert: (value: From) => To) =>
  Object.fromEntries(Object.entries(record).map(([key, value]) => [key, convert(value)]));
const describeProblem = (description: string, headers?: Record<string, string>) =>
  describeResponse(description, { [PROBLEM_TYPE]: problem }, headers);
const describeText = (description: string) => describeResponse(description, { "text/plain": z.string() });

const xml = { "application/xml": text("An ISO 20022 document") };
const fileReport = { ...xml, [JSON_TYPE]: statusReport };
const paymentReport = { ...xml, [JSON_TYPE]: z.union([statusReport, ledgerStatus]) };
const rejection = { ...xml, [PROBLEM_TYPE]: problem };
const retryAfter = { "retry-after": "Seconds to wait before a retry" };
const repeated = { "x-repeated": "`true` for an idempotent replay: nothing was executed again" };

const publicErrors = {
  403: describeProblem("The caller, its Host or its Origin is not allowed"),
  500: describeProblem("The gateway failed; a retry is safe"),
};
const errors = {
  ...publicErrors,
  401: describeProblem("The request does not identify one institution"),
  503: describeProblem("Temporarily unavailable; retry here or at another gateway", retryAfter),
};
const lookupErrors = {
  ...errors,
  400: describeProblem("A parameter is invalid"),
  404: describeProblem("Not found among the caller's records"),
  429: describeProblem("The caller's quota or the validators' queues are full", retryAfter),
};
const statusErrors = {
  ...lookupErrors,
  404: describeProblem("It has never settled, and this gateway has no record of it"),
  410: describeProblem("It has not settled within the duplicate window; what came before is no longer known"),
};

export const submitFile = {
  operationId: "submitFile",
  summary: "Send a pacs.008.001 (.02 to .13), or ask for a status by pacs.028.001",
  consumes: ["application/xml"],
  // Strict, so that a misspelt `dry-run` does not execute the file.
  querystring: z.strictObject(
    {
      "dry-run": z.enum(["", "true"]).optional().describe("Check the file as if it were sent, and make no payment"),
    },
    "the only parameter here is `dry-run`, alone or `true`",
  ),
  headers: z.object({
    "x-atomicity": z.enum(["payment", "message"]).optional().describe("`message`: settle all payments or none"),
  }),
  response: {
    ...lookupErrors,
    200: describeResponse("The pacs.002 for a pacs.028 or a dry run", paymentReport, repeated),
    202: describeResponse("Accepted: pacs.002 ACTC or PART", fileReport, {
      ...repeated,
      location: "Path of the file's status",
      "x-message-id": "MsgId of the file, percent-encoded",
    }),
    400: describeResponse("The request is invalid; admi.002 for a pacs.028", rejection),
    404: describeResponse("admi.002: the pacs.028 refers to an unknown payment or file", rejection),
    410: describeResponse("admi.002: whether the subject of the pacs.028 has settled is no longer known", rejection),
    415: describeProblem("The body is not uncompressed XML"),
    422: describeResponse("pacs.002 RJCT; admi.002 if not a payment order", { ...fileReport, ...rejection }, repeated),
  },
};

export const getFile = {
  operationId: "getFileStatus",
  summary: "Status of a file",
  params: z.object({ messageId: text("MsgId of the file, or its BizMsgIdr if that is NONREF") }),
  response: { ...statusErrors, 200: describeResponse("pacs.002", fileReport) },
};

export const getPayment = {
  operationId: "getPaymentStatus",
  summary: "Status of a payment that the caller sent or received",
  params: z.object({ uetr: text("UETR of the payment") }),
  response: { ...statusErrors, 200: describeResponse("pacs.002", paymentReport) },
};

export const listAccounts = {
  operationId: "listAccounts",
  summary: "The caller's balances and limits after the newest block, and what was paid today (UTC)",
  response: {
    ...errors,
    200: describeResponse("Accounts", { [JSON_TYPE]: z.object({ height: z.int(), time, accounts: z.array(account) }) }),
  },
};

export const listInstitutions = {
  operationId: "listInstitutions",
  summary: "Participants, their currencies, and the agents that are paid through each",
  response: {
    ...errors,
    200: describeResponse("Institutions", { [JSON_TYPE]: z.object({ institutions: z.array(institution) }) }),
  },
};

const feed = {
  params: z.object({ bic: text("The caller's own BIC, 11 characters") }),
  querystring: feedQuery,
  response: {
    ...lookupErrors,
    200: describeResponse("One entry per line", { "application/x-ndjson": feedEntry }),
    410: describeResponse("The feed cannot continue from this cursor", { [PROBLEM_TYPE]: cursorGone }),
  },
};

export const feeds = {
  feed: { ...feed, operationId: "readFeed", summary: "Settled payments to the institution, as pacs.008" },
  reports: { ...feed, operationId: "readReports", summary: "Final pacs.002 of what the institution sent" },
};

function describePublic(operationId: string, summary: string, response: object) {
  return { operationId, summary, security: [], response: { ...publicErrors, ...response } };
}

export const probes = {
  "/healthz": describePublic("getLiveness", "Liveness", { 200: describeText("Alive") }),
  "/readyz": describePublic("getReadiness", "Readiness", { 200: describeText("Ready"), 503: describeText("Why not") }),
  "/metrics": describePublic("getMetrics", "Metrics", { 200: describeText("Prometheus text format") }),
};

export const getOpenApi = describePublic("getOpenApi", "This document", {
  200: describeResponse("OpenAPI 3.1", { [JSON_TYPE]: z.looseObject({ openapi: z.string() }) }),
});
