/** What a bank can read and pay while its money is on the way to its home, or another chain does not answer. */
import { join } from "node:path";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { PATIENCE_MS } from "./submission/await-funds.ts";
import { FundsWatch, MAX_WAITING_FOR_FUNDS } from "./submission/funds-watch.ts";
import { BANKS } from "./testing/directory-fixture.ts";
import { writeReturn } from "./testing/follow-up-documents.ts";
import { harness, serveGateway, shardsOf, until } from "./testing/harness.ts";
import { writeInstant } from "./testing/instant-fixtures.ts";
import { said } from "./testing/other-gateways.ts";
import { type TestFile, uetrAt, writeFile } from "./testing/pacs008-fixtures.ts";

const [payer, , atHub, payee] = BANKS;
/** Each bank begins with 100 euros. */
const it = harness({ shards: { p1: [payer], p2: [payee] }, euro: { openingBalance: 10_000 } });
const asPayee = { "x-institution": payee };
const fail = () => Promise.reject(new Error("down"));
const read = async (path: string, bic: string = payee) => (await it.get(path, bic)).json();

/** Pays the payee 100 euros, which stay in `p1` until a test relays them. */
const payAcross = async () => expect(await said(it.post(writeFile()))).toBe("200 ACSC");

let files = 0;
/** Describes a new file of the payee, which was created so many ms ago. */
function fileOf(amounts: readonly string[], ageMs = 0): TestFile {
  const number = ++files;
  const payments = amounts.map((amount, at) => ({
    amount,
    uetr: uetrAt(1_000 * number + at),
    transactionId: `TX-${number}-${at}`,
    debtorAgent: payee,
    creditorAgent: atHub,
  }));
  const creationTime = new Date(Date.now() - ageMs).toISOString();
  return { messageId: `OUT-${number}`, creationTime, instructingAgent: payee, payments };
}
const send = (document: string, query = "") => said(it.post(document, asPayee, query));

/** Returns a function that resolves once a document has begun to wait for funds. */
function watchWaiting() {
  const enter = vi.spyOn(FundsWatch.prototype, "enter");
  onTestFinished(() => enter.mockRestore());
  return () => expect.poll(() => enter).toHaveBeenCalled();
}

describe("a payment that money in transit covers waits for it", () => {
  const cases: Record<string, readonly [document: () => string, answer: string, headers?: Record<string, string>]> = {
    "a transfer": [() => writeFile(fileOf(["200.00"])), "200 ACSC"],
    "an instant payment": [() => writeInstant(fileOf(["200.00"])), "200 ACSC"],
    "a file": [() => writeFile(fileOf(["100.00", "100.00"])), "200 ACSC ACSC"],
    "an atomic file": [() => writeFile(fileOf(["100.00", "100.00"])), "200 ACSC ACSC", { "x-atomicity": "message" }],
    "a file that it covers in part": [() => writeFile(fileOf(["100.00", "100.00", "5.00"])), "200 ACSC ACSC AM04"],
    "a file from yesterday": [() => writeFile(fileOf(["200.00"], 86_400_000)), "200 ACSC"],
    "a file of two messages": [
      () =>
        writeFile(fileOf(["100.00", "100.00"])).replace(
          "<ChrgBr>",
          "<SttlmTmReq><RjctTm>23:59:59Z</RjctTm></SttlmTmReq>$&",
        ),
      "200 ACSC ACSC",
    ],
  };
  test.for(Object.keys(cases))("%s", async (name) => {
    const [write, expected, headers] = cases[name]!;
    const waiting = watchWaiting();
    await payAcross();
    const answer = said(it.post(write(), { ...asPayee, ...headers }));
    await waiting();
    await it.swarm.relayAll();
    expect(await answer).toBe(expected);
  });

  test("a return in a bundle, at a gateway that has started since the payment", async () => {
    const waiting = watchWaiting();
    expect(await send(writeFile(fileOf(["100.00"])))).toBe("200 ACSC");
    await payAcross();
    await it.settleOn("p1");
    await it.restart({ delegateKeyFile: join(it.folder, "delegate") });
    const answer = send(writeReturn({ uetr: uetrAt(1), amount: "100.00" }));
    await waiting();
    await it.swarm.relayAll();
    expect(await answer).toBe("200 ACSC");
    expect(await it.metrics()).toContain(`gateway_signed_messages_total{bic="${payee}",signer="delegate"} 1`);
  });

  test("the loser of a race for the available funds, which the validators had accepted", async () => {
    const waiting = watchWaiting();
    await it.restart({ submitTimeoutMs: 20_000 });
    await payAcross();
    const home = it.swarm.chain("p2");
    const documents = [fileOf(["100.00"]), fileOf(["100.00"])];
    for (const file of documents) expect((await it.submit(writeFile(file), asPayee)).status).toBe(202);
    await home.settle();
    await home.pass(home.validator.peer.time + 5_000);
    await waiting();
    await it.swarm.relayAll();
    for (const { messageId } of documents)
      await expect.poll(async () => (await it.statusOf(messageId, payee)).status, { timeout: 10_000 }).toBe("ACSC");
  });

  test("and a dry run predicts that", async () => {
    await payAcross();
    expect(await send(writeFile(fileOf(["200.00", "0.01"])), "?dry-run=true")).toBe("200 ACTC AM04");
  });
});

