/** The client port over HTTP/2, which only TLS offers. */
import { once } from "node:events";
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  constants,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from "node:http2";
import { text } from "node:stream/consumers";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { type Authority, type Issued, issueCertificate, makeAuthority } from "../../lib/testing/certificates.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { SteppedSwarm } from "../../testkit/virtual-time/stepped-swarm.ts";
import { BANKS } from "../testing/directory-fixture.ts";
import { until } from "../testing/harness.ts";
import { uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";
import { accessFrom, startTlsGateway, type TlsGateway } from "../testing/tls-gateway.ts";

const [payer] = BANKS;
const REPORTS = `/institutions/${payer}/reports`;
let folder: string;
let swarm: SteppedSwarm;
let served: TlsGateway;
let root: Authority;
let issued: Issued;
let session: ClientHttp2Session;

function open(certificate: Partial<Issued>): ClientHttp2Session {
  const opened = connect(served.url, { ca: root.cert, ...certificate });
  onTestFinished(() => opened.destroy());
  return opened.on("error", () => {});
}

beforeEach(async () => {
  folder = temporaryFolder();
  root = await makeAuthority();
  swarm = await SteppedSwarm.start({ access: accessFrom(root) });
  served = await startTlsGateway(folder, swarm, root, 10);
  issued = await issueCertificate(root, `CN=${payer}`);
  session = open(issued);
});

afterEach(async () => {
  await served.close();
  await swarm.close();
});

const payment = (n: number) => writeFile({ messageId: `F-${n}`, payments: [{ uetr: uetrAt(n) }] });
const largeFile = (length: number) =>
  writeFile({ payments: Array.from({ length }, (_, at) => ({ uetr: uetrAt(at + 1) })) });

const get = (path: string, on = session) => on.request({ ":path": path }).on("error", () => {});
const begin = (headers = {}, on = session) =>
  on.request({ ":method": "POST", ":path": "/iso20022", ...headers }).on("error", () => {});
const post = (body: string, headers = {}, on = session) =>
  begin({ "content-length": Buffer.byteLength(body), ...headers }, on).end(body);

/** Reads a whole response, and checks it against the OpenAPI document. */
async function read(stream: ClientHttp2Stream) {
  const { ":method": method, ":path": path } = stream.sentHeaders;
  const [headers] = await once(stream, "response");
  const { ":status": status, "content-type": type = "" } = headers;
  const check = served.contract(String(method), String(path).split("?")[0]!, status, type);
  const body = await text(stream.iterator({ destroyOnReturn: false }));
  const values = type.includes("json") ? body.split("\n").filter(Boolean) : [];
  values.forEach(check);
  return { status, headers, body, json: values[0] && JSON.parse(values[0]) };
}

const closing = (emitter: ClientHttp2Session | ClientHttp2Stream) =>
  new Promise((resolve) => emitter.once("close", resolve));
const queued = (count: number) => until(() => swarm.validator.services.status().queuedPayments === count);
const readers = (count: number) => until(() => served.quotas.waiting.used === count);
function usedQuotas() {
  const { files, outcomes, bytes, waiting, responsePayments } = served.quotas;
  return files.used + outcomes.used + bytes.used + waiting.used + responsePayments.used;
}

test("500 payments wait on one connection, and one block answers each with its own outcome", async () => {
  swarm.settlesAtOnce = "none";
  const answers = Array.from({ length: 500 }, (_, n) => read(post(payment(n))));
  await queued(500);
  await swarm.settle();
  for (const [n, answer] of (await Promise.all(answers)).entries())
    expect(answer).toMatchObject({
      status: 200,
      headers: { location: `/messages/F-${n}` },
      json: { status: "ACSC", heights: [1], payments: [{ uetr: uetrAt(n) }] },
    });
  await expect.poll(usedQuotas).toBe(0);
});

test("a file and its report may exceed every window, and a body needs no declared length", async () => {
  const { status, json } = await read(post(largeFile(8_000)));
  expect([status, json.status, json.payments.length]).toEqual([200, "ACSC", 8_000]);
  const page = await read(get(REPORTS));
  expect(page.json.entries.flatMap(({ uetrs }: { uetrs: string[] }) => uetrs)).toHaveLength(8_000);
  expect(await read(begin().end(payment(9_000)))).toMatchObject({ status: 200, json: { status: "ACSC" } });
  await expect.poll(usedQuotas).toBe(0);
});

test("a long poll and a followed feed share their connection with a payment that is answered early", async () => {
  swarm.settlesAtOnce = "none";
  const [poll, followed] = [read(get(`${REPORTS}?wait=30`)), get(`${REPORTS}?follow=true`)];
  await Promise.all([once(followed, "response"), readers(2)]);
  expect(await read(post(payment(1), { prefer: "respond-async" }))).toMatchObject({ status: 202, body: "" });
  await swarm.settle();
  const { entries } = (await poll).json;
  expect(entries).toMatchObject([{ uetrs: [uetrAt(1)] }]);
  let lines = "";
  followed.on("data", (chunk) => (lines += chunk));
  await until(() => lines.endsWith("}\n"));
  expect([JSON.parse(lines)]).toEqual(entries);
});

test("cancelled streams free their quotas and leave the connection open, and a submitted payment goes on", async () => {
  swarm.settlesAtOnce = "none";
  const streams = [get(`${REPORTS}?wait=30`), get(`${REPORTS}?follow=true`), post(payment(1))];
  await queued(1);
  for (const headers of [{ "content-length": 5_000 }, {}, { "content-length": 100_000 }]) {
    streams.push(begin(headers));
    streams.at(-1)!.write(payment(2).slice(0, -20));
  }
  await until(() => served.quotas.files.used === 34 && served.quotas.waiting.used === 2);
  // `close` would first end the body, as if it were whole.
  for (const stream of streams) stream.destroy(new Error("cancelled"));
  await expect.poll(usedQuotas).toBe(1);
  await swarm.settle();
  await expect.poll(usedQuotas).toBe(0);
  expect(await read(get("/messages/F-1"))).toMatchObject({ json: { status: "ACSC" } });
  expect(swarm.submissions).toHaveLength(1);
});

const cuts: [string, (stream: ClientHttp2Stream) => void][] = [
  ["whose connection breaks", () => session.destroy()],
  ["that is reset with an error", (stream) => stream.destroy(new Error("failed"))],
  ["that is reset without one", (stream) => stream.destroy()],
];

test.for(cuts)("a small upload without a length %s does not use up its file's id", async ([, cut]) => {
  const upload = begin();
  await new Promise((resolve) => upload.write(payment(1).slice(0, -20), resolve));
  await until(() => served.quotas.files.used === 1);
  cut(upload);
  await expect.poll(usedQuotas).toBe(0);
  expect(await read(post(payment(1), {}, open(issued)))).toMatchObject({ status: 200, json: { status: "ACSC" } });
});

test.for(cuts)("an upload %s does not use up its file's id", async ([, cut]) => {
  const file = largeFile(200);
  const upload = begin({ "content-length": Buffer.byteLength(file) });
  upload.write(file.slice(0, 100_000));
  await until(() => served.quotas.bytes.used === 100_000);
  cut(upload);
  await expect.poll(usedQuotas).toBe(0);
  expect(await read(post(file, {}, open(issued)))).toMatchObject({ status: 200, json: { status: "ACSC" } });
});

test("a client that leaves in the middle of a large response holds nothing", async () => {
  await read(post(largeFile(2_000)));
  const unread = [get("/messages/FILE-1/document"), get(REPORTS), get(`${REPORTS}?follow=true`)];
  await Promise.all(unread.map((stream) => once(stream, "response")));
  expect(usedQuotas()).toBeGreaterThan(2_000);
  session.destroy();
  await expect.poll(usedQuotas).toBe(0);
});

test("a request that is refused before its body is read ends, and so do the others on its connection", async () => {
  swarm.settlesAtOnce = "none";
  const waiting = read(post(payment(1)));
  await queued(1);
  const refused = post(largeFile(2_000), { "content-encoding": "gzip" });
  const ended = closing(refused);
  expect((await read(refused)).status).toBe(415);
  await swarm.settle();
  expect((await waiting).status).toBe(200);
  await ended;
  await expect.poll(usedQuotas).toBe(0);
});

test("the certificate decides who calls, and a client without one is refused", async () => {
  const stockholm = open(await issueCertificate(root, "CN=QSWDSESSXXX"));
  expect((await read(post(payment(1), { "x-institution": payer }, stockholm))).status).toBe(403);
  expect((await read(post(payment(1), { origin: "https://evil.example" }))).status).toBe(403);
  const strangers = [{}, await issueCertificate(await makeAuthority(), `CN=${payer}`)];
  const answers = await Promise.all(strangers.map((each) => read(post(payment(1), {}, open(each)))));
  expect(answers.map(({ status }) => status)).toEqual([401, 403]);
  expect(swarm.submissions).toEqual([]);
});

test("an expired certificate gets 401, and its feed and connection end", async () => {
  const followed = read(get(`${REPORTS}?follow=true`));
  await readers(1);
  const [closed, later] = [closing(session), Date.now() + 367 * 86_400_000];
  using _ = vi.spyOn(Date, "now").mockReturnValue(later);
  expect((await read(post(payment(1)))).status).toBe(401);
  await Promise.all([followed, closed]);
  expect(swarm.submissions).toEqual([]);
});

test("a draining gateway sends GOAWAY, and ends its waiting payments and feeds with their outcomes", async () => {
  swarm.settlesAtOnce = "none";
  const idle = open(issued);
  await read(get("/healthz", idle));
  const [waiting, followed] = [read(post(payment(1))), read(get(`${REPORTS}?follow=true`))];
  await Promise.all([queued(1), readers(1)]);
  const drained = served.drain(new AbortController().signal);
  await Promise.all([once(session, "goaway"), closing(idle)]);
  await swarm.settle();
  expect([(await waiting).json, (await followed).json]).toMatchObject([{ status: "ACSC" }, { uetrs: [uetrAt(1)] }]);
  await drained;
});

test("a stream that outlasts the grace period is cut off", async () => {
  const stalled = begin();
  stalled.write("<");
  await until(() => served.quotas.files.used > 0);
  await Promise.all([closing(stalled), served.drain(AbortSignal.timeout(10))]);
  await expect.poll(usedQuotas).toBe(0);
});

test("a body that no handler reads is dropped, even if its client reads no response", async () => {
  const streams: ServerHttp2Stream[] = [];
  served.server.on("session", (each: ServerHttp2Session) => each.on("stream", (stream) => streams.push(stream)));
  const stalled = connect(served.url, { ca: root.cert, ...issued, settings: { initialWindowSize: 0 } });
  onTestFinished(() => stalled.destroy());
  // This is more than a stream's window, so it can only be written if the gateway takes it.
  const request = begin(
    { ":path": "/nothing" },
    stalled.on("error", () => {}),
  );
  await new Promise((written) => request.write(Buffer.alloc(2 ** 20), written));
  await until(() => streams[0]!.readableLength === 0);
  expect(streams[0]!.destroyed).toBe(false);
});

test("open streams of a stranger who reads no answer count apart, whatever subject it claims", async () => {
  const { otherStreams: streams } = served.quotas;
  // All but two of the stranger's streams are taken.
  while (streams.tryAcquire("127.0.0.1", 1));
  streams.release("127.0.0.1", 2);
  const before = streams.used;
  const stranger = open(await makeAuthority(`CN=${payer}`));
  await new Promise((resolve) => stranger.settings({ initialWindowSize: 0 }, resolve));
  const opened = [1, 2, 3].map(() => get("/nothing", stranger));
  await closing(opened[2]!);
  expect([opened[2]!.rstCode, streams.used - before]).toEqual([constants.NGHTTP2_REFUSED_STREAM, 2]);
  expect((await read(post(payment(1)))).status).toBe(200);
  stranger.destroy();
  await until(() => streams.used === before);
});
