import "reflect-metadata";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { type ClientHttp2Session, connect } from "node:http2";
import { create, toBinary } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from "vitest";
import { subjectOf } from "../../../lib/net/site-tls.ts";
import {
  type Authority,
  createCrl,
  type Issued,
  issueCertificate,
  makeAuthority,
  systemAccess,
} from "../../../lib/testing/certificates.ts";
import { messageHeaderLength, recordOffset } from "../../../protocol/codec/payment-message.ts";
import { encodePrivatePayload } from "../../../protocol/codec/private-payload.ts";
import {
  SubmitResponse_Outcome as Outcome,
  GetMessageResponse_State as State,
  type WatchSettlementsRequest,
  WatchSettlementsRequestSchema,
} from "../../../protocol/proto/validator/v1/validator_pb.js";
import { allInstitutions } from "../services/settlement.ts";
import {
  configFrom,
  createClients,
  paymentBundle,
  paymentMessage,
  type Script,
  scriptedHost,
  scriptedServices,
  setAccess,
  settledBlock,
  startTestServer,
  startTlsServer,
  type TestServer,
} from "../testing/servers.ts";

let server: TestServer;
let script: Script;
let authority: Authority;
let bankA: Issued;
let bankB: Issued;
let operator: Issued;
let gateway: Issued;

const banks = ["CN=gateway,O=Bank A,C=DE", "CN=gateway,O=Bank B,C=FR"];
const grantBoth = () => setAccess(script.services, ...banks.map((subject) => systemAccess(authority.cert, subject)));

beforeAll(async () => {
  authority = await makeAuthority("CN=authority");
  const own = await issueCertificate(authority, "CN=validator one");
  const subjects = ["C=DE, O=Bank A, CN=gateway", "C=FR, O=Bank B, CN=gateway", "CN=operator", "O=bank, CN=swarm"];
  const issued = await Promise.all(subjects.map((name) => issueCertificate(authority, name)));
  [bankA, bankB, operator, gateway] = issued as [Issued, Issued, Issued, Issued];
  script = scriptedServices();
  grantBoth();
  server = await startTlsServer(script.services, own, authority.cert, {
    operators: ["CN=operator"],
    gateways: ["CN=swarm,O=bank"],
    backups: ["CN=backup"],
    archivers: ["CN=archive,O=bank", "CN=archive-2,O=bank"],
  });
});
afterAll(() => server.rpc.close());

const as = (issued: Partial<Issued>) => createClients(server.url, { ca: authority.cert, ...issued });

test("a bank reads only its own netting groups, and an unknown state is not an empty list", async () => {
  vi.spyOn(script.services, "settledSections").mockReturnValue(undefined);
  await expect(as(gateway).settlement.getNetting({})).rejects.toMatchObject({ code: Code.Unavailable });
  const groups = [{ name: "retail", members: [{ account: 0 }] }] as never;
  const settled = { chainId: "00", sections: { netting: groups }, height: 1, time: 1 };
  vi.spyOn(script.services, "settledSections").mockReturnValue(settled);
  const responses = await Promise.all([bankA, bankB, gateway].map((each) => as(each).settlement.getNetting({})));
  expect(responses.map((response) => response.groups.includes("retail"))).toEqual([true, false, true]);
});

/** Opens more connections with these certificates than one caller may have, so that one is refused. */
async function connectTooOften(callers: readonly Issued[]): Promise<readonly ClientHttp2Session[]> {
  const tls = callers.map((issued) => ({ ca: authority.cert, ...issued }));
  const sessions = Array.from({ length: 65 }, (_, i) => connect(server.url, tls[i % tls.length]));
  await Promise.all(sessions.map((session) => once(session, "remoteSettings")));
  return sessions;
}

/** Opens a stream of settlements and reads nothing of it. Resolves once the first block waits for its reader. */
async function watchUnread(issued: Issued, request: WatchSettlementsRequest): Promise<ClientHttp2Session> {
  const session = connect(server.url, { ca: authority.cert, ...issued, settings: { initialWindowSize: 0 } });
  const stream = session.request({
    ":method": "POST",
    ":path": "/validator.v1.SettlementService/WatchSettlements",
    "content-type": "application/connect+proto",
  });
  const body = toBinary(WatchSettlementsRequestSchema, request);
  stream.on("error", () => {}).end(Buffer.concat([Buffer.of(0, 0, 0, 0, body.length), body]));
  await once(stream, "response");
  return session;
}

