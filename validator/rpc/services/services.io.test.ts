import { connect } from "node:http2";
import { Code, ConnectError } from "@connectrpc/connect";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { RetryInfoSchema } from "../../../protocol/proto/google/rpc/error_details_pb.js";
import {
  SubmitResponse_Outcome as Outcome,
  GetMessageResponse_State as State,
} from "../../../protocol/proto/validator/v1/validator_pb.js";
import type { PrivateResult } from "../../driver/service-interfaces.ts";
import type { Metrics } from "../monitoring/metrics.ts";
import {
  configFrom,
  createClients,
  paymentMessage,
  scriptedHost,
  scriptedServices,
  settledBlock,
  sha256,
  startTestServer,
  status,
} from "../testing/servers.ts";
import { allInstitutions, maxPaymentMessageBytes, maxPrivateRequestBytes } from "./settlement.ts";

async function start(options: Parameters<typeof startTestServer>[1] = {}, protocol?: "connect" | "grpc") {
  const script = scriptedServices();
  const server = await startTestServer(scriptedHost(script.services), options);
  onTestFinished(() => server.rpc.close());
  return { ...server, ...createClients(server.url, {}, protocol), script };
}

async function errorOf(call: Promise<unknown>): Promise<ConnectError> {
  try {
    await call;
  } catch (error) {
    return ConnectError.from(error);
  }
  throw new Error("the call succeeded");
}

async function inFlightBytes(metrics: Metrics): Promise<number> {
  return Number(/^ingress_in_flight_bytes\{.*\} (.*)$/m.exec((await metrics.scrape()).text)?.[1]);
}

describe.each(["connect", "grpc"] as const)("over %s", (protocol) => {
  test("a message and its private payload reach the validator byte for byte, and its acceptance comes back", async () => {
    const { settlement, script, metrics } = await start({}, protocol);
    const message = paymentMessage(0, 1_000);
    const answer = await settlement.submit({ message, private: Uint8Array.of(7, 8) });
    expect(answer.outcome).toBe(Outcome.ACCEPTED);
    expect(Buffer.from(answer.message)).toEqual(Buffer.from(sha256(message.subarray(0, 224))));
    expect(
      script.submitted.map(({ message, privatePayload }) => [Buffer.from(message), Buffer.from(privatePayload ?? [])]),
    ).toEqual([[Buffer.from(message), Buffer.of(7, 8)]]);
    expect((await metrics.scrape()).text).toContain('ingress_messages_total{outcome="accepted",seat="one"} 1');
  });

  test("no private payload is not an empty one", async () => {
    const { settlement, script } = await start({}, protocol);
    await settlement.submit({ message: paymentMessage(0) });
    expect(script.submitted[0]?.privatePayload).toBeUndefined();
  });

  test("a refusal is an answer with a reason code, not an error", async () => {
    const { settlement, script } = await start({}, protocol);
    script.answerSubmit = async () => ({ kind: "refused", code: "DU01", reason: "message id used before" });
    const answer = await settlement.submit({ message: paymentMessage(0) });
    expect(answer).toMatchObject({ outcome: Outcome.REFUSED, reasonCode: "DU01", reason: "message id used before" });
  });

  test("a full queue is RESOURCE_EXHAUSTED with advice when to retry", async () => {
    const { settlement, script } = await start({}, protocol);
    script.answerSubmit = async () => ({ kind: "overloaded", retryAfterMs: 1_250 });
    const error = await errorOf(settlement.submit({ message: paymentMessage(0) }));
    expect(error.code).toBe(Code.ResourceExhausted);
    expect(error.metadata.get("retry-after-ms")).toBe("1250");
    expect(error.findDetails(RetryInfoSchema)[0]?.retryDelay).toMatchObject({ seconds: 1n, nanos: 250_000_000 });
  });

  test("a validator that cannot accept now is UNAVAILABLE and says why", async () => {
    const { settlement, script } = await start({}, protocol);
    script.answerSubmit = async () => ({ kind: "not-ready", reason: "quarantined" });
    const error = await errorOf(settlement.submit({ message: paymentMessage(0) }));
    expect([error.code, error.rawMessage]).toEqual([Code.Unavailable, "quarantined"]);
    expect(error.metadata.get("retry-after-ms")).toBe("1000");
  });

  test("a bug answers INTERNAL without its details, which go to the log", async () => {
    const { settlement, script, lines } = await start({}, protocol);
    script.answerSubmit = async () => {
      throw new Error("table of secrets");
    };
    const error = await errorOf(settlement.submit({ message: paymentMessage(0) }));
    expect([error.code, error.rawMessage]).toEqual([Code.Internal, "internal error"]);
    expect(lines).toContainEqual(
      expect.objectContaining({ event: "rpc-failed", method: "Submit", error: "table of secrets", level: "error" }),
    );
  });

  test("settlements come from a height on, and the validator's cursor closes when the client leaves", async () => {
    const { settlement, script } = await start({}, protocol);
    script.blocks.push(settledBlock(2), settledBlock(3));
    const leave = new AbortController();
    const seen: bigint[] = [];
    const watch = async (): Promise<void> => {
      const blocks = settlement.watchSettlements(
        { fromHeight: 2n, institution: allInstitutions },
        { signal: leave.signal },
      );
      for await (const block of blocks) {
        seen.push(block.height);
        expect(block.messages[0]).toMatchObject({ settled: 1, rejected: 1, creditors: [1] });
        expect([...(block.messages[0]?.reasons ?? [])]).toEqual([0, 4]);
        if (seen.length === 2) leave.abort();
      }
    };
    expect((await errorOf(watch())).code).toBe(Code.Canceled);
    expect(seen).toEqual([2n, 3n]);
    await expect.poll(script.ended).toBe(1);
  });
});

