import { once } from "node:events";
import { createServer, request } from "node:http";
import { expect, onTestFinished, test, vi } from "vitest";
import { listenLocally } from "../../lib/testing/free-port.ts";
import { asSender, harness, statusesIn } from "../testing/harness.ts";
import { fetchChecked, loadContract, readCheckedStatus } from "../testing/openapi-client.ts";
import { uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";

const it = harness();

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
  expect(await post({ host: "localhost:50123" })).toBe(200);
});

test("invalid parameters are named, and execute nothing", async () => {
  for (const query of [
    "limit=0",
    "limit=1.5",
    "wait=61",
    "wait=x",
    "wait=",
    "from=0&from=0",
    "cursor=0",
    "follow=yes",
  ]) {
    const answer = await it.get(`/institutions/QSWADEFFXXX/feed?${query}`);
    expect(await answer.json()).toEqual({
      status: 400,
      detail: expect.stringMatching(`^\`${query.split("=")[0]}\`: `),
    });
  }
  expect(await (await it.post(writeFile(), asSender, "?dryrun")).json()).toMatchObject({
    detail: "nothing was executed: `dryrun`: unknown; this operation takes `dry-run`, `wait`",
  });
  expect((await it.post(writeFile(), { ...asSender, "x-atomicity": "all" })).status).toBe(400);
  expect((await it.post(writeFile(), asSender, "?dry-run&dry-run")).status).toBe(400);
  expect((await it.post(writeFile(), { ...asSender, "content-type": "?" })).status).toBe(415);
  expect(it.swarm.submissions).toEqual([]);
});

test("every operation of a bank refuses a parameter that it does not know", async () => {
  const { paths } = await (await it.get("/openapi.json")).json();
  const own = Object.keys(paths).filter(
    (path) => !["Service", "Desk", "Approvals", undefined].includes(paths[path].get?.tags[0]),
  );
  expect(own.length).toBeGreaterThan(15);
  for (const path of own) {
    const answer = await it.get(`${path.replace(/{\w+}/, "QSWADEFFXXX")}?since=1`);
    expect(await answer.json(), path).toEqual({ status: 400, detail: expect.stringContaining("`since`: unknown") });
  }
});

test.each([
  ["", "json"],
  ["*/*", "json"],
  ["application/json, application/xml, application/problem+json", "json"],
  ["application/xml;q=0", "json"],
  ["Text/XML", "xml"],
  ["application/xml, application/problem+json", "xml"],
  ["application/json; q=0.5, application/xml", "xml"],
])("Accept: %j gets reports in %s", async (accept, format) => {
  const answers = [
    await it.post(writeFile(), { ...asSender, accept }),
    await it.get("/messages/FILE-1", undefined, { accept }),
  ];
  for (const { headers } of answers) expect(headers.get("content-type")).toContain(`application/${format}`);
});

test("a status has an operation that is always XML", async () => {
  await it.post(writeFile());
  for (const path of ["/messages/FILE-1", `/payments/${uetrAt(1)}`])
    expect(await statusesIn(await it.get(`${path}/document`))).toBe("ACSC");
});

test("a message id with reserved characters is found at its location", async () => {
  const messageId = "A/B?C:D+E %2F#;";
  const { headers } = await it.post(writeFile({ messageId }));
  expect(await (await it.get(headers.get("location")!)).json()).toMatchObject({ messageId });
});

test("an internal error is a 500 that does not reveal its cause", async () => {
  vi.spyOn(it.gateway.messages, "find").mockRejectedValueOnce(new Error("secret"));
  const answer = await it.get("/messages/A");
  expect(await answer.json()).toEqual({ status: 500, detail: expect.not.stringContaining("secret") });
});

test("the banks' port has no metrics, and its probes name no bank", async () => {
  const [payer, third] = ["QSWADEFFXXX", "QSWCSGSGXXX"];
  await it.post(writeFile());
  vi.spyOn(it.gateway, "withoutKey").mockReturnValue([payer]);
  expect([await it.metrics(), it.warnings()]).toEqual([expect.stringContaining(payer), expect.stringContaining(payer)]);
  expect((await it.get("/metrics", third)).status).toBe(404);
  expect(await (await it.get("/readyz", third)).text()).toBe("ready\n");
  vi.spyOn(it.gateway, "writerNotReady").mockReturnValue(`the netting journals of ${payer} cannot be opened`);
  const unready = await it.get("/readyz", third);
  expect([unready.status, await unready.text()]).toEqual([503, expect.not.stringContaining(payer)]);
});
