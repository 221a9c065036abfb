/** A gateway in front of a hub and two shards: a bank pays at home, and nothing twice after a move. */
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { utcDayOf } from "../lib/utc-day.ts";
import { dayMs } from "../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { unfunded } from "../testkit/virtual-time/stepped-swarm.ts";
import { asSender, harness, serveGateway, shardsOf, statusesIn, until } from "./testing/harness.ts";
import { uetrAt, writeFile } from "./testing/pacs008-fixtures.ts";

const [payer, payee] = ["QSWADEFFXXX", "QSWDSESSXXX"];
const it = harness({ shards: { p1: [payer], p2: [payee] } });

const summary = async (response: Response) => `${response.status} ${await statusesIn(response)}`.trim();
const send = async (...request: Parameters<typeof it.post>) => summary(await it.post(...request));
const ask = async (path: string, bic = payer) => summary(await it.get(path, bic, { accept: "application/xml" }));
const submitted = (name: string) => it.swarm.chain(name).submissions.length;
const fail = () => Promise.reject(new Error("down"));
const other = (more = {}) =>
  writeFile({ messageId: "FILE-2", payments: [{ uetr: uetrAt(9), transactionId: "TX-9", ...more }] });

async function pay(home: string, file = writeFile(), answer = "200 ACSC"): Promise<void> {
  expect(await send(file)).toBe(answer);
  await it.settleOn(home);
}

async function move(to: string): Promise<void> {
  await it.swarm.move("begin", payer, to);
  await it.swarm.move("finish", payer, to);
  await it.allCaughtUp();
}

test("a bank pays at its home, and both banks get the status", async () => {
  await pay("p1");
  expect(["hub", "p1", "p2"].map(submitted)).toEqual([0, 1, 0]);
  expect(await ask("/messages/FILE-1")).toBe("200 ACSC");
  expect(await ask(`/payments/${uetrAt(1)}`, payee)).toBe("200 ACSC");
  expect(await ask(`/payments/${uetrAt(2)}`)).toBe("404");
  expect(await it.metrics()).toContain(`{shard="p1"} ${it.swarm.chain("p1").height}\n`);
});

test("shards come and go without a restart, and none is left out of a denial", async () => {
  const { validators } = it.swarm;
  const shards = shardsOf(it.swarm);
  it.gateway.useValidators({ validators, shards: shards.slice(0, 1) });
  await pay("p1");
  expect(await ask(`/payments/${uetrAt(2)}`)).toBe("503");
  await expect
    .poll(() => {
      it.gateway.useValidators({ validators, shards });
      return ask(`/payments/${uetrAt(2)}`);
    })
    .toBe("404");
});

test("the probe names a bank whose home lacks its residency zone, although the hub has it", async () => {
  it.swarm.chain("p1").scriptAll({ getDirectory: async (_, truth) => ({ ...(await truth()), zones: [] }) });
  await it.serve([payer, payee], { zone: "EU" });
  const ready = it.warnings();
  expect(ready).toMatch(`${payer} cannot send: the chain has no residency zone EU`);
  expect(ready).not.toMatch(payee);
  expect([await send(writeFile()), submitted("p1")]).toEqual(["503", 0]);
});

test("a gateway that lacks a shard is ready to serve, but does not prove a release", async () => {
  const shards = shardsOf(it.swarm);
  const answers = [];
  for (const more of [{ shards: shards.slice(1) }, { shards }])
    for (const readyWithAllChains of [false, true]) {
      await it.restart({ ...more, readyWithAllChains });
      answers.push((await it.get("/readyz")).status);
    }
  expect(answers).toEqual([200, 503, 200, 200]);
});

test("a gateway that starts while the hub is down takes the payments of a shard", async () => {
  const { config } = it.gateway;
  await it.stop();
  it.swarm.scriptAll({ getDirectory: fail });
  const { gateway, port, close } = await serveGateway(config);
  await until(() => "files" in gateway.chains.named("p1") && gateway.chains.directory() !== undefined);
  const request = { method: "POST", body: writeFile(), headers: { ...asSender, "content-type": "application/xml" } };
  expect((await fetch(`http://127.0.0.1:${port}/iso20022`, request)).status).toBe(200);
  expect((await fetch(`http://127.0.0.1:${port}/readyz`)).status).toBe(200);
  expect(gateway.directory()).toBeUndefined();
  await close();
  it.swarm.scripts.clear();
  await it.start();
});