test("an institution's stream has the messages it sent or receives, and empty blocks keep the order", async () => {
  const { url } = await start();
  const heights = async (institution: number): Promise<number[]> => {
    const leave = new AbortController();
    const blocks = createClients(url).settlement.watchSettlements(
      { fromHeight: 1n, institution },
      { signal: leave.signal },
    );
    for await (const block of blocks) {
      const messages = block.messages.length;
      leave.abort();
      return [Number(block.height), messages];
    }
    return [];
  };
  expect(await heights(0)).toEqual([1, 1]);
  expect(await heights(1)).toEqual([1, 1]);
  expect(await heights(2)).toEqual([1, 0]);
});

test("watching from below what is kept is OUT_OF_RANGE, and says from where on it is", async () => {
  const { url } = await start();
  const watch = async (): Promise<void> => {
    for await (const _ of createClients(url).settlement.watchSettlements({ fromHeight: 99n, institution: 0 })) return;
  };
  const { code, metadata } = await errorOf(watch());
  expect([code, metadata.get("kept-from")]).toEqual([Code.OutOfRange, "100"]);
});

test("lookups take either id, state their horizon, and refuse malformed ids", async () => {
  const { settlement } = await start();
  const horizon = { forgottenUntil: 1_000n, height: 2n ** 32n + 7n, time: 9_000n };
  const reference = new Uint8Array(16).fill(5);
  const unknown = { state: State.UNKNOWN, horizon };
  expect(await settlement.getMessage({ institution: 1, messageIdHash: new Uint8Array(32) })).toMatchObject(unknown);
  expect(await settlement.getPayment({ institution: 1, reference })).toMatchObject(unknown);
  expect(await settlement.getReceivedPayment({ institution: 0, reference })).toMatchObject(unknown);
  const ids = new Uint8Array(32 * 8_000).fill(3, 0, 16).fill(4, 48, 64);
  const found = await settlement.findPayments({ ids });
  expect([found.heights.slice(0, 3), found.heights.length, found.horizon]).toMatchObject([
    [3n, 4n, 0n],
    8_000,
    horizon,
  ]);
  const { pending } = await settlement.findPayments({ ids: ids.subarray(0, 64), withPending: true });
  expect([found.pending, pending]).toEqual([[], [true, false]]);
  for (const length of [31, 32 * 8_001])
    expect((await errorOf(settlement.findPayments({ ids: new Uint8Array(length) }))).code).toBe(Code.InvalidArgument);
  for (const length of [0, 15])
    expect((await errorOf(settlement.getPayment({ reference: new Uint8Array(length) }))).code).toBe(
      Code.InvalidArgument,
    );
});