async function codeOf(call: Promise<unknown>): Promise<Code | "ok"> {
  return call.then(
    () => "ok" as const,
    (error: unknown) => ConnectError.from(error).code,
  );
}

async function expectDenied(call: Promise<unknown>): Promise<void> {
  expect(await codeOf(call)).toBe(Code.PermissionDenied);
}

test.each([
  ["O=bank, OU=zone-EU, CN=archive", [true, true, true, false]],
  ["O=bank, OU=zone-CH, CN=archive", [true, false, false, false]],
  ["O=bank, CN=archive", [true, false, false, true]],
  ["O=other, OU=zone-EU, CN=archive", [false, false, false, false]],
])("an archiver reads payloads and reports only for its own zone: %s", async (subject, allowed) => {
  vi.spyOn(script.services, "privatePayloads").mockImplementation(async function* () {
    yield { message: new Uint8Array(32), content: Uint8Array.of(1), zone: "EU" };
  });
  const { admin, settlement } = as(await issueCertificate(authority, subject));
  const chainId = Buffer.from(script.services.directory().chainId, "hex");
  const calls = [
    settlement.getBlockRange({ fromHeight: 1n }),
    Array.fromAsync(admin.readPrivatePayloads({})),
    ...["EU", ""].map((zone) => admin.reportArchive({ chainId, zone })),
  ];
  expect(await Promise.all(calls.map(codeOf))).toEqual(allowed.map((may) => (may ? "ok" : Code.PermissionDenied)));
});

test.each([
  ["O=bank, OU=zone-EU, CN=archive", false],
  ["O=bank, OU=zone-EU, CN=archive-2", true],
])("neither of two archivers reports in the other's name: %s", async (subject, isSecond) => {
  const { admin } = as(await issueCertificate(authority, subject));
  const report = { chainId: Buffer.from(script.services.directory().chainId, "hex"), zone: "EU" };
  await admin.reportArchive({ ...report, isSecond });
  await expectDenied(admin.reportArchive({ ...report, isSecond: !isSecond }));
});

test("a read of the audit trail counts only for the archiver that has made it", async () => {
  const tls = { cert: "c", key: "k", ca: "a", archivers: ["CN=archive", "CN=archive-2"], backups: ["CN=backup"] };
  const config = configFrom({ rpc: { host: "127.0.0.1", port: 0, tls } }).rpc;
  const own = { ...(await issueCertificate(authority, "CN=validator two")), ca: authority.cert };
  const host = scriptedHost(script.services);
  const readTrail = vi.spyOn(host, "readTrail");
  const { rpc, url } = await startTestServer(host, { config, tls: own });
  onTestFinished(() => rpc.close());
  for (const subject of [...tls.archivers, ...tls.backups]) {
    const { admin } = createClients(url, { ca: authority.cert, ...(await issueCertificate(authority, subject)) });
    await codeOf(Array.fromAsync(admin.readTrail({})));
  }
  expect(readTrail.mock.calls.map(([, , by]) => by)).toEqual([["first"], ["second"], []]);
});

describe("connections", () => {
  test("a certificate of the authority, over HTTP/2 with TLS", async () => {
    expect((await as(bankA).admin.getStatus({})).seat).toBe("one");
  });

  test("no certificate, no answer", async () => {
    expect(await codeOf(as({}).admin.getStatus({}))).not.toBe("ok");
  });

  test("one certificate is limited to its quota of the connections", async () => {
    const sessions = await connectTooOften([bankA]);
    expect(await codeOf(as(bankA).admin.getStatus({}))).toBe(Code.Unavailable);
    // A client that is cut off at once returns at once, and every handshake delays the others.
    expect(sessions.filter(({ closed }) => closed)).toEqual([]);
    expect(await codeOf(as(bankB).admin.getStatus({}))).toBe("ok");
    for (const session of sessions) session.destroy();
  });

  test("another authority's certificate with the right subject, no answer", async () => {
    const other = await makeAuthority("CN=authority");
    const forged = await issueCertificate(other, "C=DE, O=Bank A, CN=gateway");
    const before = script.submitted.length;
    expect(await codeOf(as(forged).settlement.submit({ message: paymentMessage(0) }))).not.toBe("ok");
    expect(script.submitted.length).toBe(before);
  });
});

