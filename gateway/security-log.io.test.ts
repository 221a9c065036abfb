/** What the security log says of real connections. The harness's own log is silent, which must not silence this one. */
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { connect as connectHttp2 } from "node:http2";
import { type RequestOptions, request } from "node:https";
import { connect as connectTcp } from "node:net";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { gunzipSync } from "node:zlib";
import { Code } from "@connectrpc/connect";
import { expect, onTestFinished, test } from "vitest";
import { type Issued, issueCertificate, makeAuthority } from "../lib/testing/certificates.ts";
import { temporaryFolder } from "../lib/testing/temporary-folder.ts";
import { toHex } from "../protocol/codec/binary-reader-writer.ts";
import { parseMessage } from "../protocol/codec/payment-message.ts";
import { unwrap } from "../protocol/codec/testing/unwrap.ts";
import { Feed } from "../protocol/proto/gateway/v1/gateway_pb.js";
import { SteppedSwarm } from "../testkit/virtual-time/stepped-swarm.ts";
import { permissions } from "./api/permissions.ts";
import { BANKS } from "./testing/directory-fixture.ts";
import { openFeed, openSubmission } from "./testing/grpc-client.ts";
import { until } from "./testing/harness.ts";
import { uetrAt, writeFile } from "./testing/pacs008-fixtures.ts";
import { startTlsGateway } from "./testing/tls-gateway.ts";

const [bank, , , rival] = BANKS;
const root = await makeAuthority();
const [system, clerk] = [await issueCertificate(root, "CN=system"), await issueCertificate(root, "CN=clerk")];
const access = {
  authorities: [{ name: "ca", certificate: root.cert }],
  principals: [
    { name: "system", roles: ["read" as const, "pay" as const], subjects: ["CN=system"] },
    { name: "clerk", roles: ["read" as const], subjects: ["CN=clerk"] },
  ],
};

function factsOf({ cert }: Issued) {
  const { subject, serialNumber, fingerprint256 } = new X509Certificate(cert);
  const fingerprint = fingerprint256.replaceAll(":", "").toLowerCase();
  return { subject, serial: serialNumber, fingerprint, address: "127.0.0.1" };
}

async function start() {
  const swarm = await SteppedSwarm.start({ access: { [bank]: access } });
  const served = await startTlsGateway(temporaryFolder(), swarm, root);
  onTestFinished(() => served.close().then(() => swarm.close()));
  async function open(issued: Partial<Issued>, path: string, options: RequestOptions = {}, body?: string) {
    const call = request(served.url + path, { ca: root.cert, agent: false, ...issued, ...options });
    return (await once(call.on("error", () => {}).end(body), "response"))[0];
  }
  function connect(issued: Issued, port = served.grpcPort) {
    const session = connectHttp2(`https://127.0.0.1:${port}`, { ca: root.cert, ...issued }).on("error", () => {});
    onTestFinished(() => session.destroy());
    return session;
  }
  /** Returns the lines since the last call. */
  function lines() {
    served.gateway.security.flushAll();
    return served.logged.splice(0).filter(({ msg }) => msg === "security");
  }
  const call = async (...args: Parameters<typeof open>) => text(await open(...args));
  const post = (issued: Issued, body: string, query = "") =>
    call(issued, `/iso20022${query}`, { method: "POST" }, body);
  return { swarm, served, open, call, post, connect, lines };
}