test("many messages are looked up in one call, which has one horizon and is bounded", async () => {
  const { settlement } = await start();
  const ids = (count: number, length = 32) =>
    Array.from({ length: count }, (_, at) => Buffer.from(String(at).padStart(length)));
  for (const institution of [1, 0xffff_fffe])
    expect(await settlement.findMessages({ institution, messageIdHashes: ids(1_000) })).toMatchObject({
      messages: Array(1_000).fill({ state: State.UNKNOWN }),
      horizon: { time: 9_000n },
    });
  for (const messageIdHashes of [ids(1_001), ids(1, 31), [...ids(1), ...ids(1)]])
    expect((await errorOf(settlement.findMessages({ messageIdHashes }))).code).toBe(Code.InvalidArgument);
});

test("queries answer what the validator knows", async () => {
  const { settlement } = await start();
  expect(await settlement.getMessage({ institution: 0, messageIdHash: new Uint8Array(32) })).toMatchObject({
    state: State.SETTLED,
    height: 1n,
  });
  expect((await settlement.getMessage({ institution: 1, messageIdHash: new Uint8Array(32) })).state).toBe(
    State.UNKNOWN,
  );
  expect(await settlement.getPayment({ institution: 0, uetr: new Uint8Array(16).fill(5) })).toMatchObject({
    state: State.SETTLED,
    reason: 0,
  });
  expect(Buffer.from((await settlement.getProof({ institution: 0, uetr: new Uint8Array(16) })).proof)).toEqual(
    Buffer.of(1, 2, 3),
  );
  expect((await errorOf(settlement.getProof({ institution: 1, uetr: new Uint8Array(16) }))).code).toBe(Code.NotFound);
  expect(Buffer.from((await settlement.getPrivate({ messages: [new Uint8Array(32).fill(2)] })).signed[0]!)).toEqual(
    Buffer.of(8),
  );
  expect((await errorOf(settlement.getPrivate({ messages: [new Uint8Array(32)] }))).code).toBe(Code.NotFound);
  const directory = await settlement.getDirectory({});
  expect(directory.institutions.map(({ bic }) => bic)).toEqual(["BANK0", "BANK1", "BANK2"]);
  expect(directory.accounts[0]).toMatchObject({ institution: 0, currency: "EUR" });
  const { height, accounts } = await settlement.getAccounts({ institution: 0 });
  expect([height, accounts.length]).toEqual([5n, 1]);
  expect(accounts[0]).toMatchObject({ balance: -5n, debitCap: 10n, perDayLimit: 100n, paidToday: 7n });
  expect(accounts[0]?.perPaymentLimit).toBeUndefined();
});

test("private payloads come together: those that are here, in the order asked, as many as fit into an answer", async () => {
  const { settlement, script } = await start();
  const named = (...names: readonly number[]) => names.map((name) => new Uint8Array(32).fill(name));
  const sizes = async (...names: readonly number[]) =>
    (await settlement.getPrivate({ messages: named(...names) })).contents.map(({ length }) => length);
  expect(await sizes(2, 0, 2)).toEqual([1, 1]);
  script.services.privatePayload = async ([first = 0]) => ({
    kind: "found",
    content: new Uint8Array(first << 20),
    signed: Uint8Array.of(8),
    institution: 0,
    creditors: [],
  });
  expect(await sizes(1, 2, 3)).toEqual([1 << 20, 2 << 20]);
  expect(await sizes(5, 1)).toEqual([5 << 20]);
  expect((await errorOf(settlement.getPrivate({ messages: [] }))).code).toBe(Code.InvalidArgument);
  expect((await errorOf(settlement.getPrivate({ messages: named(1), height: 5n }))).code).toBe(Code.Unavailable);
});

test("payloads of blocks that are slow to read come in several answers, each with at least one", async () => {
  const { settlement, script } = await start();
  const clock = vi.spyOn(performance, "now");
  onTestFinished(() => clock.mockRestore());
  script.services.privatePayload = async ([name = 0]) => {
    clock.mockReturnValue(performance.now() + 300);
    if (name === 0) return { kind: "none", reason: "" };
    return { kind: "found", content: Uint8Array.of(name), signed: Uint8Array.of(8), institution: 0, creditors: [] };
  };
  const served = async (...names: readonly number[]) => {
    const { contents } = await settlement.getPrivate({ messages: names.map((name) => new Uint8Array(32).fill(name)) });
    return contents.map(([name]) => name);
  };
  expect(await served(1, 2, 3, 4)).toEqual([1, 2]);
  expect(await served(0, 0, 0, 4, 5)).toEqual([4]);
});

