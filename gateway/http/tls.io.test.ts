/** The client certificate decides which institution calls, whatever a header says. */

import { once } from "node:events";
import { rm, writeFile as writeToDisk } from "node:fs/promises";
import type { IncomingMessage } from "node:http";
import { connect as connectHttp2 } from "node:http2";
import { type RequestOptions, request } from "node:https";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { connect, type TLSSocket } from "node:tls";
import { Code } from "@connectrpc/connect";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import {
  type Authority,
  createCrl,
  type Issued,
  issueCertificate,
  makeAuthority,
} from "../../lib/testing/certificates.ts";
import { sharedFolder } from "../../lib/testing/temporary-folder.ts";
import { Feed, Outcome } from "../../protocol/proto/gateway/v1/gateway_pb.js";
import { SteppedSwarm } from "../../testkit/virtual-time/stepped-swarm.ts";
import type { Gateway } from "../gateway.ts";
import { openFeed, openSubmission } from "../testing/grpc-client.ts";
import { type Contract, readCheckedStatus } from "../testing/openapi-client.ts";
import { writeFile } from "../testing/pacs008-fixtures.ts";
import { startTlsGateway, type TlsGateway } from "../testing/tls-gateway.ts";

const folder = sharedFolder();
let swarm: SteppedSwarm;
let gateway: Gateway;
let served: TlsGateway;
let root: Authority;
let contract: Contract;

beforeAll(async () => {
  swarm = await SteppedSwarm.start();
  root = await makeAuthority();
  served = await startTlsGateway(folder, swarm, root, 10);
  ({ gateway, contract } = served);
});

afterAll(async () => {
  await served.close();
  await swarm.close();
});

async function send(options: RequestOptions, body?: string): Promise<IncomingMessage> {
  const { port } = served;
  const call = request({ host: "127.0.0.1", port, ca: root.cert, agent: false, ...options });
  // The gateway may close the connection after an early response.
  call.on("error", () => {});
  return (await once(call.end(body), "response"))[0];
}

/** Returns the answer's status, or `refused` when the TLS handshake fails. */
function post(issued: Partial<Issued>, more: Record<string, string> = {}): Promise<number | "refused"> {
  const headers = { "content-type": "application/xml", ...more };
  return send({ path: "/iso20022", method: "POST", headers, servername: "", ...issued }, writeFile()).then(
    (response) => readCheckedStatus(contract, "POST", "/iso20022", response),
    () => "refused",
  );
}

test("a client with a certificate may use any host name", async () => {
  expect(await post(await issueCertificate(root, "CN=QSWADEFFXXX"), { host: "pay.example" })).toBe(200);
});

test("a web page cannot pay with the certificate that its browser holds", async () => {
  const origin = "https://evil.example";
  expect(await post(await issueCertificate(root, "CN=QSWADEFFXXX"), { origin })).toBe(403);
});

test("the registered certificate authenticates its institution", async () => {
  expect(await post(await issueCertificate(root, "CN=QSWADEFFXXX"))).toBe(200);
});

test("another institution's certificate does not send this one's file, whatever the header says", async () => {
  const stockholm = await issueCertificate(root, "CN=QSWDSESSXXX");
  expect(await post(stockholm)).toBe(422);
  expect(await post(stockholm, { "x-institution": "QSWADEFFXXX" })).toBe(403);
});

test("a certificate of several institutions authenticates the one that the header names, otherwise none", async () => {
  const { directory } = gateway;
  const institutions = new Map(directory()!.institutions);
  for (const [index, one] of institutions) institutions.set(index, { ...one, certificateSubject: "CN=all" });
  const shared = { ...directory()!, institutions };
  Object.assign(gateway, { directory: () => shared });
  const all = await issueCertificate(root, "CN=all");
  const named = (bic: string) => post(all, { "x-institution": bic });
  expect([await named("QSWADEFFXXX"), await named("QSWDSESSXXX")]).toEqual([200, 422]);
  expect([await post(all), await named("QSWDSES")]).toEqual([401, 401]);
  // A feed's path names the institution.
  const path = "/institutions/QSWDSESSXXX/feed";
  expect(await readCheckedStatus(contract, "GET", path, await send({ path, ...all }))).toBe(200);
  Object.assign(gateway, { directory });
});

function openGrpc(issued: Partial<Issued>) {
  const session = connectHttp2(`https://127.0.0.1:${served.grpcPort}`, { ca: root.cert, ...issued });
  onTestFinished(() => session.destroy());
  return session.on("error", () => {});
}

/** Opens a stream of each kind. `ended` resolves with the gRPC statuses when the HTTP stream has ended too. */
async function openStreams(issued: Issued) {
  const session = openGrpc(issued);
  const [documents, feed] = [openSubmission(session), openFeed(session, Feed.REPORTS)];
  expect(await documents.ask({ xml: writeFile() })).toMatchObject({ outcome: Outcome.ACCEPTED });
  await feed.next();
  const followed = await send({ path: "/institutions/QSWADEFFXXX/feed?follow=true", ...issued });
  expect(followed.statusCode).toBe(200);
  const closed = new Promise((resolve) => followed.resume().on("close", resolve));
  return { session, documents, ended: closed.then(() => Promise.all([documents.status, feed.status])) };
}

