/** The API in OpenAPI 3.1, served at `/openapi.json`. */

const report = { description: "pacs.002", content: { "application/xml": {}, "application/json": {} } } as const;
const refused = { description: "Problem", content: { "application/problem+json": {} } } as const;
const text = { type: "string" } as const;
const parameter = (name: string, where: "path" | "query" | "header", description: string): object => ({
  name,
  in: where,
  description,
  required: where === "path",
  schema: text,
});
const feed = (summary: string): object => ({
  get: {
    summary,
    parameters: [
      parameter("bic", "path", "Eleven letters: the caller's own"),
      parameter("from", "query", "Cursor after which to continue; 0 or absent: from the oldest entry"),
      parameter("limit", "query", "Most entries, 1 to 1000"),
      parameter("wait", "query", "Seconds to wait for a first entry, 0 to 60"),
      parameter("follow", "query", "`true`: keep the connection open, and stream new entries"),
      parameter("lost", "query", "`true`: only what the chain lost when it was restored, if this gateway knows it"),
    ],
    responses: {
      200: { description: "Entries", content: { "application/x-ndjson": {} } },
      400: refused,
      403: refused,
      404: refused,
      410: refused,
      429: refused,
    },
  },
});

export const OPENAPI = {
  openapi: "3.1.0",
  info: { title: "Validator Swarm ISO 20022 gateway", version: "1" },
  paths: {
    "/iso20022": {
      post: {
        summary: "Send a pacs.008.001 (.02 to .13), or ask for a status by pacs.028.001",
        parameters: [
          parameter(
            "x-institution",
            "header",
            "BIC of the caller, in development or if the certificate is registered for several",
          ),
          parameter("x-atomicity", "header", "`payment` (default) or `message`: all payments of the file or none"),
          parameter("dry-run", "query", "Alone or `true`: check the file as if it were sent, and make no payment"),
        ],
        requestBody: { required: true, content: { "application/xml": {} } },
        responses: {
          202: { ...report, description: "Accepted: pacs.002 ACTC or PART" },
          200: {
            ...report,
            description: "For a pacs.028, the current pacs.002; for a dry run, the pacs.002 that the file would get",
          },
          400: refused,
          422: { ...report, description: "Rejected: pacs.002 RJCT; admi.002 if the file is no payment order" },
          401: refused,
          403: refused,
          415: refused,
          429: refused,
          503: refused,
        },
      },
    },
    "/messages/{messageId}": {
      get: {
        summary: "Status of a file",
        parameters: [parameter("messageId", "path", "MsgId of the file")],
        responses: { 200: report, 404: refused, 429: refused, 503: refused },
      },
    },
    "/payments/{uetr}": {
      get: {
        summary: "Status of a payment",
        parameters: [parameter("uetr", "path", "UETR")],
        responses: { 200: report, 400: refused, 404: refused, 429: refused, 503: refused },
      },
    },
    "/accounts": {
      get: {
        summary: "The caller's balances and limits after the newest block, and what was paid today (UTC)",
        responses: { 200: { description: "Accounts", content: { "application/json": {} } }, 503: refused },
      },
    },
    "/institutions": {
      get: {
        summary: "Participants, their currencies, and the agents that are paid through each",
        responses: { 200: { description: "Institutions", content: { "application/json": {} } }, 503: refused },
      },
    },
    "/institutions/{bic}/feed": feed("Settled payments to the institution, each message once, as pacs.008"),
    "/institutions/{bic}/reports": feed("Final pacs.002 of what the institution sent, message by message"),
    "/healthz": { get: { summary: "Alive", responses: { 200: { description: "ok" } } } },
    "/readyz": {
      get: { summary: "Ready", responses: { 200: { description: "ready" }, 503: { description: "why not" } } },
    },
    "/metrics": { get: { summary: "Prometheus metrics", responses: { 200: { description: "metrics" } } } },
  },
} as const;
