/** Options that generate the OpenAPI 3.1 document from the routes' schemas. */
import type { FastifyDynamicSwaggerOptions } from "@fastify/swagger";
import { jsonSchemaTransform, jsonSchemaTransformObject } from "fastify-type-provider-zod";
import { WEBHOOK_EVENT, WEBHOOKS } from "./webhook-schemas.ts";

type Response = { headers?: unknown; content?: Record<string, object> };
type Responses = Record<string, Response>;
type Paths = Record<string, Record<string, { parameters?: { name: string }[]; responses: Responses }>>;

/** Generators make a class of each tag. Without tags, that of the webhooks overwrites that of all operations. */
const TAGS = {
  Payments: "Send ISO 20022 documents, and ask what became of them",
  Feeds: "Receive payments, reports and requests for decisions",
  Accounts: "Balances and statements",
  Institutions: "The participants",
  Policy: "Who acts for your bank, and its controls",
  Approvals: "What a person has entered, and another must approve",
  Desk: "Payments that screening has held for the compliance desk",
  Funding: "Requests of other banks that wait for you as a funder",
  Service: "Probes, metrics and this description",
  Webhooks: "Requests that gateways send to a bank",
};

const DESCRIPTION = `Banks send ISO 20022 documents, and read settled payments from their feeds.

- A client certificate identifies the bank.
- Reports are JSON, unless \`Accept\` prefers XML. Documents are XML: take them as bytes.
- **After 429, 5xx or no response, send the same bytes again.** That never pays twice.
- Responses may gain fields. A query parameter that is not known gets 400.`;

/** Rewrites zod's schemas, in place, into the forms that client generators understand. */
function adaptSchemas(node: unknown): void {
  if (typeof node !== "object" || node === null) return;
  const schema = node as Record<string, unknown>;
  // Without a format, Java's integers have 32 bits.
  if (schema["type"] === "integer" && schema["maximum"] === Number.MAX_SAFE_INTEGER) {
    schema["format"] = "int64";
    delete schema["maximum"];
    if (schema["minimum"] === Number.MIN_SAFE_INTEGER) delete schema["minimum"];
  } else if (schema["type"] === "integer") schema["format"] = Number(schema["maximum"]) < 2 ** 31 ? "int32" : "int64";
  // Unless this is stated, the Java client refuses fields that it does not know.
  if (schema["type"] === "object" && schema["properties"]) schema["additionalProperties"] = true;
  Object.values(schema).forEach(adaptSchemas);
}

/** A generated method has one result type, so only a response's first media type keeps its schema. */
function keepFirstSchema({ content = {} }: Response): void {
  for (const type of Object.keys(content).slice(1)) content[type] = {};
}

/** OpenAPI 3.1 cannot describe a stream, and a generated method would wait for its end. */
const isForGenerators = ({ name }: { name: string }) => name !== "follow";

export const OPENAPI_OPTIONS: FastifyDynamicSwaggerOptions = {
  openapi: {
    openapi: "3.1.0",
    info: { title: "Validator Swarm ISO 20022 gateway", version: "1", description: DESCRIPTION },
    tags: Object.entries(TAGS).map(([name, description]) => ({ name, description })),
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
    // A handler reads its own JSON, within its caller's quota, so Fastify must not know that schema as the body's.
    const { streamedBody: body, ...own } = route.schema as typeof route.schema & { readonly streamedBody?: object };
    const { schema, url } = jsonSchemaTransform({ ...route, schema: body ? { ...own, body } : own });
    // The zod provider drops response headers.
    for (const [status, response] of Object.entries(schema.response as Responses))
      response.headers = (route.schema.response as Responses)[status]?.headers;
    // A streamed body has no schema in its route, where Fastify would validate it.
    // It is not `binary`: Java's `native` client would then take a file, and send that file's path.
    return { url, schema: schema.consumes ? { ...schema, body: { type: "string" } } : schema };
  },
  transformObject(source) {
    const document = jsonSchemaTransformObject(source);
    // The zod provider adds an input variant of every named schema, which no request here uses.
    const schemas = ("components" in document && document.components?.schemas) || {};
    for (const name of Object.keys(schemas)) if (name.endsWith("Input")) delete schemas[name];
    Object.assign(schemas, { WebhookEvent: structuredClone(WEBHOOK_EVENT) });
    for (const operation of Object.values(document.paths as Paths).flatMap((methods) => Object.values(methods))) {
      Object.values(operation.responses).forEach(keepFirstSchema);
      if (operation.parameters) operation.parameters = operation.parameters.filter(isForGenerators);
    }
    const whole = { ...document, webhooks: structuredClone(WEBHOOKS) as never };
    adaptSchemas(whole);
    return whole;
  },
};
