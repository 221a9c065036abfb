import { EventEmitter, once } from "node:events";
import { type ClientHttp2Session, connect, constants } from "node:http2";
import { connect as connectTcp, createServer } from "node:net";
import { buffer } from "node:stream/consumers";
import { create, toBinary } from "@bufbuild/protobuf";
import { Code } from "@connectrpc/connect";
import { afterEach, expect, test, vi } from "vitest";
import { serveProbes } from "../../../lib/service/probes.ts";
import { listenLocally } from "../../../lib/testing/free-port.ts";
import { GetPrivateRequestSchema } from "../../../protocol/proto/validator/v1/validator_pb.js";
import type { BackupPart } from "../../driver/service-interfaces.ts";
import { createFairSemaphore } from "../fair-semaphore.ts";
import { validatorProbes } from "../monitoring/health.ts";
import { createMetrics } from "../monitoring/metrics.ts";
import { createClients, scriptedHost, scriptedServices, startTestServer } from "../testing/servers.ts";

const closers: (() => unknown)[] = [];
afterEach(async () => {
  vi.useRealTimers();
  for (const close of closers.splice(0).reverse()) await close();
});

/** Starts a validator with private payloads of this size, and counts how often it looks for one. */
async function start(size: number) {
  const { services } = scriptedServices();
  let lookups = 0;
  services.privatePayload = async () => {
    lookups += 1;
    return { kind: "found", content: new Uint8Array(size), signed: new Uint8Array(1), institution: 0, creditors: [] };
  };
  const server = await startTestServer(scriptedHost(services));
  closers.push(server.rpc.close);
  return { ...server, lookups: () => lookups };
}

const messages = [new Uint8Array(32)];

/** Calls a method and does not read the answer. */
function call(session: ClientHttp2Session, method: string, request: Uint8Array) {
  const path = `/validator.v1.SettlementService/${method}`;
  const stream = session.request({ ":method": "POST", ":path": path, "content-type": "application/proto" });
  for (const event of ["error", "response"]) stream.on(event, () => {});
  return stream.end(request);
}
const getPrivate = (session: ClientHttp2Session) =>
  call(session, "GetPrivate", toBinary(GetPrivateRequestSchema, create(GetPrivateRequestSchema, { messages })));

test("a client that does not read its responses gets no more, and its further calls are queued until it does", async () => {
  const { url, lookups } = await start(1 << 20);
  const session = connect(url, { settings: { initialWindowSize: 65_535 } });
  closers.push(() => session.destroy());
  const calls = Array.from({ length: 40 }, () => getPrivate(session));
  // Calls arrive in order, so this one is answered once all of them are there.
  await once(call(session, "GetDirectory", new Uint8Array(0)), "response");
  expect(lookups()).toBe(12);

  // Others of the same party do not wait for them.
  expect((await createClients(url).settlement.getPrivate({ messages })).contents).toHaveLength(1);
  expect(lookups()).toBe(13);

  calls.pop()?.close(constants.NGHTTP2_CANCEL);
  await Promise.all(calls.map((each) => once(each.resume(), "end")));
  expect(lookups()).toBe(40);
});

test("calls are refused while too much is unread, and what is under way on their connection goes on", async () => {
  const size = 8 << 20;
  const { url } = await start(size);
  const session = connect(url, { settings: { initialWindowSize: 65_535 } });
  closers.push(() => session.destroy());
  const unread = Array.from({ length: 9 }, () => getPrivate(session));
  await Promise.all(unread.map((each) => once(each, "response")));
  const refused = Array.from({ length: 200 }, () => call(session, "GetDirectory", new Uint8Array(0)));
  await Promise.all(
    refused.map((each) => new Promise((resolve) => each.once("response", resolve).once("close", resolve))),
  );
  expect(new Set(refused.map(({ rstCode }) => rstCode))).toEqual(new Set([constants.NGHTTP2_ENHANCE_YOUR_CALM]));
  expect((await buffer(unread[0]!)).length).toBeGreaterThan(size);
});

