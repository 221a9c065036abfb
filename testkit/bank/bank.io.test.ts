import { createServer } from "node:https";
import { expect, test } from "vitest";
import { issueCertificate, makeAuthority } from "../../lib/testing/certificates.ts";
import { listenLocally } from "../../lib/testing/free-port.ts";
import { openBank } from "./bank.ts";
import { judgeFeeds } from "./exactly-once.ts";

const report = (status: string) => ({ uetrs: ["P"], xml: `<GrpSts>${status}</GrpSts>` });
const settled = report("ACSC");
const delivered = { uetrs: ["P"], xml: "<IBAN>" };

test.each([
  [{}, [report("PDNG"), settled], [delivered, { ...delivered, uetrs: ["Q"] }]],
  [{ wrong: ["P was delivered 2 times"] }, [settled], [delivered, delivered]],
  [{ wrong: ["P was reported as settled 2 times"] }, [settled, settled], [delivered]],
  [{ wrong: ["P was rejected: <GrpSts>RJCT</GrpSts>"] }, [settled, report("RJCT")], [delivered]],
  [{ missing: ["P was not delivered"] }, [settled], [{ ...delivered, xml: "no details" }]],
  [{ missing: ["P was not reported as settled"] }, [report("PDNG")], [delivered]],
])("the feeds' judge finds %j", (faults, reports, deliveries) => {
  expect(judgeFeeds(["P"], reports, deliveries)).toEqual({ missing: [], wrong: [], ...faults });
});

test("a response that violates the OpenAPI document fails the call, and is not retried", async () => {
  const content = { "application/json": { schema: { type: "array" } } };
  const document = { paths: { "/accounts": { get: { responses: { 200: { content } } } } }, components: {} };
  const answers: [number, object][] = [
    [200, document],
    [200, []],
    [200, {}],
    [503, []],
  ];
  const authority = await makeAuthority();
  await using server = createServer(await issueCertificate(authority, "CN=gateway"), (_, response) => {
    const [status, body] = answers.shift()!;
    response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
  });
  const port = await listenLocally(server);
  const url = `https://127.0.0.1:${port}`;
  using bank = openBank({ bic: "QSWADEFFXXX", tls: { ca: authority.cert }, gateways: () => [url] });
  expect(await bank.get("/accounts")).toEqual([]);
  await expect(bank.get("/accounts")).rejects.toThrow("violates its schema");
  await expect(bank.get("/accounts")).rejects.toThrow("503 application/json is not in the OpenAPI document");
});