describe("a certificate of another swarm, by the same authority", () => {
  test("reads nothing, watches nothing, and leaves the connections to others", async () => {
    const others = await Promise.all(
      ["a", "b", "c", "d", "e"].map((name) => issueCertificate(authority, `O=else, CN=${name}`)),
    );
    const [outsider] = others as [Issued];
    const { admin, settlement } = as(outsider);
    const watch = async () => {
      for await (const _ of admin.watchStatus({ intervalMs: 50 })) return;
    };
    const calls = [settlement.getDirectory({}), admin.getStatus({}), admin.getIdentity({}), admin.getChainReport({})];
    expect(await Promise.all([...calls, watch()].map(codeOf))).toEqual(Array(5).fill(Code.PermissionDenied));

    const sessions = await connectTooOften(others);
    expect(await codeOf(as(bankB).settlement.getDirectory({}))).toBe("ok");
    for (const session of sessions) session.destroy();
  });

  test("a known certificate is limited to its quota of the watchers", async () => {
    const leave = new AbortController();
    const watch = ({ admin }: ReturnType<typeof as>) => {
      const stream = admin.watchStatus({ intervalMs: 50 }, { signal: leave.signal });
      return codeOf(stream[Symbol.asyncIterator]().next());
    };
    const [one, other] = [as(bankA), as(bankB)];
    const seen = await Promise.all(Array.from({ length: 129 }, () => watch(one)));
    expect(seen.filter((code) => code === Code.ResourceExhausted)).toHaveLength(1);
    expect(await watch(other)).toBe("ok");
    leave.abort();
  });
});

describe("what a certificate may submit", () => {
  test("an institution submits only its own messages", async () => {
    expect((await as(bankA).settlement.submit({ message: paymentMessage(0) })).outcome).toBe(Outcome.ACCEPTED);
    const before = script.submitted.length;
    await expectDenied(as(bankB).settlement.submit({ message: paymentMessage(0) }));
    await expectDenied(as(operator).settlement.submit({ message: paymentMessage(0) }));
    expect(script.submitted.length).toBe(before);
    expect((await server.metrics.scrape()).text).toContain('ingress_messages_total{outcome="forbidden",seat="one"} 2');
  });

  test("submitting a bundle requires acting for every institution in it", async () => {
    const outcomeOf = async (caller: Issued, institutions: readonly number[]) =>
      codeOf(as(caller).settlement.submit({ message: paymentBundle(institutions) }));
    expect(await outcomeOf(gateway, [0, 1, 2])).toBe("ok");
    expect(await outcomeOf(bankA, [0, 0])).toBe("ok");
    expect(await outcomeOf(bankA, [0, 1])).toBe(Code.PermissionDenied);
    expect(await outcomeOf(operator, [0])).toBe(Code.PermissionDenied);
  });

  test("a bundle's outcome is visible only to callers that may submit it", async () => {
    const stateFor = async (caller: Issued, institutions: readonly number[]) => {
      script.bundle = institutions;
      const request = { institution: allInstitutions, messageIdHash: new Uint8Array(32) };
      return (await as(caller).settlement.getMessage(request)).state;
    };
    expect(await stateFor(gateway, [0, 1, 2])).toBe(State.SETTLED);
    expect(await stateFor(bankA, [0, 0])).toBe(State.SETTLED);
    expect(await stateFor(bankA, [0, 1])).toBe(State.UNKNOWN);
    expect(await stateFor(operator, [0])).toBe(State.UNKNOWN);
  });

  test("no caller acts for an institution that has no registered certificate or does not exist", async () => {
    await expectDenied(as(bankA).settlement.submit({ message: paymentMessage(2) }));
    await expectDenied(as(bankA).settlement.submit({ message: paymentMessage(4_000_000_000) }));
  });

  test("bytes that are no payment message are refused before they count for anyone", async () => {
    expect(await codeOf(as(bankA).settlement.submit({ message: new Uint8Array(300) }))).toBe(Code.InvalidArgument);
  });

  test("the swarm's gateways act for every institution, and govern nothing", async () => {
    expect((await as(gateway).settlement.submit({ message: paymentMessage(0) })).outcome).toBe(Outcome.ACCEPTED);
    expect(await codeOf(as(gateway).settlement.getPrivate({ messages: [new Uint8Array(32).fill(2)] }))).toBe("ok");
    for await (const _ of as(gateway).settlement.watchSettlements({ fromHeight: 1n, institution: allInstitutions }))
      break;
    await expectDenied(as(gateway).admin.provideGenesis({ genesis: Buffer.from("{}") }));
  });

  test("genesis and governance are the operators'", async () => {
    await expectDenied(as(bankA).admin.provideGenesis({ genesis: Buffer.from("{}") }));
    await expectDenied(as(bankA).admin.submitGovernance({ transaction: Uint8Array.of(1, 2) }));
    expect(await codeOf(as(operator).admin.provideGenesis({ genesis: Buffer.from("{}") }))).toBe("ok");
    expect(await codeOf(as(operator).admin.submitGovernance({ transaction: Uint8Array.of(1, 2) }))).toBe("ok");
  });
});