test("a client that reads nothing at all loses its connection, and with it its responses and slots", async () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  const { url, rpc, metrics, lookups } = await start(8 << 20);
  // It passes calls on, and reads no answer.
  const relay = createServer((from) => {
    const to = connectTcp(rpc.port, "127.0.0.1");
    for (const socket of [from, to]) {
      socket.on("error", () => {});
      closers.push(() => socket.destroy());
    }
    from.pipe(to);
  });
  closers.push(() => relay.close());
  const port = await listenLocally(relay);
  const largest = 2 ** 31 - 1;
  const session = connect(`http://127.0.0.1:${port}`, { settings: { initialWindowSize: largest } });
  closers.push(() => session.destroy());
  session.on("error", () => {});
  await once(session, "connect");
  session.setLocalWindowSize(largest);
  for (let i = 0; i < 4; i++) getPrivate(session);
  await expect.poll(lookups).toBe(4);

  const { admin } = createClients(url);
  await admin.getStatus({});
  const connections = async () => /^rpc_connections\{.*\} (.*)$/m.exec((await metrics.scrape()).text)?.[1];
  expect(await connections()).toBe("2");
  // The other client answers the pings between two calls, and stays.
  for (let ping = 0; ping < 6; ping++) {
    vi.advanceTimersByTime(20_000);
    await admin.getStatus({});
  }
  expect(await connections()).toBe("1");
});

test("a call whose request never ends is over after a while; a stream that is answered goes on", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const { url } = await start(1);
  const session = connect(url);
  closers.push(() => session.destroy());
  const begin = (method: string) => {
    const headers = { ":method": "POST", ":path": `/validator.v1.AdminService/${method}` };
    return session.request({ ...headers, "content-type": "application/connect+proto" }).on("error", () => {});
  };
  const answered = begin("WatchStatus").end(new Uint8Array(5));
  await once(answered, "response");
  const open = ["WatchStatus", "None"].map(begin);
  // Calls arrive in order, so the open ones are there.
  await once(call(session, "GetDirectory", new Uint8Array(0)), "response");
  vi.advanceTimersByTime(30_000);
  // Frames come in order, too.
  await once(call(session, "GetDirectory", new Uint8Array(0)), "response");
  expect(open.map(({ closed }) => closed)).toEqual([true, true]);
  expect(answered.closed).toBe(false);
});

test.each<[string, (leave: AbortController) => void]>([
  ["leaves", (leave) => leave.abort()],
  ["stops reading", () => vi.advanceTimersByTime(700_000)],
])("a reader that %s in the middle of a checkpoint releases it and its slot", async (_, stop) => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const { services } = scriptedServices();
  let held = 0;
  async function* parts(): AsyncGenerator<BackupPart> {
    held += 1;
    try {
      for (;;) yield { kind: "state", content: new Uint8Array(1 << 20) };
    } finally {
      held -= 1;
    }
  }
  services.backup = async () => ({ kind: "parts", parts: parts() });
  const { url, rpc } = await startTestServer(scriptedHost(services));
  closers.push(rpc.close);
  const { admin } = createClients(url);
  for (let reader = 0; reader < 2; reader++) {
    const leave = new AbortController();
    const read = admin.readCheckpoint({ replay: 1 }, { signal: leave.signal })[Symbol.asyncIterator]();
    expect((await read.next()).value).toMatchObject({ part: { case: "state" } });
    // Once this is answered, the second part waits for its reader.
    await admin.getStatus({});
    stop(leave);
    await expect.poll(() => held).toBe(0);
  }
});

test("final blocks are looked up one at a time, however many a client requests", async () => {
  const { services } = scriptedServices();
  let [active, peak] = [0, 0];
  services.finality = async () => {
    peak = Math.max(peak, ++active);
    for (let turn = 0; turn < 100; turn++) await new Promise((resolve) => setImmediate(resolve));
    active -= 1;
    return undefined;
  };
  const process = scriptedHost(services);
  const health = await serveProbes({ host: "127.0.0.1", port: 0 }, validatorProbes(createMetrics("one"), process));
  closers.push(health.close);
  const answers = Array.from({ length: 20 }, () => fetch(`http://127.0.0.1:${health.port}/final-block`));
  expect((await Promise.all(answers)).map(({ status }) => status)).toEqual(Array(20).fill(404));
  expect(peak).toBe(1);
});

test("queued calls are bounded, and get their slots in order", async () => {
  const semaphore = createFairSemaphore<string>(1, 1);
  const leave = await semaphore.acquire("a", new EventEmitter());
  const served: number[] = [];
  const waiting = Array.from({ length: 2_048 }, async (_, i) => {
    const next = await semaphore.acquire("a", new EventEmitter());
    served.push(i);
    next();
  });
  await expect(semaphore.acquire("a", new EventEmitter())).rejects.toMatchObject({ code: Code.ResourceExhausted });
  leave();
  await Promise.all(waiting);
  expect(served).toEqual([...served.keys()]);
});