test("one call reads 1,000 payloads of several blocks, and looks each bundle up once", async () => {
  const { settlement, script } = await start();
  const lookups: (number | undefined)[] = [];
  const entryAt = (height: number): PrivateResult => ({
    kind: "found",
    content: Uint8Array.of(height),
    signed: Uint8Array.of(8),
    institution: 0,
    creditors: [],
    laterEntry: () => entryAt(height),
  });
  script.services.privatePayload = async (_, height) => entryAt(lookups.push(height));
  const messages = Array.from({ length: 1_000 }, () => new Uint8Array(32));
  const heights = messages.map<bigint>((_, at) => (at < 600 ? 1n : 2n));
  const { contents } = await settlement.getPrivate({ messages, heights });
  expect(contents.map(([height]) => BigInt(height!))).toEqual(heights);
  expect(lookups).toEqual([1, 2]);
  const codeOf = async (request: object) => (await errorOf(settlement.getPrivate({ messages, ...request }))).code;
  expect(await codeOf({ heights: [...heights.slice(1), 500n] })).toBe(Code.Unavailable);
  expect(await codeOf({ heights: heights.slice(1) })).toBe(Code.InvalidArgument);
  expect(await codeOf({ messages: [...messages, messages[0]] })).toBe(Code.InvalidArgument);
});

test("an institution the chain does not have is unknown, whatever its number", async () => {
  const { settlement } = await start();
  const institution = 0xffff_fffe;
  expect((await settlement.getMessage({ institution, messageIdHash: new Uint8Array(32) })).state).toBe(State.UNKNOWN);
  expect((await settlement.getPayment({ institution, uetr: new Uint8Array(16) })).state).toBe(State.UNKNOWN);
  expect((await errorOf(settlement.getProof({ institution, uetr: new Uint8Array(16) }))).code).toBe(Code.NotFound);
});

test("ids of a wrong length are refused by name", async () => {
  const { settlement } = await start();
  const errors = await Promise.all([
    errorOf(settlement.getPayment({ institution: 0, uetr: new Uint8Array(15) })),
    errorOf(settlement.getMessage({ institution: 0, messageIdHash: new Uint8Array(31) })),
    errorOf(settlement.getPrivate({ messages: [new Uint8Array(0)] })),
    errorOf(settlement.getProof({ institution: 0, uetr: new Uint8Array(17) })),
  ]);
  expect(errors.map(({ code }) => code)).toEqual(Array(4).fill(Code.InvalidArgument));
  expect(errors.map(({ rawMessage }) => rawMessage.split(":")[0])).toEqual([
    "uetr",
    "message_id_hash",
    "messages",
    "uetr",
  ]);
});

