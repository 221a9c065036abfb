/** The client certificate decides which institution calls, whatever a header says. */

import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { connect as connectHttp2 } from "node:http2";
import { type RequestOptions, request } from "node:https";
import { Code } from "@connectrpc/connect";
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from "vitest";
import { type Authority, type Issued, issueCertificate, makeAuthority } from "../../lib/testing/certificates.ts";
import { sharedFolder } from "../../lib/testing/temporary-folder.ts";
import { Feed, Outcome } from "../../protocol/proto/gateway/v1/gateway_pb.js";
import { SteppedSwarm } from "../../testkit/virtual-time/stepped-swarm.ts";
import type { Gateway } from "../gateway.ts";
import { openFeed, openSubmission } from "../testing/grpc-client.ts";
import { type Contract, readCheckedStatus } from "../testing/openapi-client.ts";
import { writeFile } from "../testing/pacs008-fixtures.ts";
import { accessFrom, startTlsGateway, type TlsGateway } from "../testing/tls-gateway.ts";

const folder = sharedFolder();
let swarm: SteppedSwarm;
let gateway: Gateway;
let served: TlsGateway;
let root: Authority;
let contract: Contract;

beforeAll(async () => {
  root = await makeAuthority();
  swarm = await SteppedSwarm.start({ access: accessFrom(root) });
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
  return { session, ended: closed.then(() => Promise.all([documents.status, feed.status])) };
}

test("gRPC refuses the callers that HTTP refuses", async () => {
  const statusOf = (issued: Partial<Issued>) =>
    openSubmission(openGrpc(issued), { "x-institution": "QSWADEFFXXX" }).status;
  expect(await statusOf({})).toBe(Code.Unauthenticated);
  expect(await statusOf(await issueCertificate(await makeAuthority(), "CN=QSWADEFFXXX"))).toBe(Code.PermissionDenied);
  expect(await statusOf(await issueCertificate(root, "CN=QSWDSESSXXX"))).toBe(Code.PermissionDenied);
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
  expect(await post({})).toBe(401);
  expect(await post(await issueCertificate(await makeAuthority(), "CN=QSWADEFFXXX"))).toBe(403);
});

test("metrics have the deadlines of the gateway, of a bank's authority and of its caller, and none of a stranger", async () => {
  // Forgets the callers of the other tests.
  gateway.metrics.sightings.list(Date.now(), () => false);
  await post(await issueCertificate(root, "CN=QSWADEFFXXX"));
  await post(await issueCertificate(await makeAuthority(), "CN=QSWDSESSXXX"));
  const due = (await gateway.metrics.scrape()).text.matchAll(
    /^deadline.*kind="(.+)",party="(.*)",name.*"due"\} (\d+)$/gm,
  );
  const daysLeft = Object.fromEntries(
    due.map(([, kind, party, time]) => [`${kind} ${party}`, Math.round((Number(time) - Date.now() / 1_000) / 86_400)]),
  );
  // All live for a year.
  expect(daysLeft).toMatchObject({
    "gateway-certificate ": 335,
    "bank-authority QSWADEFFXXX": 275,
    "bank-system QSWADEFFXXX": 335,
  });
  expect(daysLeft).not.toHaveProperty(["bank-system QSWDSESSXXX"]);
});