describe("what a certificate may read", () => {
  test("an institution reads only its own balances", async () => {
    expect((await as(bankA).settlement.getAccounts({ institution: 0 })).accounts).toHaveLength(1);
    await expectDenied(as(bankB).settlement.getAccounts({ institution: 0 }));
    expect(await codeOf(as(bankA).settlement.findPayments({ institution: 0 }))).toBe("ok");
    await expectDenied(as(bankB).settlement.findPayments({ institution: 0 }));
    await expectDenied(as(bankB).settlement.getAccounts({ institution: 4_000_000_000 }));
    expect(await codeOf(as(operator).settlement.getAccounts({ institution: 0 }))).toBe("ok");
  });

  test("private payloads go to the sender and to those it credited", async () => {
    const message = new Uint8Array(32).fill(2);
    expect(await codeOf(as(bankA).settlement.getPrivate({ messages: [message] }))).toBe("ok");
    expect(await codeOf(as(bankB).settlement.getPrivate({ messages: [message] }))).toBe("ok");
    expect(await codeOf(as(operator).settlement.getPrivate({ messages: [message] }))).toBe(Code.NotFound);
  });

  test("a credited bank gets only the items of payments to it, and a caller no more bytes than it allows", async () => {
    onTestFinished(() => void vi.restoreAllMocks());
    const signed = paymentMessage(0, 2);
    signed.fill(0, messageHeaderLength + recordOffset.creditor, messageHeaderLength + recordOffset.creditor + 4);
    const item = (n: number) => ({ salt: new Uint8Array(16).fill(n), content: new Uint8Array(n) });
    const [content, redacted] = [encodePrivatePayload([item(1), item(2)]), encodePrivatePayload([item(0), item(2)])];
    const directory = script.services.directory();
    const accounts = [0, 1].map((index) => ({ ...directory.accounts[0]!, index, institution: index }));
    vi.spyOn(script.services, "directory").mockReturnValue({ ...directory, accounts });
    vi.spyOn(script.services, "privatePayload").mockResolvedValue({
      kind: "found",
      content,
      signed,
      institution: 0,
      creditors: [0, 1],
    });
    const read = async (caller: Issued, more = {}) =>
      new Uint8Array(
        (await as(caller).settlement.getPrivate({ messages: [new Uint8Array(32)], ...more })).contents[0]!,
      );
    expect(await read(bankA)).toEqual(content);
    expect(await read(bankB)).toEqual(redacted);
    expect(await read(gateway, { creditor: 1 })).toEqual(redacted);
    expect(await read(bankB, { creditor: 0 })).toEqual(encodePrivatePayload([item(0), item(0)]));
    expect(await codeOf(read(bankA, { maxBytes: 100 }))).toBe(Code.OutOfRange);
  });

  test("messages, payments and proofs are read by their parties and by operators", async () => {
    const outsider = await issueCertificate(authority, "CN=outsider");
    const uetr = new Uint8Array(16);
    for (const party of [bankA, bankB, operator]) {
      expect(await codeOf(as(party).settlement.getPayment({ institution: 0, uetr }))).toBe("ok");
      expect(await codeOf(as(party).settlement.getProof({ institution: 0, uetr }))).toBe("ok");
    }
    await expectDenied(as(outsider).settlement.getPayment({ institution: 0, uetr }));
    for (const party of [bankB, operator])
      expect(await codeOf(as(party).settlement.getReceivedPayment({ institution: 1, uetr }))).toBe("ok");
    await expectDenied(as(bankA).settlement.getReceivedPayment({ institution: 1, uetr }));
    await expectDenied(as(outsider).settlement.getProof({ institution: 0, uetr }));
    await expectDenied(as(outsider).settlement.getMessage({ institution: 0, messageIdHash: new Uint8Array(32) }));
    const messages = { institution: 0, messageIdHashes: [new Uint8Array(32)] };
    for (const caller of [bankA, operator])
      expect(await codeOf(as(caller).settlement.findMessages(messages))).toBe("ok");
    for (const caller of [bankB, outsider]) await expectDenied(as(caller).settlement.findMessages(messages));
  });

  test("all settlements are an operator's to watch, an institution's its own", async () => {
    const first = async (caller: Issued, institution: number): Promise<void> => {
      for await (const _ of as(caller).settlement.watchSettlements({ fromHeight: 1n, institution })) return;
    };
    expect(await codeOf(first(operator, allInstitutions))).toBe("ok");
    expect(await codeOf(first(bankB, 1))).toBe("ok");
    await expectDenied(first(bankB, 0));
    await expectDenied(first(bankB, allInstitutions));
  });
});

