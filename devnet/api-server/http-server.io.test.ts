/** Every invalid request gets a descriptive error, and the server keeps running. */
import { statSync } from "node:fs";
import { request } from "node:https";
import { join } from "node:path";
import * as fc from "fast-check";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { sharedFolder } from "../../lib/testing/temporary-folder.ts";
import { systemClock } from "../../operator/kube/clock.ts";
import { type ApiServer, createApiServer } from "./api-server.ts";

const directory = sharedFolder();
let server: ApiServer;
let base: { readonly port: number; readonly ca: string; readonly token: string };

beforeAll(async () => {
  const opened = await createApiServer({ clock: systemClock });
  if (opened.kind === "failed") throw new Error(opened.message);
  ({ server } = opened);
  const listening = await server.listen({ port: 0, kubeconfig: join(directory, "kubeconfig") });
  if (listening.kind === "failed") throw new Error(listening.message);
  const { clusters, users } = JSON.parse(listening.kubeconfig) as {
    readonly clusters: readonly { readonly cluster: { readonly "certificate-authority-data": string } }[];
    readonly users: readonly { readonly user: { readonly token: string } }[];
  };
  const ca = Buffer.from(clusters[0]?.cluster["certificate-authority-data"] ?? "", "base64").toString();
  base = { port: listening.port, ca, token: users[0]?.user.token ?? "" };
});

afterAll(async () => {
  await server.close();
});

