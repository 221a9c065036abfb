/** The requests that gateways send, and the operations on them, for the OpenAPI document. */

import { z } from "zod";
import { FEED_NAMES } from "../delivery/block-places.ts";
import { screeningAnswer, screeningRequest } from "../screening/schema.ts";
import { webhookReplay, webhookStatus } from "./response-bodies.ts";
import { cursorGone, describeResponse, feedEntry, lookupErrors, text } from "./schemas.ts";

const XML = { "application/xml": { schema: { type: "string", format: "binary" } } };
const tags = ["Webhooks"];

const params = z.object({ bic: text("The caller's BIC") });
const describeJson = (description: string, schema: z.ZodType) =>
  describeResponse(description, { "application/json": schema });
const feedErrors = {
  ...lookupErrors,
  410: describeResponse("The feed cannot continue from this cursor", { "application/problem+json": cursorGone }),
};

export const getWebhook = {
  operationId: "getWebhook",
  tags: ["Feeds"],
  summary: "Your webhook's backlog and last errors",
  params,
  response: {
    ...lookupErrors,
    200: describeJson("Some seconds old at most. Errors stay after a recovery", webhookStatus),
  },
};

export const replayWebhook = {
  operationId: "replayWebhook",
  tags: ["Feeds"],
  summary: "Start your webhook at a cursor of a feed, or push that again",
  params,
  querystring: z.object({
    feed: z.enum(FEED_NAMES).exclude(["requests"]).default("feed"),
    from: text("A cursor of that feed, or 0 for its oldest entry. One ahead of the webhook skips entries"),
  }),
  response: {
    ...feedErrors,
    202: describeJson("The cursor is stored, and the replay begins within seconds", webhookReplay),
  },
};

export const getEntry = {
  operationId: "getEntry",
  tags: ["Feeds"],
  summary: "The whole entry that a webhook's `entryPath` names",
  params: params.extend({ messageId: text("MsgId of the entry") }),
  querystring: z.object({ feed: z.enum(FEED_NAMES), from: text("The cursor just before the entry") }),
  response: { ...feedErrors, 200: describeJson("The entry", feedEntry) },
};

/** The component `WebhookEvent`. No route has it, so it is not made from zod. */
export const WEBHOOK_EVENT = {
  type: "object",
  required: ["type", "timestamp", "data"],
  properties: {
    type: { type: "string", description: "Names the entry's feed, such as `feed.entry` or `reports.entry`" },
    timestamp: { type: "string", format: "date-time", description: "Time of the entry's block" },
    entryPath: {
      type: "string",
      description:
        "If present, `data.xml` was too large or was refused, and is empty. GET this path at a gateway. Then respond with `x-entry-fetched: true`",
    },
    data: { $ref: "#/components/schemas/FeedEntry" },
  },
};
const EVENT = { "application/json": { schema: { $ref: "#/components/schemas/WebhookEvent" } } };

/** Describes a request that gateways send. `headers`: descriptions by name. */
function describeWebhook(operationId: string, summary: string, headers: Record<string, string>, responses: object) {
  const parameters = Object.entries({
    "webhook-id": "The same at every attempt, from any gateway",
    "webhook-timestamp": "Seconds since the Unix epoch",
    "webhook-signature": "As https://www.standardwebhooks.com specifies",
    "x-entry-kind": "The entry's kind",
    "x-message-name": "Name and version of the XML",
    "x-message-id": "MsgId of the XML",
    ...headers,
  }).map(([name, description]) => ({ name, description, in: "header", required: true, schema: { type: "string" } }));
  return {
    post: {
      operationId,
      summary,
      tags,
      security: [],
      parameters,
      requestBody: { required: true, content: EVENT },
      responses,
    },
  };
}

export const WEBHOOKS = {
  entry: describeWebhook(
    "receiveEntry",
    "A delivery or a report, posted to `webhook.url` in its sender's order",
    {},
    { "2XX": { description: "Stored; after any other response the entry comes again" } },
  ),
  decisionRequest: describeWebhook(
    "decidePayment",
    "The pacs.008 of a held payment, posted to `webhook.requestsUrl`. No money has moved",
    { "x-deadline": "When the payment times out, RFC 3339" },
    {
      200: { description: "The decision: a pacs.002 whose OrgnlMsgId is the request's MsgId", content: XML },
      202: { description: "Received, but not accepted: the pacs.002 follows by `POST /iso20022`" },
    },
  ),
  screening: describeScreening(),
};

function describeScreening() {
  const json = (schema: z.ZodType) => ({ "application/json": { schema: z.toJSONSchema(schema, { io: "input" }) } });
  return {
    post: {
      operationId: "screen",
      tags,
      summary: "Payments or participants, posted to `screening.url`",
      security: [{ clientCertificate: [] }],
      requestBody: { required: true, content: json(screeningRequest) },
      responses: {
        200: { description: "The verdicts. Any other response is an outage", content: json(screeningAnswer) },
      },
    },
  };
}
