import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { beforeAll, expect, test, vi } from "vitest";
import { foundChain } from "../../../devnet/sites/consortium.ts";
import { bankManifest, banks } from "../../../devnet/sites/manifests.ts";
import { outcomesIn, writeDecision, writeInstant } from "../../../gateway/testing/instant-fixtures.ts";
import { newTrace } from "../../../gateway/testing/traces.ts";
import { findFreePort } from "../../../lib/testing/free-port.ts";
import type { Bank } from "../../../testkit/bank/bank.ts";
import { useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { startCollector } from "../../../testkit/servers/otlp.ts";
import { launchSwarm, type Swarm } from "../../../testkit/swarm/swarm.ts";
import { eventually } from "../../../testkit/wait.ts";
import { startDecidingBank } from "./start-deciding-bank.ts";

vi.setConfig({ testTimeout: 120_000 });
const directory = useLogDirectory("two-sites-");
const defer = useCleanup();
const inEurope = banks[0]!.bic;
const inAmerica = banks[2]!.bic;
const collector = await startCollector();
defer(collector[Symbol.asyncDispose]);
const monitoring = { tracing: { endpoint: collector.url } };
let frankfurt: Bank;
let newYork: Bank;

beforeAll(async () => {
  const port = await findFreePort();
  defer(await startDecidingBank(port));
  const institutions = [{ bic: inAmerica, webhook: { requestsUrl: `http://127.0.0.1:${port}/` } }];
  const sites: Swarm[] = [];
  // With four sites, each gateway needs another site's validator for every quorum.
  for (const [at, gateway] of [{}, { replicas: 0 }, { institutions }, { replicas: 0 }].entries()) {
    const site = await launchSwarm(
      bankManifest(at),
      { gateway, monitoring },
      { directory: join(directory, String(at)) },
    );
    defer(site.close);
    sites.push(site);
  }
  await foundChain(sites.map(({ site }) => site));
  await Promise.all(sites.map((site) => site.ready()));
  frankfurt = sites[0]!.bank(inEurope);
  newYork = sites[2]!.bank(inAmerica);
  await frankfurt.pay(newYork).expectSettledOnce();
  await newYork.pay(frankfurt).expectSettledOnce();
});

test.each([
  ["a", "ACSC"],
  ["1", "AC04"],
  ["0", "AB05"],
])("the webhook in another site's ValidatorSwarm decides a payment from the EU: %s, %s", async (digit, outcome) => {
  const uetr = digit + randomUUID().slice(1);
  const document = writeInstant({
    messageId: uetr.slice(4),
    payments: [{ uetr, creditorAgent: inAmerica, endToEndId: "E-7" }],
  });
  expect(outcomesIn((await frankfurt.post(document, "?wait=30")).body)).toBe(outcome);
  for (const bank of [frankfurt, newYork]) {
    const { xml } = await bank.entry("reports", uetr);
    expect([outcomesIn(xml), xml.includes(">E-7<")]).toEqual([outcome, true]);
  }
  if (outcome === "ACSC") expect((await newYork.entry("feed", uetr)).xml).toContain("Erika Mustermann");
});

test("another site continues a payment's trace through request, decision and delivery", async () => {
  const uetr = `a${randomUUID().slice(1)}`;
  const { traceId, traceparent } = newTrace();
  const body = writeInstant({ messageId: uetr.slice(4), payments: [{ uetr, creditorAgent: inAmerica }] });
  await frankfurt.send("/iso20022", { body, headers: { traceparent } });
  await newYork.entry("feed", uetr);
  await eventually(() => {
    const named = (name: string) => collector.spans.find((span) => span.traceId === traceId && span.name === name);
    const child = { parentSpanId: named("gateway.file")!.spanId, attributes: { "bank.bic": inAmerica } };
    for (const name of ["gateway.request", "gateway.decision", "gateway.delivery"])
      expect(named(name)).toMatchObject(child);
  });
});

test("a bank finds and decides a hold through other sites' validators", async () => {
  const uetr = randomUUID();
  await newYork.post(
    writeInstant({
      instructingAgent: inAmerica,
      payments: [{ uetr, debtorAgent: inAmerica, creditorAgent: inEurope }],
    }),
  );
  await expect.poll(() => newYork.get(`/payments/${uetr}`), { timeout: 7_000 }).toMatchObject({ status: "PDNG" });
  await expect.poll(() => frankfurt.get("/pending"), { timeout: 7_000 }).toMatchObject({ payments: [{ uetr }] });
  const { requestId } = (await frankfurt.get("/pending")).payments[0];
  expect(outcomesIn((await frankfurt.post(writeDecision({ messageId: requestId }))).body)).toBe("ACSC");
  expect(outcomesIn((await newYork.entry("reports", uetr)).xml)).toBe("ACSC");
});