test("every refusal is named and counted", async () => {
  const { served, call, post, connect, lines } = await start();
  const forged = await issueCertificate(await makeAuthority(), "CN=system");
  const refused = (status: number, operation: string, more: object) => ({
    outcome: "refused",
    status,
    operation,
    ...more,
  });
  await call(forged, "/accounts");
  await call({}, "/accounts");
  await call(system, `/institutions/${rival}/feed`);
  await call(system, "/accounts", { headers: { origin: "https://evil.example" } });
  await post(clerk, writeFile());
  expect(await openSubmission(connect(clerk)).status).toBe(Code.PermissionDenied);
  expect(await openFeed(connect(forged), Feed.REPORTS).status).toBe(Code.PermissionDenied);
  await once(connectTcp(served.port, "127.0.0.1").end("GET / HTTP/1.1\r\n\r\n").resume(), "close");
  while (served.quotas.requests.tryAcquire(bank, 1));
  await call(clerk, "/accounts");

  const written = lines();
  const lacksRole = { bank, principal: "clerk", ...factsOf(clerk), reason: expect.stringContaining("needs the role") };
  expect(written).toMatchObject([
    refused(403, "GET /accounts", factsOf(forged)),
    refused(401, "GET /accounts", { address: "127.0.0.1" }),
    refused(403, "GET /institutions/:bic/feed", { bank, principal: "system", ...factsOf(system) }),
    refused(403, "GET /accounts", { principal: "system", reason: expect.stringContaining("web pages") }),
    refused(403, "POST /iso20022", lacksRole),
    refused(403, "gRPC SubmitDocuments", lacksRole),
    refused(403, "gRPC WatchFeed", factsOf(forged)),
    { outcome: "refused", operation: "connect", reason: "ERR_SSL_HTTP_REQUEST", address: "127.0.0.1" },
    refused(429, "GET /accounts", { principal: "clerk" }),
  ]);
  expect(written[0]).not.toHaveProperty("principal");
  const { text: metrics } = await served.gateway.metrics.scrape();
  expect(metrics.match(/(?<=^gateway_access_refusals_total\{kind=).*/gm)?.join()).toBe(
    '"connection"} 1,"certificate"} 1,"permission"} 6,"quota"} 1,"unconfirmed"} 0',
  );
});

test("each payment is listed under its id in the ledger, over HTTP/1.1, HTTP/2 and gRPC, and a dry run is not", async () => {
  const { swarm, served, post, connect, lines } = await start();
  const file = (n: number) =>
    writeFile({ messageId: `F-${n}`, payments: [{ uetr: uetrAt(n), transactionId: `T-${n}` }] });
  await post(system, file(9), "?dry-run");
  await post(system, file(1));
  await text(connect(system, served.port).request({ ":method": "POST", ":path": "/iso20022" }).end(file(2)));
  await openSubmission(connect(system)).ask({ xml: file(3) });
  const ids = swarm.submissions.map(({ message }) =>
    toHex(unwrap(parseMessage(message)).header.messageIdHash).slice(0, 32),
  );
  const listed = lines().filter(({ outcome }) => outcome === "submitted");
  const operations = ["POST /iso20022", "POST /iso20022", "gRPC SubmitDocuments"];
  expect(listed.toSorted((a, b) => ids.indexOf(String(a["ids"])) - ids.indexOf(String(b["ids"])))).toMatchObject(
    operations.map((operation, at) => ({ operation, ids: [ids[at]], bank, principal: "system", ...factsOf(system) })),
  );
});

test("every route is recorded by its pattern, and nothing of a request's path, query or document is", async () => {
  const { call, post, lines } = await start();
  const routes = Object.keys(permissions).filter((row) => /^(GET|POST) /.test(row) && permissions[row] !== "anyone");
  for (const route of routes) {
    const [method, path = ""] = route.split(" ");
    await call(system, `${path.replace(":bic", bank).replaceAll(/:\w+/g, "Mustermann")}?Mustermann=1`, { method });
  }
  await call(system, "/Mustermann");
  await call(system, "/readyz");
  expect(lines().map(({ operation }) => operation)).toEqual([...routes, "unknown"]);

  await post(system, writeFile({ messageId: "Mustermann" }));
  await post(system, "<Mustermann/>");
  for (const path of [
    "/payments?reference=Mustermann",
    "/messages/Mustermann",
    "/messages/Mustermann2",
    "/accounts?Mustermann",
  ])
    await call(system, path);
  const written = JSON.stringify(lines());
  expect(written).toContain("GET /payments");
  expect(written).not.toMatch(/Mustermann|7d3c5a10|DE\d\d/);
});

test("a stream is recorded when it opens, and again when a revocation ends it", async () => {
  const { swarm, served, open, connect, lines } = await start();
  const followed = text(await open(clerk, `/institutions/${bank}/feed?follow=true`));
  const watched = openFeed(connect(clerk), Feed.DELIVERIES);
  await watched.next();
  const operations = ["GET /institutions/:bic/feed", "gRPC WatchFeed"];
  const who = { principal: "clerk", ...factsOf(clerk) };
  expect(lines()).toMatchObject(operations.map((operation) => ({ outcome: "answered", operation, ...who })));

  await swarm.govern({ kind: "revoke-access", bic: bank, names: ["clerk"] });
  served.gateway.refreshDirectory();
  await Promise.all([followed, watched.status]);
  const ends = lines().toSorted(
    (a, b) => operations.indexOf(`${a["operation"]}`) - operations.indexOf(`${b["operation"]}`),
  );
  expect(ends).toMatchObject(operations.map((operation) => ({ outcome: "refused", operation, ...who })));
});

test("a stopping gateway has filed every line with the archiver", async () => {
  const { swarm, served, call, post } = await start();
  const folder = temporaryFolder();
  const { url } = await swarm.startArchive(folder);
  served.gateway.useValidators({ validators: swarm.validators, archives: [{ url }] });
  await until(() => served.gateway.recent.height === swarm.height);
  await post(system, writeFile());
  for (let n = 0; n < 3; n++) await call(clerk, "/accounts");
  await served.close();

  const files = readdirSync(join(folder, "security-log"), { recursive: true, encoding: "utf8" });
  const filed = files
    .filter((name) => name.endsWith(".jsonl.gz"))
    .flatMap((name) =>
      gunzipSync(readFileSync(join(folder, "security-log", name)))
        .toString()
        .trimEnd()
        .split("\n"),
    )
    .map((line) => JSON.parse(line))
    .sort((a, b) => a.number - b.number);
  expect(filed).toMatchObject([
    { number: 1, outcome: "submitted", ...factsOf(system) },
    { number: 2, operation: "POST /iso20022", status: 200 },
    { number: 3, principal: "clerk", count: 1 },
    { number: 4, principal: "clerk", count: 2 },
  ]);
});
