import { once } from "node:events";
import { connect, constants } from "node:http2";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { Code } from "@connectrpc/connect";
import { encodeEnvelope } from "@connectrpc/connect/protocol";
import { expect, onTestFinished, test, vi } from "vitest";
import { EntryKind, Feed, Outcome } from "../../protocol/proto/gateway/v1/gateway_pb.js";
import { unfunded } from "../../testkit/virtual-time/stepped-swarm.ts";
import { wait } from "../runtime/tasks.ts";
import { frameDocuments, openFeed, openSubmission, openWithdrawal } from "../testing/grpc-client.ts";
import { asSender, harness, until } from "../testing/harness.ts";
import { outcomesIn } from "../testing/instant-fixtures.ts";
import { longestRemittance, uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";

const it = harness();
const asReceiver = { "x-institution": "QSWDSESSXXX" };

function open(initialWindowSize = 65_535) {
  const session = connect(`http://127.0.0.1:${it.served.grpcPort}`, { settings: { initialWindowSize } });
  onTestFinished(() => session.destroy());
  return session.on("error", () => {});
}

const payment = (n: number) => ({
  id: String(n),
  xml: writeFile({ messageId: `M-${n}`, payments: [{ uetr: uetrAt(n), transactionId: `T-${n}` }] }),
});
const payments = (length: number) => Array.from({ length }, (_, n) => payment(n));
const statusRequest = (n: number) => ({
  xml: `<Document xmlns="urn:iso:std:iso:20022:tech:xsd:pacs.028.001.03"><FIToFIPmtStsReq><GrpHdr><MsgId>ASK</MsgId><CreDtTm>2026-11-23T09:00:00Z</CreDtTm></GrpHdr><TxInf><OrgnlUETR>${uetrAt(n)}</OrgnlUETR></TxInf></FIToFIPmtStsReq></Document>`,
});

/** Holds all files back before their submission. */
function holdFiles() {
  const { promise, resolve } = Promise.withResolvers<void>();
  const { receive } = it.gateway.files;
  const spy = vi.spyOn(it.gateway.files, "receive").mockImplementation(function* (...args) {
    yield* wait(promise);
    return yield* receive(...args);
  });
  return { release: resolve, taken: () => spy.mock.calls.length };
}

function usedQuotas() {
  const { files, bytes, messages, waiting } = it.served.quotas;
  return [files.used, bytes.used, messages.used, waiting.used];
}

test("a bad document gets its own result, and the stream goes on", async () => {
  const { ask, opened, stream, status } = openSubmission(open(), asSender);
  await opened;
  expect(await ask({ id: "a", xml: "<" })).toMatchObject({ id: "a", outcome: Outcome.DECLINED });
  expect(await ask({ xml: "" })).toMatchObject({ outcome: Outcome.DECLINED });
  expect(await ask({ ...payment(1), id: "x".repeat(129) })).toMatchObject({ outcome: Outcome.INVALID });
  vi.spyOn(it.gateway.files, "receive").mockRejectedValueOnce(new Error("a bug"));
  expect(await ask(payment(1))).toMatchObject({ outcome: Outcome.UNAVAILABLE, retryAfterMs: 1_000, xml: "" });
  const halfValid = writeFile({ payments: [{}, { creditorAgent: "NONEDEFFXXX" }] });
  const predicted = await ask({ xml: halfValid, atomic: true, dryRun: true });
  expect(predicted).toMatchObject({ outcome: Outcome.REPORTED, xml: expect.stringContaining("<GrpSts>RJCT<") });
  expect(await ask({ xml: halfValid, atomic: true })).toMatchObject({ outcome: Outcome.REJECTED });
  expect((await ask({ ...payment(1), dryRun: true })).outcome).not.toBe(Outcome.ACCEPTED);
  expect(it.swarm.submissions, "the refusal").toHaveLength(1);
  expect(await ask(payment(1))).toMatchObject({ outcome: Outcome.ACCEPTED, repeated: false });
  await it.settle();
  expect(await ask(statusRequest(1))).toMatchObject({
    outcome: Outcome.REPORTED,
    xml: expect.stringContaining("ACSC"),
  });
  expect(await ask(statusRequest(7))).toMatchObject({ outcome: Outcome.NOT_FOUND });
  stream.end();
  expect(await status).toBe(0);
});

test("a resend is a replay on the other transport too, and cursors are the same", async () => {
  const session = open();
  const [{ ask }, feed] = [openSubmission(session, asSender), openFeed(session, Feed.DELIVERIES, "", asReceiver)];
  expect(await feed.next()).toMatchObject({ caughtUp: true });
  const { xml } = await ask(payment(1));
  const replay = await it.post(payment(1).xml);
  expect([replay.headers.get("x-repeated"), await replay.text()]).toEqual(["true", xml]);
  await it.post(payment(2).xml);
  expect(await ask(payment(2))).toMatchObject({ repeated: true });
  await it.settle();
  const entries = [];
  while (entries.length < 2) entries.push(...(await feed.next()).entries);
  const overHttp = await it.feedOf("QSWDSESSXXX");
  expect(overHttp).toMatchObject(entries.map(({ cursor, xml }) => ({ cursor, xml: Buffer.from(xml).toString() })));
  const rest = await openFeed(session, Feed.DELIVERIES, overHttp[0]!.cursor, asReceiver).next();
  expect(rest.entries).toMatchObject([{ uetrs: [uetrAt(2)], kind: EntryKind.DOCUMENT }]);

  const foreign = openFeed(session, Feed.REPORTS, "0badc0de-5", asSender);
  expect([(await foreign.next()).gone?.cursor, await foreign.status]).toEqual(["0", Code.OutOfRange]);
  expect(await openFeed(session, Feed.REPORTS, "nonsense", asSender).status).toBe(Code.InvalidArgument);
  expect(await openFeed(session, Feed.UNSPECIFIED, "", asSender).status).toBe(Code.InvalidArgument);
  expect(await openFeed(session, Feed.REPORTS).status).toBe(Code.Unauthenticated);
});

test("a stream waits for the quota that it shares with HTTP, and other banks do not", async () => {
  await it.restart({ limits: { maxConcurrentFiles: 1, maxWaiting: 2 } });
  const files = holdFiles();
  const call = openSubmission(open(), asSender);
  call.send(payments(30));
  await until(() => files.taken() === 24);
  expect((await it.post(payment(99).xml)).status).toBe(429);
  expect((await it.get("/institutions/QSWADEFFXXX/feed")).status).toBe(429);
  expect(await openSubmission(open(), asSender).status).toBe(Code.ResourceExhausted);
  expect(await openSubmission(open(), asReceiver).ask(statusRequest(1))).toMatchObject({ outcome: Outcome.NOT_FOUND });
  expect(files.taken()).toBe(24);
  files.release();
  expect((await call.read(30)).map(({ outcome }) => outcome)).toEqual(Array(30).fill(Outcome.ACCEPTED));
});

test("a document that waits too long for quota is answered with BUSY", async () => {
  const call = openSubmission(open(), asSender);
  it.served.quotas.files.tryAcquire("others", 32 * it.gateway.config.limits.maxConcurrentFiles);
  const waits = vi.spyOn(it.served.quotas.released, "wait");
  vi.useFakeTimers({ toFake: ["setTimeout"] });
  const result = call.ask(payment(1));
  await until(() => waits.mock.calls.length > 0);
  vi.advanceTimersByTime(5_000).useRealTimers();
  expect(await result).toMatchObject({ outcome: Outcome.BUSY, retryAfterMs: 1_000 });
});

test("a client that reads no results is not read either, and holds nothing once it has left", async () => {
  await it.restart({ limits: { maxConcurrentFiles: 1 } });
  const received = vi.spyOn(it.gateway.files, "receive");
  const session = open(0);
  const call = openSubmission(session, asSender);
  for (let n = 0; n < 5; n++) call.send(Array(1_000).fill({ xml: "x".repeat(200) }));
  openFeed(session, Feed.REPORTS, "", asSender);
  await until(() => received.mock.calls.length > 0);
  for (let before = 0; before !== received.mock.calls.length;) {
    before = received.mock.calls.length;
    for (let n = 0; n < 5; n++) await it.get("/healthz");
  }
  expect(received.mock.calls.length).toBeLessThan(300);
  await expect.poll(usedQuotas).toEqual([24, 0, 206_000, 2]);
  expect(call.stream.writableLength).toBeGreaterThan(0);
  session.destroy();
  await expect.poll(usedQuotas).toEqual([0, 0, 0, 0]);
});

function measure() {
  setFlagsFromString("--expose-gc");
  runInNewContext("gc(), gc()");
  return process.memoryUsage().arrayBuffers;
}

test("unread one-byte frames do not keep the packets that they came in", async () => {
  const { messages, released } = it.served.quotas;
  messages.tryAcquire("others", 48 * 2 ** 20);
  const session = open();
  const [call, padding] = [openSubmission(session, asSender), openSubmission(session, asSender)];
  const message = frameDocuments([{ xml: payment(1).xml.padEnd(66_000) }]);
  const unknownField = encodeEnvelope(0, Buffer.concat([Buffer.from("7a807d", "hex"), Buffer.alloc(16_000)]));
  const before = measure();
  for (let at = 0; at < 400; at++) {
    call.stream.write(message.subarray(at, at + 1));
    await new Promise((resolve) => padding.stream.write(unknownField, resolve));
  }
  expect(measure() - before).toBeLessThan(2_000_000);
  call.stream.end(message.subarray(400));
  messages.release("others", 48 * 2 ** 20);
  released.notify();
  expect(await call.read(1)).toMatchObject([{ outcome: Outcome.ACCEPTED }]);
});

test("a cancelled call's message counts against the quota while it waits for its turn", async () => {
  await it.restart({ limits: { maxConcurrentFiles: 1 } });
  const [files, session] = [holdFiles(), open()];
  openSubmission(session, asSender).send(payments(25));
  await until(() => files.taken() === 24);
  const { stream } = openSubmission(session, asSender);
  await new Promise((resolve) => stream.write(frameDocuments([{ xml: " ".repeat(70_000) }]), resolve));
  await it.get("/healthz");
  stream.destroy(new Error("cancelled"));
  for (let n = 0; n < 3; n++) await it.get("/healthz");
  expect(it.served.quotas.messages.used).toBeGreaterThan(70_000);
  files.release();
  await expect.poll(() => it.served.quotas.messages.used).toBe(0);
});

test("a feed call that never sends its request ends when its caller loses access", async () => {
  const headers = { ":method": "POST", "content-type": "application/grpc", ...asSender };
  const stream = open().request({ ":path": "/gateway.v1.DocumentService/WatchFeed", ...headers });
  await once(stream.resume(), "response");
  vi.spyOn(it.gateway, "directory").mockReturnValue({ ...it.gateway.directory()!, institutions: new Map() });
  const [trailers] = await once(stream, "trailers");
  expect(Number(trailers["grpc-status"])).toBe(Code.PermissionDenied);
  await expect.poll(usedQuotas).toEqual([0, 0, 0, 0]);
});

test("an idle call keeps neither its last request nor its last response in memory", async () => {
  const [session, large] = [open(), frameDocuments([{ xml: "<<".repeat(500_000) }])];
  const feeds = Array.from({ length: 8 }, () => openFeed(session, Feed.DELIVERIES, "", asReceiver));
  // Counts bytes down from each frame's length prefix, because a parser would keep them.
  const unread = feeds.map(() => 0);
  let received = 0;
  for (const [index, { stream }] of feeds.entries()) {
    // A chunk may end inside a prefix.
    const prefix: number[] = [];
    stream.on("data", (chunk: Buffer) => {
      while (unread[index]! < chunk.length)
        if (prefix.push(chunk[unread[index]!++]!) === 5)
          unread[index]! += Buffer.from(prefix.splice(0)).readUInt32BE(1);
      unread[index]! -= chunk.length;
      received += chunk.length;
    });
  }
  const before = measure();
  for (let n = 0; n < 8; n++) {
    const call = openSubmission(session, asSender);
    call.stream.write(large);
    await call.read(1);
  }
  await it.post(writeFile({ payments: [{ after: longestRemittance }] }));
  await it.settle();
  await until(() => received > 8 * longestRemittance.length && unread.every((bytes) => bytes === 0));
  // The validators' record of what they were sent is no memory of the gateway.
  it.swarm.submissions.length = 0;
  await expect.poll(() => measure() - before, { timeout: 5_000 }).toBeLessThan(4_000_000);
});

test("a connection whose calls are refused again and again is closed", async () => {
  const session = open();
  let calls = 0;
  for (; !session.closed; calls++) await openSubmission(session).status;
  expect(calls).toBeGreaterThan(99);
});

test("cancelling a call does not free the quota of documents that are still being submitted", async () => {
  const files = holdFiles();
  const call = openSubmission(open(), asSender);
  call.send([payment(1), { xml: payment(2).xml.padEnd(66_000) }]);
  await until(() => files.taken() === 2);
  await new Promise<void>((resolve) => call.stream.resume().close(constants.NGHTTP2_CANCEL, resolve));
  await it.get("/healthz");
  expect(usedQuotas().slice(0, 2)).toEqual([33, Buffer.byteLength(payment(2).xml.padEnd(66_000))]);
  files.release();
  await expect.poll(usedQuotas).toEqual([0, 0, 0, 0]);
});

test("a message that is too large or malformed ends its call, after the results of earlier ones", async () => {
  const session = open();
  const message = (hex: string) => encodeEnvelope(0, Buffer.from(hex, "hex"));
  for (const [bytes, code] of [
    [frameDocuments([{ xml: " ".repeat(2 ** 22) }]), Code.ResourceExhausted],
    [message("0a00".repeat(100_000)), Code.ResourceExhausted],
    [message(`0a22${"1800".repeat(17)}`), Code.ResourceExhausted],
    [message("0800"), Code.InvalidArgument],
    [message("0a05"), Code.InvalidArgument],
    [message("0a030a01ff"), Code.Internal],
    [encodeEnvelope(1, Buffer.alloc(1)), Code.Unimplemented],
  ] as const) {
    const call = openSubmission(session, asSender);
    call.send([payment(1)]);
    call.stream.write(bytes);
    expect([(await call.read(1))[0]?.outcome, await call.status]).toEqual([Outcome.ACCEPTED, code]);
  }
  const truncated = openSubmission(session, asSender);
  truncated.stream.end(frameDocuments(payments(100)).subarray(0, -1));
  expect(await truncated.status).toBe(Code.InvalidArgument);
  await expect.poll(usedQuotas).toEqual([0, 0, 0, 0]);
});

test("a draining gateway answers what it took, delivers the outcomes, and ends with UNAVAILABLE", async () => {
  it.swarm.settlesAtOnce = "none";
  const [files, session] = [holdFiles(), open()];
  const [call, reports] = [openSubmission(session, asSender), openFeed(session, Feed.REPORTS, "", asSender)];
  call.send(payments(2));
  await Promise.all([reports.next(), until(() => files.taken() === 2)]);
  const drained = it.served.drain(new AbortController().signal);
  await once(session, "goaway");
  call.send([payment(3)]);
  files.release();
  await until(() => it.swarm.validator.services.status().queuedPayments === 2);
  await it.settle();
  expect(await call.read(2)).toMatchObject(Array(2).fill({ outcome: Outcome.ACCEPTED }));
  expect([await call.status, files.taken()]).toEqual([Code.Unavailable, 2]);
  expect([(await reports.next()).entries.length, await reports.status]).toEqual([2, Code.Unavailable]);
  await Promise.allSettled([call.next(), reports.next()]);
  await drained;
});

test("a result is the document's outcome, also if the ledger rejects it", async () => {
  const { ask } = openSubmission(open(), asSender);
  const results = [await ask(payment(7)), await ask({ xml: writeFile({ payments: [unfunded] }) })];
  expect(results.map(({ outcome, xml }) => [outcome, outcomesIn(xml)])).toEqual([
    [Outcome.ACCEPTED, "ACSC"],
    [Outcome.REJECTED, "AM04"],
  ]);
});

test("a withdrawal ends a document that is not executed, and reports on one that is", async () => {
  const session = open();
  const [submission, withdrawal] = [openSubmission(session, asSender), openWithdrawal(session, asSender)];
  const paid = await submission.ask(payment(1));
  expect(await withdrawal.ask(payment(1))).toMatchObject({ id: "1", outcome: Outcome.ACCEPTED, xml: paid.xml });
  const { outcome, xml } = await withdrawal.ask(payment(2));
  expect([outcome, outcomesIn(xml)]).toEqual([Outcome.REJECTED, "DS02"]);
  expect(await submission.ask(payment(2))).toMatchObject({ outcome, xml, repeated: true });
  expect(await (await it.withdraw(payment(2).xml)).text()).toBe(xml);
  expect(await withdrawal.ask(statusRequest(1))).toMatchObject({ outcome: Outcome.INVALID });
  expect(await it.feedOf("QSWDSESSXXX")).toMatchObject([{ uetrs: [uetrAt(1)] }]);
  expect(await openWithdrawal(session).status).toBe(Code.Unauthenticated);
});