test("only operators record orders", async () => {
  await expectDenied(as(bankA).admin.confirmDate({ date: "2027-03-01" }));
  expect(await codeOf(as(operator).admin.confirmDate({ date: "2027-03-01" }))).toBe("ok");
  await expectDenied(as(bankA).admin.recordCommand({ order: "restart", by: "ann" }));
  expect(await codeOf(as(operator).admin.recordCommand({ order: "restart", by: "ann" }))).toBe("ok");
});

describe("the backup role", () => {
  const read = async (caller: Issued, replay = 1): Promise<void> => {
    for await (const _ of as(caller).admin.readCheckpoint({ height: 0n, replay })) return;
  };

  test("checkpoints are read by backup clients and operators, and by no institution", async () => {
    const backup = await issueCertificate(authority, "CN=backup");
    // The caller is allowed, but this validator has no checkpoint.
    expect(await codeOf(read(backup))).toBe(Code.Unavailable);
    expect(await codeOf(read(operator))).toBe(Code.Unavailable);
    await expectDenied(read(bankA));
    expect(await codeOf(read(backup, 100_000))).toBe(Code.InvalidArgument);
  });

  test("it may give a restored state, and nothing else that an operator may", async () => {
    const backup = await issueCertificate(authority, "CN=backup");
    const part = { case: "state", value: Uint8Array.of(1) } as const;
    expect(await codeOf(as(backup).admin.provideState({ index: 0, part }))).toBe(Code.FailedPrecondition);
    expect(await codeOf(as(backup).admin.provideState({ index: 0 }))).toBe(Code.InvalidArgument);
    await expectDenied(as(bankA).admin.provideState({ index: 0, part }));
    await expectDenied(as(backup).admin.provideGenesis({ genesis: Buffer.from("{}") }));
  });
});

test("a bank that does not read its settlements fills no memory: its next stream ends, and may begin again", async () => {
  const [outcome] = settledBlock(2).messages;
  script.blocks.push({ ...settledBlock(2), messages: Array(1 << 16).fill(outcome) });
  const request = create(WatchSettlementsRequestSchema, { fromHeight: 2n, institution: 1 });
  const watch = async ({ settlement }: ReturnType<typeof as>) => {
    for await (const { height } of settlement.watchSettlements(request)) return height;
    return undefined;
  };
  const unread = await Promise.all([watchUnread(bankB, request), watchUnread(bankB, request)]);
  const bank = as(bankB);
  expect(await codeOf(watch(bank))).toBe(Code.ResourceExhausted);
  expect(await watch(as(gateway))).toBe(2n);
  for (const session of unread) session.destroy();
  await expect.poll(() => codeOf(watch(bank))).toBe("ok");
  script.blocks.pop();
});

test("a certificate that no longer represents an institution stops receiving its settlements", async () => {
  const { directory, settlements } = script.services;
  script.services.settlements = async function* () {
    yield settledBlock(1);
    // The chain names another certificate from here on.
    script.services.directory = () => ({ ...directory(), institutions: [] });
    yield settledBlock(2);
  };
  const watch = as(bankB).settlement.watchSettlements({ fromHeight: 1n, institution: 1 })[Symbol.asyncIterator]();
  expect((await watch.next()).value).toMatchObject({ height: 1n });
  await expectDenied(watch.next());
  Object.assign(script.services, { directory, settlements });
});