describe("bounds", () => {
  test("a message of the largest size passes, one byte more is refused", async () => {
    const { settlement, script } = await start();
    const submit = (bytes: number) => settlement.submit({ message: new Uint8Array(bytes) });
    expect((await submit(maxPaymentMessageBytes)).outcome).toBe(Outcome.ACCEPTED);
    expect((await errorOf(submit(maxPaymentMessageBytes + 1))).code).toBe(Code.InvalidArgument);
    expect(script.submitted.length).toBe(1);
  });

  for (const protocol of ["connect", "grpc"] as const)
    test(`a request above every bound is refused over ${protocol} and the connection lives on`, async () => {
      const { url, script, metrics } = await start();
      const { settlement } = createClients(url, {}, protocol);
      const huge = new Uint8Array(6 << 20);
      const error = await errorOf(settlement.submit({ message: paymentMessage(0), private: huge }));
      expect([error.code, error.rawMessage.split(":")[0]]).toEqual([Code.InvalidArgument, "request"]);
      expect((await settlement.submit({ message: paymentMessage(0) })).outcome).toBe(Outcome.ACCEPTED);
      expect(script.submitted.length).toBe(1);
      await expect.poll(() => inFlightBytes(metrics)).toBe(0);
    });

  test("small methods take small requests only", async () => {
    const { admin, settlement } = await start();
    const errors = await Promise.all([
      errorOf(settlement.getPrivate({ messages: [new Uint8Array(maxPrivateRequestBytes)] })),
      errorOf(admin.submitGovernance({ transaction: new Uint8Array(240_000) })),
    ]);
    expect(errors.map(({ code }) => code)).toEqual([Code.InvalidArgument, Code.InvalidArgument]);
  });

  test("submissions in flight are bounded in bytes: the next has to retry, and passes once they are answered", async () => {
    const config = configFrom({ rpc: { host: "127.0.0.1", port: 0, limits: { inFlightBytes: 8_388_608 } } }).rpc;
    const { settlement, script, metrics } = await start({ config });
    const { promise: released, resolve: release } = Promise.withResolvers<void>();
    script.answerSubmit = async () => {
      await released;
      return { kind: "accepted", messageHash: new Uint8Array(32) };
    };
    // One caller may hold three quarters of 8 MiB. Of three requests of 2.5 MB two fit, and one is refused.
    const answers = [1, 2, 3].map(() =>
      settlement.submit({ message: paymentMessage(0), private: new Uint8Array(2_500_000) }).then(
        () => "accepted",
        (error: unknown) => ConnectError.from(error).metadata.get("retry-after-ms"),
      ),
    );
    expect(await Promise.race(answers)).toBe("50");
    await expect.poll(() => script.submitted.length).toBe(2);
    release();
    expect((await Promise.all(answers)).sort()).toEqual(["50", "accepted", "accepted"]);
    await expect.poll(() => inFlightBytes(metrics)).toBe(0);
    expect((await settlement.submit({ message: paymentMessage(0) })).outcome).toBe(Outcome.ACCEPTED);
  });

  test("watchers are bounded, and a slot is freed when one disconnects", async () => {
    const config = configFrom({ rpc: { host: "127.0.0.1", port: 0, limits: { watchers: 1 } } }).rpc;
    const { admin } = await start({ config });
    const leave = new AbortController();
    const first = admin.watchStatus({ intervalMs: 50 }, { signal: leave.signal })[Symbol.asyncIterator]();
    expect((await first.next()).value).toMatchObject({ seat: "one" });
    const second = async (): Promise<string> => {
      for await (const { seat } of admin.watchStatus({ intervalMs: 50 })) return seat;
      return "";
    };
    expect((await errorOf(second())).code).toBe(Code.ResourceExhausted);
    leave.abort();
    await expect.poll(() => second().catch(() => "")).toBe("one");
  });
});

describe("malformed requests", () => {
  const fetchStatus = (url: string, headers: Record<string, string>, body: Uint8Array): Promise<number> =>
    new Promise((resolve, reject) => {
      const session = connect(url);
      session.on("error", reject);
      const stream = session.request({ ":method": "POST", ...headers });
      let code = 0;
      stream.on("response", (response) => {
        code = Number(response[":status"]);
      });
      stream.resume();
      stream.on("error", () => {});
      stream.on("close", () => {
        session.close();
        resolve(code);
      });
      stream.end(body);
    });
  const submit = "/validator.v1.SettlementService/Submit";
  const protobuf = { ":path": submit, "content-type": "application/proto" };

  test.each([
    // Connect itself answers bytes that are not the message.
    ["truncated protobuf", protobuf, Uint8Array.of(0x0a, 0xff), 500],
    ["an unknown content type", { ":path": submit, "content-type": "text/html" }, new Uint8Array(0), 415],
    ["compressed, which the server did not offer", { ...protobuf, "content-encoding": "gzip" }, Uint8Array.of(1), 501],
    ["an unknown method", { ...protobuf, ":path": "/validator.v1.SettlementService/Steal" }, new Uint8Array(0), 404],
    // HTTP/2 itself resets the stream.
    ["a length that is not the body's", { ...protobuf, "content-length": "9999999" }, new Uint8Array(0), 0],
    ["invalid JSON", { ":path": submit, "content-type": "application/json" }, Buffer.from("{"), 400],
    ["GET", { ":method": "GET", ":path": submit }, new Uint8Array(0), 405],
    ["an invalid host", { ":path": submit, ":authority": "a:b" }, new Uint8Array(0), 415],
  ])("%s", async (_, headers, body, expected) => {
    const { url, script } = await start();
    expect(await fetchStatus(url, headers, body)).toBe(expected);
    expect(script.submitted).toEqual([]);
    expect((await createClients(url).settlement.submit({ message: paymentMessage(0) })).outcome).toBe(Outcome.ACCEPTED);
  });
});

