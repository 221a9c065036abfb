/** What client generators need of the OpenAPI document. The suite `clients` runs the generators themselves. */
import { expect, test } from "vitest";
import { describeApi } from "./routes.ts";

interface Schema {
  readonly $ref?: string;
  readonly type?: string;
  readonly format?: string;
  readonly properties?: object;
  readonly additionalProperties?: unknown;
}
type Body = { readonly content?: Record<string, { readonly schema?: Schema }> };
interface Operation {
  readonly operationId: string;
  readonly tags: readonly string[];
  readonly requestBody?: Body;
  readonly responses: Record<string, Body>;
}

const nodes: Schema[] = [];
const api = JSON.parse(await describeApi(), (_, value) => {
  if (typeof value === "object" && value !== null) nodes.push(value);
  return value;
});
const operationsOf = (paths: object): Operation[] => Object.values(paths).flatMap((methods) => Object.values(methods));
const operations = operationsOf(api.paths);
const schemasOf = ({ content = {} }: Body) => Object.values(content).flatMap(({ schema }) => schema ?? []);

test("every operation has one declared tag, which no webhook shares", () => {
  const declared = api.tags.map(({ name }: { name: string }) => [name]);
  for (const { tags } of operationsOf(api.webhooks)) expect(tags).toEqual(["Webhooks"]);
  for (const { operationId, tags } of operations) {
    expect(declared, operationId).toContainEqual(tags);
    expect(tags).not.toEqual(["Webhooks"]);
  }
});

test("every response has one schema, and all successes of an operation the same", () => {
  for (const { operationId, responses } of operations) {
    // A client gets the empty 202 only if it asks for it.
    const empty = operationId === "submitFile" ? "202" : "204";
    const bodies = Object.entries(responses).filter(([status]) => status !== empty);
    for (const [status, body] of bodies) expect(schemasOf(body), `${operationId} ${status}`).toHaveLength(1);
    const results = bodies.filter(([status]) => status.startsWith("2")).flatMap(([, body]) => schemasOf(body));
    for (const result of results) expect(result, operationId).toEqual(results[0]);
    expect(results[0]?.properties ?? {}, `${operationId} needs a name for its result`).toEqual({});
  }
  expect(JSON.stringify([api.paths, api.components])).not.toMatch(/"(any|one)Of"/);
});

test("XML and signed orders are sent as text, the only body that all clients pass whole", () => {
  const bodies = operations.flatMap(({ requestBody }) => Object.entries(requestBody?.content ?? {}));
  expect(bodies.filter(([type]) => type !== "application/json").map(([, { schema }]) => schema)).toEqual(
    Array(3).fill({ type: "string" }),
  );
});

test("XML and HTML are fetched as bytes, because clients read only JSON and plain text", () => {
  const bodies = operations.flatMap(({ responses }) => Object.values(responses));
  const documents = bodies.flatMap(
    ({ content }) => (content?.["application/xml"] ?? content?.["text/html"])?.schema ?? [],
  );
  expect(new Set(documents.map(({ type, format }) => `${type} ${format}`))).toEqual(new Set(["string binary"]));
});

test("integers declare their size, and amounts are plain text", () => {
  const { FeedEntry, Amount } = api.components.schemas;
  expect(nodes.filter(({ type, format }) => type === "integer" && !format)).toEqual([]);
  expect(FeedEntry.properties.height.format).toBe("int64");
  // With `format: decimal`, the Java client of openapi-generator 7.27.0 sends amounts as JSON numbers.
  expect([Amount.type, Amount.format]).toEqual(["string", undefined]);
});

test("objects may gain fields", () => {
  expect(nodes.filter(({ properties, additionalProperties }) => properties && !additionalProperties)).toEqual([]);
});