test("a bank's own authority admits its systems by their roles, until the chain revokes them", async () => {
  onTestFinished(grantBoth);
  const [own, rival] = [await makeAuthority("CN=A"), await makeAuthority("CN=B")];
  const roles = ["read", "pay", "enter"] as const;
  const principals = roles.map((role) => ({ name: role, roles: [role], subjects: [`CN=${role}`] }));
  setAccess(script.services, { ...systemAccess(own.cert, ""), principals }, systemAccess(rival.cert, "CN=operator"));
  async function rightsOf(issuer: Authority, subject: string): Promise<boolean[]> {
    const { settlement, admin } = as(await issueCertificate(issuer, subject));
    const calls = [
      settlement.getAccounts({ institution: 0 }),
      settlement.submit({ message: paymentMessage(0) }),
      admin.confirmDate({ date: "2027-03-01" }),
    ];
    return Promise.all(calls.map(async (call) => (await codeOf(call)) === "ok"));
  }
  expect(await rightsOf(own, "CN=read")).toEqual([true, false, false]);
  expect(await rightsOf(own, "CN=pay")).toEqual([false, true, false]);
  for (const [issuer, subject] of [
    [own, "CN=enter"],
    [rival, "CN=pay"],
    [authority, "CN=pay"],
    [rival, "CN=operator"],
  ] as const)
    expect(await rightsOf(issuer, subject)).toEqual([false, false, false]);
  const statuses = as(await issueCertificate(own, "CN=read")).admin.watchStatus({ intervalMs: 50 });
  const stream = statuses[Symbol.asyncIterator]();
  await stream.next();
  grantBoth();
  expect(await codeOf(Array.fromAsync({ [Symbol.asyncIterator]: () => stream }))).not.toBe("ok");
});

test("a subject is written as RFC 4514 does, so that no value can pass for two", async () => {
  const certificate = async (subject: string): Promise<string> =>
    subjectOf(new X509Certificate((await issueCertificate(authority, subject)).cert));
  expect(await certificate("C=DE, O=Bank A, CN=gateway")).toBe("CN=gateway,O=Bank A,C=DE");
  expect(await certificate("C=DE, O=Bank\\, A, CN=gate\\+way")).toBe("CN=gate\\+way,O=Bank\\, A,C=DE");
});

test("a revoked certificate does not get in, and ends the connections that it opened", async () => {
  const own = await issueCertificate(authority, "CN=validator one");
  const [lost, kept] = [as(bankA), as(bankB)];
  const states = () =>
    Promise.all([lost, kept, as(bankA), as(bankB)].map((caller) => codeOf(caller.admin.getStatus({}))));
  expect(await states()).toEqual(["ok", "ok", "ok", "ok"]);
  const renew = (ca: string) => server.rpc.renew({ cert: own.cert, key: own.key, ca });
  renew(authority.cert + (await createCrl(authority, bankA)));
  const [first, second, again, other] = await states();
  expect([first === "ok", second, again === "ok", other]).toEqual([false, "ok", false, "ok"]);
  renew(authority.cert);
});

test("a renewed certificate is shown to new connections; what is no certificate changes nothing", async () => {
  const next = await makeAuthority("CN=next authority");
  const [own, caller] = await Promise.all([
    issueCertificate(next, "CN=validator one"),
    issueCertificate(next, "CN=operator"),
  ]);
  const open = as(operator);
  expect(await codeOf(open.admin.getStatus({}))).toBe("ok");
  const withNext = () => createClients(server.url, { ca: next.cert, ...caller });
  expect(() => server.rpc.renew({ cert: own.cert, key: operator.key, ca: next.cert })).toThrow();
  expect(await codeOf(withNext().admin.getStatus({}))).not.toBe("ok");
  server.rpc.renew({ cert: own.cert, key: own.key, ca: next.cert });
  expect(await codeOf(withNext().admin.getStatus({}))).toBe("ok");
  expect(await codeOf(as(operator).admin.getStatus({}))).not.toBe("ok");
  expect(await codeOf(open.admin.getStatus({}))).toBe("ok");
});
