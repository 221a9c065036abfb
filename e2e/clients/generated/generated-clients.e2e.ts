/** Unpatched clients of openapi-generator and oapi-codegen against a real swarm, directly and behind nginx. */
import { describe, expect, test } from "vitest";
import { outcomesIn, writeDecision, writeInstant } from "../../../gateway/testing/instant-fixtures.ts";
import { openBank } from "../../../testkit/bank/bank.ts";
import type { FeedEntry } from "../../../testkit/bank/connection.ts";
import { install } from "../../../testkit/programs/programs.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { frankfurt, newYork, singapore, stockholm } from "../../../testkit/swarm/manifests.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";
import { eventually } from "../../../testkit/wait.ts";
import { payDuringLargeFile } from "../large-file.ts";
import { builds } from "./builds.ts";
import { ClientBank } from "./client-bank.ts";
import { operations, startDriver } from "./driver.ts";
import { startNewerGateway } from "./newer-gateway.ts";
import { prepareCalls } from "./operations.ts";
import { debtorName, officerSubject, order, saveBankCredentials, startBankProxy, useClientsSwarm } from "./swarm.ts";

install("nginx");
const clients = Object.entries(builds).map(([name, build]) => [name, build()] as const);
const shared = useClientsSwarm();
const closedAccount = "SE3550000000054910000003";

/** Evens out what languages spell differently: times, and absent values and lists. */
const normalize = (json: unknown): unknown =>
  JSON.parse(JSON.stringify(json), (_, value) => {
    if (value === null || (Array.isArray(value) && value.length === 0)) return undefined;
    return typeof value === "string" && /^\d{4}-\d\d-\d\dT/.test(value) ? Date.parse(value) : value;
  });

describe.each(clients)("%s", (_name, command) => {
  test("has every operation, and reads results and errors with new fields and heights above 2^32", async () => {
    const swarm = await shared();
    await using driver = startDriver(command);
    const tls = await swarm.issue(officerSubject);
    using officer = openBank({ bic: singapore, tls, gateways: () => [swarm.gateway(0).url] });
    const calls = await prepareCalls(swarm);
    expect.soft(new Set(calls.map(([, operation]) => operation))).toEqual(new Set(operations.keys()));
    for (const [caller, operation, parameters, status] of calls) {
      const bank = caller === "officer" ? officer : swarm.bank(caller);
      using gateway = await startNewerGateway(bank);
      const result = await driver.call({ url: gateway.url, bic: bank.bic }, operation, parameters);
      const type = operations.get(operation)!.types[status] ?? "bytes";
      // The document has no schema of its own, so clients return a map.
      if (operation === "getOpenApi") expect.soft(result.value.openapi, result.type).toBe("3.1.0");
      // The controls are a map too, which keeps the new fields.
      else if (operation === "getPolicy")
        expect.soft(result.value, result.type).toMatchObject({
          principals: expect.arrayContaining([expect.objectContaining({ roles: expect.arrayContaining(["pay"]) })]),
          controls: { approveEntries: false },
        });
      else expect.soft(normalize(result), operation).toEqual(normalize({ status, type, value: gateway.lastBody() }));
    }
  });

  test("pays, decides, follows a feed across a restart and fetches a statement, over mutual TLS", async () => {
    const swarm = await shared();
    await using driver = startDriver(command);
    const connect = async (bic: string) =>
      new ClientBank(driver, { url: swarm.gateway(0).url, bic, tls: await saveBankCredentials(swarm, bic) });
    using payer = await connect(frankfurt);
    using payee = await connect(stockholm);
    await Promise.race([payee.serve(await endOfFeed(swarm), closedAccount), runBankingDay(swarm, payer, payee)]);
  });

  scenario("does the same behind nginx, where a file of 8,000 payments makes no instant payment time out", async () => {
    const swarm = await shared();
    await using payerProxy = await startBankProxy(swarm, frankfurt);
    await using payeeProxy = await startBankProxy(swarm, stockholm);
    await using driver = startDriver(command);
    using payer = new ClientBank(driver, { url: payerProxy.url, bic: frankfurt });
    using payee = new ClientBank(driver, { url: payeeProxy.url, bic: stockholm });
    const failure = payee.serve(await endOfFeed(swarm), closedAccount);
    await Promise.race([failure, runBankingDay(swarm, payer, payee)]);
    expect(payeeProxy.statuses()).toContain(502);
    const figures = payDuringLargeFile({
      sendFile: (xml) => swarm.bank(newYork).post(xml),
      async payInstantly() {
        const { uetr, body } = order({}, writeInstant);
        return { uetr, outcome: await payer.send(body) };
      },
      delivered: () => payee.deliveries.flatMap(({ uetrs }) => uetrs),
    });
    return await Promise.race([failure, figures]);
  });
});

