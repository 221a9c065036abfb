/** A bank owns its access: two gateways, real certificates, and nothing but the chain to say which of them count. */

import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { type ClientHttp2Session, type ClientHttp2Stream, connect } from "node:http2";
import { text } from "node:stream/consumers";
import { Code } from "@connectrpc/connect";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import {
  type Authority,
  type Issued,
  issueCertificate,
  makeAuthority,
  systemAccess,
} from "../../lib/testing/certificates.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { keyHashOf } from "../../protocol/bank-certificates.ts";
import type { ActionDocument } from "../../protocol/ledger/state/governance/action.ts";
import { bankRoles } from "../../protocol/ledger/state/institutions/access.ts";
import { Feed, Outcome } from "../../protocol/proto/gateway/v1/gateway_pb.js";
import type { Script } from "../../testkit/virtual-time/lying-proxy.ts";
import { SteppedSwarm } from "../../testkit/virtual-time/stepped-swarm.ts";
import { BANKS } from "../testing/directory-fixture.ts";
import { openFeed, openSubmission } from "../testing/grpc-client.ts";
import { catchUp, until } from "../testing/harness.ts";
import { writeStatusRequest } from "../testing/instant-fixtures.ts";
import { uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";
import { startTlsGateway, type TlsGateway } from "../testing/tls-gateway.ts";

const [bic, , , rival] = BANKS;
const SYSTEM = "CN=payments";
const REPORTS = `/institutions/${bic}/reports`;
let swarm: SteppedSwarm;
let gateways: TlsGateway[];
let [server, own, rivals]: Authority[] = [];

beforeEach(async () => {
  // The banks' authorities have the same name, so only their keys tell them apart.
  [server, own, rivals] = await Promise.all(["CN=server", "CN=bank", "CN=bank"].map((name) => makeAuthority(name)));
  const { authorities, principals } = systemAccess(own!.cert, SYSTEM);
  const people = bankRoles.map((role) => ({ name: role, roles: [role], subjects: [`CN=${role}`] }));
  const access = {
    [bic]: { authorities, principals: [...principals, ...people] },
    [rival]: systemAccess(rivals!.cert, "CN=rival"),
  };
  swarm = await SteppedSwarm.start({ access });
  gateways = await Promise.all([0, 1].map(() => startTlsGateway(temporaryFolder(), swarm, server!)));
});

afterEach(async () => {
  await Promise.all(gateways.map(({ close }) => close()));
  await swarm.close();
});

function open({ cert, key }: Issued, port = gateways[0]!.port): ClientHttp2Session {
  const session = connect(`https://127.0.0.1:${port}`, { ca: server!.cert, cert, key });
  onTestFinished(() => session.destroy());
  return session.on("error", () => {});
}

const as = async (subject: string, issuer = own!) => open(await issueCertificate(issuer, subject));
const get = (session: ClientHttp2Session, path: string, headers = {}) =>
  session.request({ ":path": path, ...headers }).on("error", () => {});
const begin = (session: ClientHttp2Session, path = "/iso20022") => get(session, path, { ":method": "POST" });
const statusOf = async (stream: ClientHttp2Stream) => (await once(stream.resume(), "response"))[0][":status"];
const payment = (n: number) => writeFile({ messageId: `F-${n}`, payments: [{ uetr: uetrAt(n) }] });
const pay = (session: ClientHttp2Session, n = 1) => statusOf(begin(session).end(payment(n)));
const closing = (stream: ClientHttp2Stream) => new Promise((resolve) => stream.once("close", resolve));

async function govern(action: ActionDocument): Promise<void> {
  await swarm.govern(action);
  await catchUp(gateways[0]!.gateway, swarm);
}

test("only a bank's own authority can issue a certificate that pays for it", async () => {
  const selfSigned = await makeAuthority(SYSTEM);
  const intermediate = await makeAuthority("CN=below", own);
  const below = await issueCertificate(intermediate, SYSTEM);
  const forgers = [
    await as(SYSTEM, rivals),
    await as(SYSTEM, server),
    open(selfSigned),
    open({ ...below, cert: `${below.cert}\n${intermediate.cert}` }),
  ];
  expect(await Promise.all(forgers.map((each) => pay(each)))).toEqual([403, 403, 403, 403]);
  expect(swarm.submissions).toEqual([]);
  expect(await pay(await as(SYSTEM))).toBe(200);
});

test("a system that names its authority gets no certificate from the bank's other one", async () => {
  const staff = await makeAuthority("CN=staff");
  await govern({
    kind: "grant-access",
    bic,
    authorities: [
      { name: "staff", certificate: staff.cert },
      { name: "systems", certificate: own!.cert },
    ],
    principals: [{ name: "payments", roles: ["pay"], subjects: [SYSTEM], authorities: ["systems"] }],
  });
  expect([await pay(await as(SYSTEM, staff)), await pay(await as(SYSTEM))]).toEqual([403, 200]);
  expect(await statusOf(get(await as("CN=read", staff), REPORTS))).toBe(200);
});

test("a thief who holds all of a bank's quotas keeps no other key from its policy or from a rejection", async () => {
  const [thief, owner, approver] = [await as(SYSTEM), await as(SYSTEM), await as("CN=approve")];
  const { requests, waiting, streams, reservedRequests, reservedStreams } = gateways[0]!.quotas;
  for (const quota of [requests, waiting, streams]) while (quota.tryAcquire(bic, 1));
  const policy = `/institutions/${bic}/policy`;
  const stalled = Array.from({ length: 40 }, () => begin(thief, policy));
  await closing(stalled.at(-1)!);
  await until(() => reservedRequests(bic).used === 4);
  expect(await statusOf(get(owner, policy))).toBe(200);
  expect(await statusOf(begin(owner, policy).end("no order"))).toBe(400);
  expect(await statusOf(begin(approver, `/approvals/${"0".repeat(32)}/reject`).end())).toBe(404);
  await expect(statusOf(get(owner, REPORTS))).rejects.toThrow("REFUSED_STREAM");
  thief.destroy();
  await until(() => reservedRequests(bic).used + reservedStreams(bic).used === 0);
});

test("a lagging validator and one that echoes it do not readmit a revoked system", async () => {
  const [session, { gateway }] = [await as(SYSTEM), gateways[0]!];
  let old: Promise<object> | undefined;
  const lagging: Script = {
    getDirectory(request, truth) {
      if (request.onlyPoliciesDigest) return truth();
      old ??= truth();
      return old;
    },
  };
  for (const seat of ["a", "b"]) swarm.scripts.set(seat, lagging);
  gateway.refreshDirectory();
  await until(() => old !== undefined);
  await old;
  await govern({ kind: "revoke-access", bic, names: ["payments"] });
  for (const seat of ["c", "d"]) swarm.scripts.set(seat, { getDirectory: () => Promise.reject(new Error("down")) });
  await until(() => gateway.notReady() !== undefined);
  expect(await statusOf(get(session, "/institutions"))).toBe(403);
});

test("a bank that names the other half of a rival's certificate neither takes it over nor breaks it", async () => {
  const [issued, selfSigned] = [await issueCertificate(own!, SYSTEM), await makeAuthority("CN=teller")];
  const keysOf = ({ cert }: Issued) => [keyHashOf(new X509Certificate(cert))];
  await govern({ kind: "grant-access", bic, principals: [{ name: "t", roles: ["pay"], keys: keysOf(selfSigned) }] });
  const authorities = [
    { name: "copied", certificate: selfSigned.cert },
    { name: "broken", certificate: "-----BEGIN CERTIFICATE-----AAAA-----END CERTIFICATE-----" },
  ];
  const principals = [{ name: "x", roles: ["pay" as const], keys: keysOf(issued), subjects: ["CN=teller"] }];
  await govern({ kind: "grant-access", bic: rival, authorities, principals });
  expect([await pay(open(issued), 1), await pay(open(selfSigned), 2)]).toEqual([200, 200]);
  expect(await statusOf(get(await as("CN=rival", rivals), "/institutions"))).toBe(200);
});

test("a certificate that governance lets two banks share must name one", async () => {
  await govern({ kind: "grant-access", bic: rival, ...systemAccess(own!.cert, SYSTEM) });
  const session = await as(SYSTEM);
  const asked = [{}, { "x-institution": rival }, { "x-institution": BANKS[1] }].map((headers) =>
    get(session, "/accounts", headers),
  );
  expect(await Promise.all([...asked, get(session, REPORTS)].map(statusOf))).toEqual([401, 200, 403, 200]);
});

test("each role does its own part, and a document gives no more than its route", async () => {
  const done: Record<string, string[]> = {};
  for (const [n, role] of bankRoles.entries()) {
    const session = await as(`CN=${role}`);
    const tries = {
      submit: begin(session).end(payment(n)),
      withdraw: begin(session, "/iso20022/withdrawals").end(payment(n + 10)),
      ask: begin(session).end(writeStatusRequest({ messageId: `F-${n}` })),
      feed: get(session, REPORTS),
      desk: get(session, "/desk/participants"),
    };
    const statuses = await Promise.all(Object.values(tries).map(statusOf));
    done[role] = Object.keys(tries).filter((_, at) => statuses[at] !== 403);
  }
  expect(done).toEqual({
    read: ["feed"],
    pay: ["submit", "withdraw"],
    enter: ["submit"],
    approve: [],
    screen: ["desk"],
  });
  const documents = openSubmission(open(await issueCertificate(own!, "CN=pay"), gateways[0]!.grpcPort));
  const asked = await documents.ask({ xml: writeStatusRequest({ messageId: "F-1" }) });
  expect(asked).toMatchObject({ outcome: Outcome.INVALID, detail: expect.stringContaining("needs the role read") });
});

test("a stolen certificate is revoked by its serial number, also after a later grant, and its successor pays", async () => {
  const stolen = await issueCertificate(own!, SYSTEM);
  const serials = [new X509Certificate(stolen.cert).serialNumber];
  await govern({ kind: "revoke-access", bic, names: ["payments"], serials });
  expect([await pay(open(stolen)), await pay(await as(SYSTEM))]).toEqual([403, 200]);
  await govern({ kind: "grant-access", bic, principals: [{ name: "payments", roles: ["pay"], subjects: [SYSTEM] }] });
  expect(await pay(open(stolen), 2)).toBe(403);
});

test("a revocation ends every kind of open request at both gateways within 5 s, while a validator hangs", async () => {
  const issued = await issueCertificate(own!, SYSTEM);
  const bystander = get(await as("CN=read"), `${REPORTS}?follow=true`);
  swarm.settlesAtOnce = "none";
  const ends = [];
  for (const [n, { port, grpcPort, quotas }] of gateways.entries()) {
    const [http, grpc] = [open(issued, port), open(issued, grpcPort)];
    const unfinished = begin(http);
    unfinished.write(payment(n + 10).slice(0, 100));
    const waiting = begin(http).end(payment(n));
    const streams = [get(http, `${REPORTS}?follow=true`), unfinished, waiting].map((each) => closing(each.resume()));
    const statuses = [
      statusOf(get(http, `${REPORTS}?wait=30`)),
      openSubmission(grpc).status,
      openFeed(grpc, Feed.REPORTS).status,
    ];
    ends.push(Promise.all(streams).then(() => Promise.all(statuses)));
    await until(() => quotas.waiting.used === 5 - n && quotas.outcomes.used === 1);
  }
  swarm.scripts.set("a", { getDirectory: () => new Promise(() => {}) });
  await swarm.govern({ kind: "revoke-access", bic, names: ["payments"] });
  const revokedAt = performance.now();
  expect(await Promise.all(ends)).toEqual(Array(2).fill([403, Code.PermissionDenied, Code.PermissionDenied]));
  expect(await Promise.all(gateways.map(({ port }) => pay(open(issued, port), 20)))).toEqual([403, 403]);
  expect(performance.now() - revokedAt).toBeLessThan(5_000);
  expect(bystander.closed).toBe(false);
});

test("a system that becomes a person loses the stream on which it paid without approval", async () => {
  const documents = openSubmission(open(await issueCertificate(own!, SYSTEM), gateways[0]!.grpcPort));
  expect(await documents.ask({ xml: payment(1) })).toMatchObject({ outcome: Outcome.ACCEPTED });
  await govern({ kind: "grant-access", bic, principals: [{ name: "payments", roles: ["enter"], subjects: [SYSTEM] }] });
  expect(await documents.status).toBe(Code.PermissionDenied);
});

test("a gateway that hears from no validator admits nobody after half a minute, until it does", async () => {
  const [session, { gateway }] = [await as(SYSTEM), gateways[0]!];
  swarm.scriptAll({ getDirectory: () => Promise.reject(new Error("down")) });
  await until(() => gateway.notReady() !== undefined);
  expect(await statusOf(get(session, "/institutions"))).toBe(200);
  const now = performance.now.bind(performance);
  using _ = vi.spyOn(performance, "now").mockImplementation(() => now() + 30_000);
  expect(await text(get(session, "/institutions"))).toContain("this certificate still counts");
  swarm.scripts.clear();
  await until(() => gateway.notReady() === undefined);
  expect(await statusOf(get(session, "/institutions"))).toBe(200);
});