interface TestRequest {
  readonly method?: string;
  readonly path?: string;
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

const collection = "/api/v1/namespaces/default/configmaps";

/** Returns status and body; undefined when the connection was cut. */
function sendRequest({ method = "GET", path = collection, body, headers = {} }: TestRequest) {
  const { promise, resolve } = Promise.withResolvers<{ readonly status: number; readonly text: string } | undefined>();
  const authorization = `Bearer ${base.token}`;
  // Node does not send the length of a GET's body by itself.
  const framed = body === undefined ? {} : { "content-length": String(Buffer.byteLength(body)) };
  const options = { host: "127.0.0.1", port: base.port, ca: base.ca, method, path };
  const sent = request({ ...options, headers: { authorization, ...framed, ...headers } }, (response) => {
    const pieces: Buffer[] = [];
    response.on("data", (piece: Buffer) => pieces.push(piece));
    response.on("error", () => resolve(undefined));
    response.on("end", () => resolve({ status: response.statusCode ?? 0, text: Buffer.concat(pieces).toString() }));
  });
  sent.on("error", () => resolve(undefined));
  sent.end(body);
  return promise;
}

const json = { "content-type": "application/json" };
const protobuf = { "content-type": "application/vnd.kubernetes.protobuf" };
const jsonPatch = { "content-type": "application/json-patch+json" };
const post = (body: string, headers = json) => ({ method: "POST", body, headers });
const configMap = (fields: object) => JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", ...fields });

test("the kubeconfig is readable only by its owner", () => {
  expect(statSync(join(directory, "kubeconfig")).mode & 0o777).toBe(0o600);
});

describe("rejected with a message", () => {
  test.each([
    ["no token", { headers: { authorization: "" } }, 401, "Unauthorized"],
    ["another token", { headers: { authorization: "Bearer x" } }, 401, "Unauthorized"],
    ["no JSON", post("{"), 400, "cannot be read"],
    ["a list", post("[]"), 400, "no JSON object"],
    ["protobuf", post("k8s", protobuf), 415, "application/json"],
    [
      "kubectl create namespace",
      { ...post("k8s\0\n\x0f\n\x02v1\x12\tNamespace", protobuf), path: "/api/v1/namespaces" },
      405,
      "the devnet's namespaces are fixed",
    ],
    ["JSON patch", { method: "PATCH", path: `${collection}/a`, body: "[]", headers: jsonPatch }, 415, "merge-patch"],
    ["deep nesting", post(`{"a":${"[".repeat(50_000)}${"]".repeat(50_000)}}`), 400, "128 levels"],
    [
      "an object too large",
      post(configMap({ metadata: { name: "large" }, data: { a: "x".repeat(2 << 20) } })),
      413,
      "1572864",
    ],
    ["no such kind", { path: "/api/v1/namespaces/default/pants" }, 404, "could not find"],
    [
      "no such namespace",
      { ...post(configMap({ metadata: { name: "a" } })), path: "/api/v1/namespaces/other/configmaps" },
      404,
      "other",
    ],
    ["a broken path", { path: "/api/v1/namespaces/%zz/configmaps" }, 404, "could not find"],
    ["an unsupported method", { method: "TRACE" }, 405, "method"],
    ["a broken selector", { path: `${collection}?labelSelector=((` }, 400, "unable to parse"],
    ["a broken version", { path: `${collection}?watch=true&resourceVersion=x` }, 400, "resourceVersion"],
  ] as const)("%s", async (_, testRequest, status, message) => {
    const answer = await sendRequest(testRequest);
    expect(answer?.status).toBe(status);
    expect(answer?.text).toContain(message);
  });

  test("a body that never ends is cut off", async () => {
    const answer = await sendRequest({ method: "POST", body: " ".repeat(8 << 20), headers: json });
    // A client that is still writing may lose the answer with the connection.
    expect([413, undefined]).toContain(answer?.status);
  });
});

test("__proto__ is treated as an ordinary field", async () => {
  const body = '{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"proto"},"data":{"__proto__":"x"}}';
  expect((await sendRequest({ method: "POST", body, headers: json }))?.status).toBe(201);
  const path = "/api/v1/namespaces/default/configmaps/proto";
  const patch = '{"data":{"constructor":"y"}}';
  const merged = { method: "PATCH", path, body: patch, headers: { "content-type": "application/merge-patch+json" } };
  expect((await sendRequest(merged))?.text).toContain('"data":{"__proto__":"x","constructor":"y"}');
  expect(Object.hasOwn(Object.prototype, "x")).toBe(false);
});

test("arbitrary requests never cause an internal error", async () => {
  const part = fc.constantFrom(
    ...["api", "apis", "v1", "namespaces", "default", "pods", "validatorswarms", "validatorswarm.io", "v1alpha1"],
    ...["status", "scale", "log", "eviction", "configmaps", "x", "", "..", "%2e%2e", "%00", "openapi", "v3", "\u007f"],
  );
  const query = fc.constantFrom(
    ...["watch=true&timeoutSeconds=1", "limit=1", "limit=-1", "continue=x", "resourceVersion=-1"],
    ...["dryRun=x", "force=true", "fieldManager=x", "tailLines=-1", "follow=true"],
    ...["fieldSelector=a=b", "fieldSelector=", "labelSelector=a in (b)"],
  );
  const value = fc.oneof(
    fc.json({ maxDepth: 4 }),
    fc
      .record({
        metadata: fc.oneof(fc.jsonValue(), fc.record({ name: fc.constantFrom("a", "b") })),
        spec: fc.jsonValue(),
        status: fc.jsonValue(),
      })
      .map((fields) => JSON.stringify(fields)),
  );
  const anything = fc.record({
    method: fc.constantFrom("GET", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"),
    path: fc
      .tuple(fc.array(part, { maxLength: 8 }), fc.array(query, { maxLength: 3 }))
      .map(([parts, queries]) => encodeURI(`/${parts.join("/")}?${queries.join("&")}`)),
    body: value,
    headers: fc
      .constantFrom("json", "merge-patch+json", "strategic-merge-patch+json", "apply-patch+yaml", "yaml")
      .map((type) => ({ "content-type": `application/${type}` })),
  });
  await fc.assert(
    fc.property(anything, async (testRequest) => {
      const answer = await sendRequest(testRequest);
      expect(answer?.status).toBeLessThan(500);
    }),
    { numRuns: 400 },
  );
  expect((await sendRequest({}))?.status).toBe(200);
});

describe("kubectl's requests before a write", () => {
  test("every kind supports server-side validation", async () => {
    const { paths } = JSON.parse((await sendRequest({ path: "/openapi/v3" }))?.text ?? "") as {
      readonly paths: Readonly<Record<string, { readonly serverRelativeURL: string }>>;
    };
    expect(Object.keys(paths)).toContain("apis/validatorswarm.io/v1alpha1");
    for (const { serverRelativeURL } of Object.values(paths)) {
      const document = JSON.parse((await sendRequest({ path: serverRelativeURL }))?.text ?? "") as {
        readonly paths: Readonly<
          Record<string, { readonly patch: { readonly parameters: readonly { name: string }[] } }>
        >;
      };
      for (const { patch } of Object.values(document.paths))
        expect(patch.parameters.map(({ name }) => name)).toContain("fieldValidation");
    }
  });
});
