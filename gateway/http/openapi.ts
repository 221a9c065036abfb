/** Options that generate the OpenAPI 3.1 document from the routes' schemas. */
import type { FastifyDynamicSwaggerOptions } from "@fastify/swagger";
import { jsonSchemaTransform, jsonSchemaTransformObject } from "fastify-type-provider-zod";
import { z } from "zod";
import { screeningAnswer, screeningRequest } from "../screening/schema.ts";

type Responses = Record<string, { headers?: unknown }>;

const XML = { "application/xml": { schema: { type: "string" } } };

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
    post: { operationId, summary, security: [], parameters, requestBody: { required: true, content: XML }, responses },
  };
}

const WEBHOOKS = {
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
};

function describeScreening() {
  const json = (schema: z.ZodType) => ({ "application/json": { schema: z.toJSONSchema(schema, { io: "input" }) } });
  return {
    post: {
      operationId: "screen",
      summary: "Payments or participants, posted to `screening.url`",
      security: [{ clientCertificate: [] }],
      requestBody: { required: true, content: json(screeningRequest) },
      responses: {
        200: { description: "The verdicts. Any other response is an outage", content: json(screeningAnswer) },
      },
    },
  };
}

export const OPENAPI_OPTIONS: FastifyDynamicSwaggerOptions = {
  openapi: {
    openapi: "3.1.0",
    info: { title: "Validator Swarm ISO 20022 gateway", version: "1" },
    security: [{ clientCertificate: [] }, { clientCertificate: [], institutionHeader: [] }, { institutionHeader: [] }],
    components: {
      securitySchemes: {
        // The library's types lack this scheme of OpenAPI 3.1.
        clientCertificate: { type: "mutualTLS", description: "Its subject is registered for the institution" } as never,
        institutionHeader: {
          type: "apiKey",
          in: "header",
          name: "x-institution",
          description: "The caller's BIC, if its certificate is shared. Sufficient on its own only in development",
        },
      },
    },
  },
  transform(route) {
    const { schema, url } = jsonSchemaTransform(route);
    // The zod provider drops response headers.
    for (const [status, response] of Object.entries(schema.response as Responses))
      response.headers = (route.schema.response as Responses)[status]?.headers;
    // A streamed body has no schema in its route, where Fastify would validate it.
    return { url, schema: schema.consumes ? { ...schema, body: { type: "string" } } : schema };
  },
  transformObject(source) {
    const document = jsonSchemaTransformObject(source);
    // The zod provider adds an input variant of every named schema, which no request here uses.
    const schemas = ("components" in document && document.components?.schemas) || {};
    for (const name of Object.keys(schemas)) if (name.endsWith("Input")) delete schemas[name];
    return { ...document, webhooks: { ...WEBHOOKS, screening: describeScreening() } as never };
  },
};