test("a verdict that the money would not change does not wait for it", async () => {
  const paid = fileOf(["100.00"]);
  expect(await send(writeFile(paid))).toBe("200 ACSC");
  await payAcross();
  expect(await send(writeFile(fileOf(["100.01"])))).toBe("422 AM04");
  expect(await send(writeFile(paid))).toBe("200 ACSC");
  expect(await send(writeFile({ ...paid, messageId: "COPY" }))).toBe("422 DU03");
});

test("a covered payment asks no chain for the bank's money", async () => {
  const getAccounts = vi.fn(() => undefined);
  it.swarm.chain("p1").scriptAll({ getAccounts: ({ institution }) => (institution === 3 ? getAccounts() : undefined) });
  expect(await send(writeFile(fileOf(["100.00"])))).toBe("200 ACSC");
  expect(getAccounts).not.toHaveBeenCalled();
});

describe("while the money does not come", () => {
  test("a document is asked for again, holds up no other, and settles later", async () => {
    await payAcross();
    const document = writeFile(fileOf(["150.00"]));
    const answer = it.post(document, asPayee);
    expect(await send(writeFile(fileOf(["50.00"])))).toBe("200 ACSC");
    expect([(await answer).status, await (await answer).text()]).toEqual([503, expect.stringContaining("in transit")]);
    await it.swarm.relayAll();
    expect(await send(document)).toBe("200 ACSC");
  });

  test.for(["in transit", "on a silent chain"])("money %s puts a rejection off only for a time", async (where) => {
    if (where === "in transit") await payAcross();
    else it.swarm.chain("p1").scriptAll({ getAccounts: fail });
    const answers = [0, PATIENCE_MS].map((ageMs) => send(writeFile(fileOf(["200.00"], ageMs))));
    expect(await Promise.all(answers)).toEqual(["503", "422 AM04"]);
  });

  test("an instant payment gets its answer within its time limit", async () => {
    await payAcross();
    const acceptedAt = Date.now() - 3_000;
    expect(await send(writeInstant(fileOf(["200.00"]), acceptedAt))).toBe("422 AM04");
    expect(Date.now() - acceptedAt).toBeGreaterThan(5_500);
  });

  test("only so many documents of a bank wait", async () => {
    const waiting = watchWaiting();
    await it.restart({ submitTimeoutMs: 60_000, delegateKeyFile: join(it.folder, "delegate") });
    await payAcross();
    const answer = send(writeFile(fileOf(["200.00"])));
    await waiting();
    const watch = vi.mocked(FundsWatch.prototype.enter).mock.contexts[0] as FundsWatch;
    const others = Array.from({ length: MAX_WAITING_FOR_FUNDS - 1 }, () => watch.enter(3));
    expect([others.includes(undefined), watch.enter(0) === undefined]).toEqual([false, false]);
    expect(await send(writeFile(fileOf(["200.00"])))).toBe("503");
    await it.swarm.relayAll();
    expect(await answer).toBe("200 ACSC");
  });
});

describe("a bank's available funds and its pending payments need only its home", () => {
  async function expectAnswers(
    get: (path: string) => Promise<{ accounts: Record<string, unknown>[] }>,
    silentChains: readonly string[],
  ) {
    const [list, pending, queue] = await Promise.all(
      ["/accounts", "/pending", "/pending?queue=EUR"].map((path) => get(path)),
    );
    expect(list).toMatchObject({ silentChains });
    expect(list!.accounts[0]).toMatchObject({ available: "100.00", dueToday: { outgoing: "0.00" } });
    for (const unknown of ["balance", "inTransit", "dueToday.incoming"])
      expect(list!.accounts[0]).not.toHaveProperty(unknown);
    expect(pending).toMatchObject({ payments: [], silentChains });
    expect(queue).toEqual(expect.not.objectContaining({ silentChains }));
    expect(queue).toMatchObject({ payments: [] });
  }

  test.for(["hub", "p1"])("while %s is down", async (name) => {
    it.swarm.chain(name).scriptAll({ getAccounts: fail, listPending: fail });
    await expectAnswers(read, [name]);
  });

  test("at a gateway that follows no shard, which cannot answer for the shards' banks", async () => {
    await it.restart({ shards: [] });
    await expectAnswers((path) => read(path, atHub), ["p1", "p2"]);
    for (const path of ["/accounts", "/pending"]) expect((await it.get(path, payee)).status).toBe(503);
  });

  test("at a gateway that starts while the hub is down", async () => {
    const { config } = it.gateway;
    it.swarm.scriptAll({ getDirectory: fail });
    const { gateway, port, close } = await serveGateway({ ...config, dataDir: undefined, shards: shardsOf(it.swarm) });
    onTestFinished(close);
    await until(() => gateway.chains.directory() !== undefined && "files" in gateway.chains.named("p2"));
    const get = async (path: string) => (await fetch(`http://127.0.0.1:${port}${path}`, { headers: asPayee })).json();
    await expectAnswers(get, ["hub"]);
    expect((await get("/institutions")).institutions).toHaveLength(BANKS.length);
  });
});