describe("administration", () => {
  test("status carries every field", async () => {
    const { admin } = await start();
    expect(await admin.getStatus({})).toMatchObject({
      seat: "one",
      region: "eu-west",
      finalizedHeight: 5n,
      settledHeight: 4n,
      settledPayments: 1_000n,
      awaitsSeal: true,
      standings: [{ seat: "two", score: 20, reason: "slow", demoted: true }],
      degradedRegions: ["us-east"],
      peers: [{ seat: "two", connected: false, rttMs: 1.5 }],
      settlementP50: 5,
      settlementP99: 12,
      blockPayments: 9,
      blockView: 4n,
    });
  });

  test("a watcher sees the status at once, after a change, and when nothing happens for its interval", async () => {
    const { url, script } = await start();
    const leave = new AbortController();
    const watch = createClients(url)
      .admin.watchStatus({ intervalMs: 60_000 }, { signal: leave.signal })
      [Symbol.asyncIterator]();
    expect((await watch.next()).value).toMatchObject({ view: 7n });
    await expect.poll(script.watching).toBe(1);
    script.status = { ...status, view: 8 };
    script.changed();
    expect((await watch.next()).value).toMatchObject({ view: 8n });
    leave.abort();
    await expect.poll(script.watching).toBe(0);
    const heartbeat = createClients(url).admin.watchStatus({ intervalMs: 30 })[Symbol.asyncIterator]();
    for (let i = 0; i < 3; i++) expect((await heartbeat.next()).value).toMatchObject({ view: 8n });
  });

  test("identity and genesis are served before there is a chain, everything else waits", async () => {
    const server = await startTestServer(scriptedHost(undefined));
    onTestFinished(() => server.rpc.close());
    const { admin, settlement } = createClients(server.url);
    expect((await admin.getIdentity({})).blsKey.length).toBe(48);
    expect((await admin.getStatus({})).notReady).toBe("waits for its genesis document");
    expect((await errorOf(settlement.submit({ message: paymentMessage(0) }))).code).toBe(Code.Unavailable);
    expect((await errorOf(admin.provideGenesis({}))).code).toBe(Code.InvalidArgument);
    expect((await errorOf(admin.provideGenesis({ genesis: Buffer.from("[]") }))).code).toBe(Code.FailedPrecondition);
    expect((await admin.provideGenesis({ genesis: Buffer.from("{}") })).chainId.length).toBe(32);
    expect((await settlement.submit({ message: paymentMessage(0) })).outcome).toBe(Outcome.ACCEPTED);
  });

  test("governance answers with the hash or the reason", async () => {
    const { admin } = await start();
    expect((await admin.submitGovernance({ transaction: Uint8Array.of(1, 2) })).transactionHash.length).toBe(32);
    const error = await errorOf(admin.submitGovernance({ transaction: Uint8Array.of(1) }));
    expect([error.code, error.rawMessage]).toEqual([
      Code.InvalidArgument,
      "transaction: not signed by the governance set",
    ]);
  });
});

test("closing ends open streams with UNAVAILABLE and frees the port", async () => {
  const script = scriptedServices();
  const server = await startTestServer(scriptedHost(script.services));
  const stream = createClients(server.url)
    .settlement.watchSettlements({ fromHeight: 1n, institution: 0 })
    [Symbol.asyncIterator]();
  await stream.next();
  const end = errorOf(stream.next());
  await server.rpc.close();
  expect((await end).code).toBe(Code.Unavailable);
  expect(script.ended()).toBe(1);
});

test("without TLS only a loopback address is bound", async () => {
  const config = { ...configFrom().rpc, host: "0.0.0.0" };
  await expect(startTestServer(scriptedHost(undefined), { config })).rejects.toThrow("TLS is required");
});
