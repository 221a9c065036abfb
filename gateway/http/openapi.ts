/** Options that generate the OpenAPI 3.1 document from the routes' schemas. */
import type { FastifyDynamicSwaggerOptions } from "@fastify/swagger";
import { jsonSchemaTransform, jsonSchemaTransformObject } from "fastify-type-provider-zod";

type Responses = Record<string, { headers?: unknown }>;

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
    return document;
  },
};