let lastEntry: FeedEntry | undefined;

/** Returns the cursor after all that earlier scenarios have paid to Stockholm. */
async function endOfFeed(swarm: Swarm): Promise<string> {
  lastEntry = (await swarm.bank(stockholm).feed("feed", lastEntry)).at(-1) ?? lastEntry;
  return lastEntry?.cursor ?? "0";
}

/** `payee` is serving. */
async function runBankingDay(swarm: Swarm, payer: ClientBank, payee: ClientBank): Promise<void> {
  const expectDelivered = (...orders: { uetr: string }[]) =>
    eventually(() => expect(payee.deliveries.flatMap(({ uetrs }) => uetrs)).toEqual(orders.map(({ uetr }) => uetr)));

  const first = order();
  expect(await payer.send(first.body)).toBe("ACSC");
  const report = await payer.call("getPaymentStatus", { uetr: first.uetr }, "StatusReport");
  expect(report).toMatchObject({ status: "ACSC", payments: [{ uetr: first.uetr }] });
  await expectDelivered(first);
  expect(payee.deliveries[0]?.xml).toContain(debtorName);

  const duringOutage = order();
  payer.retried.clear();
  payee.retried.clear();
  await swarm.gateway(0).hold();
  const resent = payer.send(duringOutage.body);
  await eventually(() => {
    expect(payer.retried).toEqual(new Set(["submitFile"]));
    expect(payee.retried).toEqual(new Set(["readFeed", "readRequests"]));
  }).finally(() => swarm.gateway(0).release());
  expect(await resent).toBe("ACSC");

  expect(await payer.send(order({ creditorIban: closedAccount }, writeInstant).body)).toBe("AC04");
  const instant = order({}, writeInstant);
  expect(await payer.send(instant.body)).toBe("ACSC");
  await expectDelivered(first, duringOutage, instant);

  const statement = Buffer.from(await payee.call("getStatement", { currency: "USD" }, "bytes"), "base64");
  expect(statement.toString()).toBe((await swarm.bank(stockholm).send("/accounts/USD/statement")).body);
}

test("a stream of requests passes nginx's buffers in time for a decision", async () => {
  const swarm = await shared();
  await using proxy = await startBankProxy(swarm, stockholm);
  async function acceptFirst(): Promise<unknown> {
    const { body } = await fetch(`${proxy.url}/institutions/${stockholm}/requests?follow=true`);
    let text = "";
    for await (const chunk of body!.pipeThrough(new TextDecoderStream())) {
      text += chunk;
      const [line] = /.+\n/.exec(text) ?? [];
      if (line) return swarm.bank(stockholm).post(writeDecision({ messageId: JSON.parse(line).messageId }));
    }
    throw new Error("the stream has ended");
  }
  async function pay(): Promise<void> {
    const { body } = await swarm.bank(frankfurt).post(order({}, writeInstant).body, "?wait=30");
    expect(outcomesIn(body)).toBe("ACSC");
  }
  await Promise.all([acceptFirst(), pay()]);
});
