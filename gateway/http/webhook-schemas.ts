/** The requests that gateways send, for the OpenAPI document. */
import { z } from "zod";
import { screeningAnswer, screeningRequest } from "../screening/schema.ts";

const XML = { "application/xml": { schema: { type: "string", format: "binary" } } };
const tags = ["Webhooks"];

/** Describes a request that gateways send. `headers`: descriptions by name. */
function describeWebhook(operationId: string, summary: string, headers: Record<string, string>, responses: object) {
  const parameters = Object.entries({
    "webhook-id": "The same at every attempt, from any gateway",
    "webhook-timestamp": "Seconds since the Unix epoch",
    "webhook-signature": "As https://www.standardwebhooks.com specifies",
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
      requestBody: { required: true, content: XML },
      responses,
    },
  };
}

export const WEBHOOKS = {
  entry: describeWebhook(
    "receiveEntry",
    "An entry of `feed` or `reports`, posted to `webhook.url` in order",
    { "x-feed-cursor": "The entry's cursor", "x-entry-kind": "The entry's kind" },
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
