/** Test clients that check every response against the OpenAPI document that the gateway serves. */
import type { IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { Ajv2020 } from "ajv/dist/2020.js";

/** Returns the check of one JSON value of a response. Throws if the status or the media type is not documented. */
export type Contract = (method: string, path: string, status: number, type: string) => (json: string) => void;

/** Clients must tolerate new fields, but a gateway sends only those that its own document has. */
function closeObjects(_name: string, value: { type?: unknown; properties?: object } | null) {
  const hasFields = value?.type === "object" && Object.keys(value.properties ?? {}).length > 0;
  return hasFields ? { ...value, additionalProperties: false } : value;
}

export function parseContract(document: string): Contract {
  const api = JSON.parse(document, closeObjects);
  const { paths, components } = api;
  const formats = { "date-time": /^\d{4}-\d\d-\d\dT[\d:.]+Z$/, int32: true, int64: true, binary: true } as const;
  const ajv = new Ajv2020({ keywords: ["paths", "components"], formats }).addSchema({ paths, components }, "api");
  return (method, path, status, type) => {
    const name = `${method} ${path} ${status} ${type}`;
    const route =
      Object.keys(paths).find((each) => new RegExp(`^${each.replace(/{\w+}/g, "[^/]*")}$`).test(path)) ?? "";
    if (status === 204 && paths[route]?.[method.toLowerCase()]?.responses[204]) return () => undefined;
    const isUnrouted = !paths[route]?.[method.toLowerCase()] && [400, 403, 404, 405].includes(status);
    const response = ["paths", route, method.toLowerCase(), "responses", `${status}`, "content", type.split(";")[0]!];
    const isDocumented = (type ? response : response.slice(0, 5)).reduce((node, key) => node?.[key], api) !== undefined;
    if (!isDocumented && !isUnrouted) throw new Error(`${name} is not in the OpenAPI document`);
    const named = isUnrouted ? "Problem" : type.includes("ndjson") && "FeedEntry";
    const keys = named ? ["components", "schemas", named] : [...response, "schema"];
    if (!type.includes("json")) return () => undefined;
    const validate = ajv.getSchema(`api#/${keys.map((key) => encodeURI(key.replaceAll("/", "~1"))).join("/")}`)!;
    return (json) => {
      if (!validate(JSON.parse(json)))
        throw new Error(`${name} violates its schema: ${ajv.errorsText(validate.errors)}`);
    };
  };
}

let served: Contract | undefined;

/** Fetches the document once per process: all gateways serve the same one. */
export async function loadContract(url: string): Promise<Contract> {
  served ??= parseContract(await (await fetch(new URL("/openapi.json", url))).text());
  return served;
}

/** Like `fetch`, but rejects for a response that violates the document. A stream is checked line by line as it is read. */
export async function fetchChecked(url: string, init: RequestInit = {}): Promise<Response> {
  const contract = await loadContract(url);
  const response = await fetch(url, init);
  const type = response.headers.get("content-type") ?? "";
  const check = contract(init.method ?? "GET", new URL(url).pathname, response.status, type);
  if (type.includes("ndjson")) return new Response(response.body?.pipeThrough(checkLines(check)), response);
  if (!type.includes("json")) return response;
  const body = await response.text();
  check(body);
  return new Response(body, response);
}

function checkLines(check: (json: string) => void): TransformStream<Uint8Array, Uint8Array> {
  const decoder = new TextDecoder();
  let partial = "";
  return new TransformStream({
    transform(chunk, controller) {
      const lines = decoder.decode(chunk, { stream: true }).split("\n");
      lines[0] = partial + lines[0];
      partial = lines.pop()!;
      lines.filter(Boolean).forEach(check);
      controller.enqueue(chunk);
    },
  });
}

/** Reads and checks a response of `node:http` or `node:https`, and returns its status. */
export async function readCheckedStatus(contract: Contract, method: string, path: string, response: IncomingMessage) {
  const { statusCode = 0, headers } = response;
  const type = headers["content-type"] ?? "";
  const check = contract(method, path, statusCode, type);
  const body = await text(response);
  if (type.includes("json")) body.split("\n").filter(Boolean).forEach(check);
  return statusCode;
}

/** Reads a feed's pages up to the first empty one. */
export async function readWholeFeed(
  base: string,
  bic: string,
  feed: string,
): Promise<readonly { uetrs: string[]; xml: string }[]> {
  const all: { uetrs: string[]; xml: string }[] = [];
  for (let from = "0"; ;) {
    const url = `${base}/institutions/${bic}/${feed}?from=${from}`;
    const { entries, next, detail } = await (await fetchChecked(url, { headers: { "x-institution": bic } })).json();
    if (detail) throw new Error(detail);
    if (entries.length === 0) return all;
    all.push(...entries);
    from = next;
  }
}