test("gRPC refuses the callers that HTTP refuses", async () => {
  const statusOf = (issued: Partial<Issued>) =>
    openSubmission(openGrpc(issued), { "x-institution": "QSWADEFFXXX" }).status;
  expect(await statusOf({})).toBe("cut");
  expect(await statusOf(await issueCertificate(await makeAuthority(), "CN=QSWADEFFXXX"))).toBe("cut");
  expect(await statusOf(await issueCertificate(root, "CN=QSWDSESSXXX"))).toBe(Code.PermissionDenied);
});

test("open streams end when their subject is registered for another institution", async () => {
  const { documents, ended } = await openStreams(await issueCertificate(root, "CN=QSWADEFFXXX"));
  const institutions = new Map(gateway.directory()!.institutions);
  for (const [index, one] of institutions)
    institutions.set(index, { ...one, certificateSubject: index === 1 ? "CN=QSWADEFFXXX" : "" });
  const changed = { ...gateway.directory()!, institutions };
  using _ = vi.spyOn(gateway, "directory").mockReturnValue(changed);
  await expect(documents.ask({ xml: writeFile() })).rejects.toThrow();
  expect(await ended).toEqual([Code.PermissionDenied, Code.PermissionDenied]);
});

test("open streams and their connections end when the certificate expires", async () => {
  const { session, ended } = await openStreams(await issueCertificate(root, "CN=QSWADEFFXXX"));
  const [goaway, later] = [once(session, "goaway"), Date.now() + 367 * 86_400_000];
  using _ = vi.spyOn(Date, "now").mockReturnValue(later);
  expect(await ended).toEqual([Code.Unauthenticated, Code.Unauthenticated]);
  await goaway;
});

test("an unregistered subject is refused", async () => {
  expect(await post(await issueCertificate(root, "CN=unknown"))).toBe(403);
});

test("a missing certificate, or another authority's, is refused", async () => {
  expect(await post({})).toBe("refused");
  expect(await post(await issueCertificate(await makeAuthority(), "CN=QSWADEFFXXX"))).toBe("refused");
});

test("the CA next to the banks' keys overrides the one in the configuration", async () => {
  const [banks, name] = [await makeAuthority(), "CN=QSWADEFFXXX"];
  const [real, forged] = [await issueCertificate(banks, name), await issueCertificate(root, name)];
  const file = join(folder, "clients-ca.crt");
  await writeToDisk(file, banks.cert);
  while ((await post(real)) === "refused");
  expect([await post(real), await post(forged)]).toEqual([200, "refused"]);
  await rm(file);
  while ((await post(forged)) === "refused");
});

test("metrics report when a certificate's renewal is overdue, two days before expiry, or a revocation list's", async () => {
  const gone = await issueCertificate(root, "CN=gone");
  vi.spyOn(Date, "now").mockReturnValueOnce(Date.now() - 9 * 86_400_000);
  const lists = [await createCrl(root, gone), await createCrl(root, gone)];
  const hoursLeft = async () => {
    const { values } = await gateway.metrics.gateway_tls_overdue_timestamp_seconds.get();
    return values.map(({ labels, value }) => [labels.file, Math.round((value - Date.now() / 1_000) / 3_600)]);
  };
  const before = await hoursLeft();
  await writeToDisk(join(folder, "ca.pem"), [root.cert, ...lists].join("\n"));
  while (`${await hoursLeft()}` === `${before}`) await new Promise((resolve) => setImmediate(resolve));
  expect([before, await hoursLeft()]).toEqual([
    [
      ["certificate", 363 * 24],
      ["revocation-list", Number.POSITIVE_INFINITY],
    ],
    // Lists of these tests live for two days, of which one is over.
    [
      ["certificate", 363 * 24],
      ["revocation-list", 22],
    ],
  ]);
  // The older, expired list blocks no client.
  expect(await post(await issueCertificate(root, "CN=unknown"))).toBe(403);
});

test("a revoked certificate is refused, and its open connections are closed", async () => {
  const [lost, kept] = await Promise.all([
    issueCertificate(root, "CN=QSWADEFFXXX"),
    issueCertificate(root, "CN=QSWDSESSXXX"),
  ]);
  const { port } = served;
  const connections = [lost, kept].map((issued) => connect({ host: "127.0.0.1", port, ca: root.cert, ...issued }));
  await Promise.all(connections.map((socket) => once(socket, "secureConnect")));
  const [cutOff, open] = connections as [TLSSocket, TLSSocket];
  cutOff.on("error", () => {});
  const { ended } = await openStreams(lost);
  await writeToDisk(join(folder, "ca.pem"), `${root.cert}\n${await createCrl(root, lost)}`);
  while ((await post(lost)) !== "refused");
  expect(await post(kept)).toBe(422);
  expect(await Promise.race([ended, delay(20_000, "open", { ref: false })])).toEqual(["cut", "cut"]);
  await expect.poll(() => cutOff.destroyed, { timeout: 20_000 }).toBe(true);
  expect(open.destroyed).toBe(false);
  open.destroy();
  expect(await openSubmission(openGrpc(lost)).status).toBe("cut");
});
