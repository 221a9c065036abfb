import { once } from "node:events";
import { createServer, request } from "node:http";
import { expect, onTestFinished, test, vi } from "vitest";
import { listenLocally } from "../../lib/testing/free-port.ts";
import { asSender, harness } from "../testing/harness.ts";
import { fetchChecked, loadContract, readCheckedStatus } from "../testing/openapi-client.ts";
import { writeFile } from "../testing/pacs008-fixtures.ts";

const it = harness();

test("the OpenAPI document has security schemes, and a schema for every response", async () => {
  const served = await (await it.get("/openapi.json")).text();
  const { openapi, components, paths } = JSON.parse(served);
  expect([openapi, components.securitySchemes.clientCertificate.type]).toEqual(["3.1.0", "mutualTLS"]);
  expect(Object.keys(paths)).toHaveLength(25);
  expect(paths["/iso20022"].post).toHaveProperty(["requestBody", "content", "application/xml"]);
  expect(paths["/iso20022"].post).toHaveProperty("responses.429.headers.retry-after");
  const contract = await loadContract(it.base);
  for (const path in paths)
    for (const method in paths[path])
      for (const [status, { content = {} }] of Object.entries<{ content: object }>(paths[path][method].responses))
        for (const type of Object.keys(content))
          expect(() => contract(method, path, Number(status), type)("null")).toThrow("violates its schema");
});

test.each([
  ["/institutions", 200, "application/json", { institutions: 1 }, "must be array"],
  ["/institutions", 200, "application/json", { institutions: [], more: 1 }, "additional properties"],
  ["/institutions", 418, "application/json", {}, "not in the OpenAPI document"],
  ["/unknown", 200, "application/json", {}, "not in the OpenAPI document"],
  ["/institutions/A/feed", 200, "application/x-ndjson", { cursor: "1" }, "required property"],
])("the test client rejects %s %i %s %j", async (path, status, type, body, error) => {
  await loadContract(it.base);
  const faulty = createServer((_, response) =>
    response.writeHead(status, { "content-type": type }).end(`${JSON.stringify(body)}\n`),
  );
  onTestFinished(() => void faulty.close());
  const port = await listenLocally(faulty);
  const answer = fetchChecked(`http://127.0.0.1:${port}${path}`);
  await expect(answer.then((response) => response.text())).rejects.toThrow(error);
});

test("a request with a foreign Host or Origin makes no payment", async () => {
  const contract = await loadContract(it.base);
  const post = async (headers: Record<string, string>) => {
    const call = request(`${it.base}/iso20022`, { method: "POST", headers: { ...asSender, ...headers } });
    const [response] = await once(call.end(writeFile()), "response");
    return readCheckedStatus(contract, "POST", "/iso20022", response);
  };
  expect([await post({ host: "evil.example" }), await post({ origin: "https://evil.example" })]).toEqual([403, 403]);
  expect(it.swarm.submissions).toEqual([]);
  expect(await post({ host: "localhost:50123" })).toBe(202);
});

test("invalid parameters are named, and execute nothing", async () => {
  for (const query of ["limit=0", "limit=1.5", "wait=61", "wait=x", "follow=yes"]) {
    const answer = await it.get(`/institutions/QSWADEFFXXX/feed?${query}`);
    expect(await answer.json()).toEqual({
      status: 400,
      detail: expect.stringMatching(`^\`${query.split("=")[0]}\`: `),
    });
  }
  expect(await (await it.post(writeFile(), asSender, "?dryrun")).json()).toMatchObject({
    detail: "nothing was executed: the only parameters here are `wait` and `dry-run`, alone or `true`",
  });
  expect((await it.post(writeFile(), { ...asSender, "x-atomicity": "all" })).status).toBe(400);
  expect((await it.post(writeFile(), asSender, "?dry-run&dry-run")).status).toBe(400);
  expect((await it.post(writeFile(), { ...asSender, "content-type": "?" })).status).toBe(415);
  expect(it.swarm.submissions).toEqual([]);
});

test("a message id with reserved characters is found at its location", async () => {
  const messageId = "A/B?C:D+E %2F#;";
  const { headers } = await it.post(writeFile({ messageId }));
  expect(await (await it.get(headers.get("location")!)).json()).toMatchObject({ messageId });
});

test("an internal error is a 500 that does not reveal its cause", async () => {
  vi.spyOn(it.gateway.store, "find").mockRejectedValueOnce(new Error("secret"));
  vi.spyOn(it.gateway.metrics, "scrape").mockRejectedValueOnce(new Error("secret"));
  for (const path of ["/messages/A", "/metrics"])
    expect(await (await it.get(path)).json()).toEqual({ status: 500, detail: expect.not.stringContaining("secret") });
});