test("a suspension in the shard stops its bank at a gateway whose hub is down, until the shard lifts it", async () => {
  const listed = async () => (await (await it.get("/institutions", payee)).json()) as { institutions: object[] };
  it.swarm.scriptAll({ getDirectory: fail, submit: fail });
  for (const suspended of [true, false]) {
    await it.swarm.chain("p1").govern({ kind: suspended ? "suspend-institution" : "resume-institution", bic: payer });
    await expect
      .poll(async () => (await listed()).institutions)
      .toContainEqual(expect.objectContaining({ bic: payer, suspended }));
    expect(await send(suspended ? writeFile() : other())).toBe(suspended ? "422 AG10" : "200 ACSC");
  }
});

describe("after a move", () => {
  test("the old home answers for its message ids and payments, also at another gateway", async () => {
    const file = writeFile({ payments: [{ transactionId: "TX-1" }] });
    await pay("p1", file);
    await move("p2");
    await it.restart();
    expect(await send(file)).toBe("200 ACSC");
    expect(await send(writeFile({ payments: [{ amount: "7.00" }] }))).toBe("422 DU01");
    expect(submitted("p2")).toBe(0);
    expect(await send(writeFile({ messageId: "DRY" }), asSender, "?dry-run=true")).toBe("422 DU03");
    expect(await send(writeFile({ messageId: "UETR", payments: [{ transactionId: "NEW" }] }))).toBe("422 DU03");
    expect(await send(writeFile({ messageId: "TXID", payments: [{ uetr: uetrAt(5), transactionId: "TX-1" }] }))).toBe(
      "422 DU03",
    );
    expect(await ask("/messages/FILE-1")).toBe("200 ACSC");
    expect(await ask(`/payments/${uetrAt(1)}`)).toBe("200 ACSC");
    await pay("p2", other());
    expect(await ask("/messages/FILE-2")).toBe("200 ACSC");
  });

  test("a split file that the move has cut off is not executed again", async () => {
    const date = utcDayOf(Date.now() + dayMs);
    const deadline = "<SttlmTmReq><RjctTm>23:00:00Z</RjctTm></SttlmTmReq>$&";
    const file = writeFile({ payments: [{ date }, { date }] }).replace("<ChrgBr>", deadline);
    it.swarm.chain("p1").scriptAll({ submit: () => (submitted("p1") > 1 ? fail() : undefined) });
    expect(await send(file)).toBe("503");
    expect(await it.statusOf()).toMatchObject({ status: "PDNG", payments: { length: 1 } });
    it.swarm.chain("p1").scripts.clear();
    await move("p2");
    expect(await send(file)).toBe("400 DU01");
    expect(submitted("p2")).toBe(0);
  });

  test("a rejection stays final", async () => {
    await pay("p1", other(unfunded), "422 AM04");
    await move("hub");
    expect(await send(other(unfunded))).toBe("422 AM04");
    expect(submitted("hub")).toBe(0);
    expect(await ask("/messages/FILE-2")).toBe("200 AM04");
  });

  test("nothing is signed while the old home is silent", async () => {
    await move("p2");
    for (const script of [{ findMessages: fail }, { findPayments: fail }]) {
      it.swarm.chain("p1").scriptAll(script);
      expect(await send(writeFile())).toBe("503");
    }
    expect(submitted("p2")).toBe(0);
  });
});

test("a moving bank gets the status of what it has paid", async () => {
  await pay("p1");
  await it.swarm.move("begin", payer, "p2");
  await it.allCaughtUp();
  expect(await ask("/messages/FILE-1")).toBe("200 ACSC");
  expect(await ask("/messages/FILE-2")).toBe("503");
});

test.for(["its own key", "the delegate"])("a fenced file signed by %s is asked for again", async (signer) => {
  if (signer === "the delegate") await it.restart({ delegateKeyFile: join(it.folder, "delegate") });
  // The old home has fenced the bank, and the gateway does not know yet.
  const thaw = Promise.withResolvers<never>();
  thaw.promise.catch(() => {});
  const chains = ["hub", "p1", "p2"].map((name) => it.swarm.chain(name));
  for (const chain of chains) chain.scriptAll({ getDirectory: () => thaw.promise });
  await it.swarm.move("begin", payer, "p2");
  expect(await send(writeFile())).toBe("503");
  for (const chain of chains) chain.scripts.clear();
  thaw.reject(new Error("ask again"));
  await it.allCaughtUp();
  await it.settleOn("p1");
  expect(await it.feedOf(payer, "", "reports")).toEqual([]);

  const refused = await it.post(other());
  expect([refused.status, refused.headers.get("retry-after")]).toEqual([503, "1"]);
  expect(await refused.text()).toContain("moving");

  await it.swarm.move("finish", payer, "p2");
  await it.allCaughtUp();
  expect(await ask("/messages/FILE-1")).toBe("404");
  await pay("p2");
  expect(await ask("/messages/FILE-1")).toBe("200 ACSC");
});
