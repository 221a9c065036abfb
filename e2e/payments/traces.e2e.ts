/** Banks' traces at the OpenTelemetry Collector's receiver. The first gateway bundles, the second uses the banks' keys. */
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { connect } from "node:http2";
import { get } from "node:https";
import { expect, onTestFinished } from "vitest";
import { newId, writeReturn } from "../../gateway/testing/follow-up-documents.ts";
import { openFeed, openSubmission } from "../../gateway/testing/grpc-client.ts";
import { outcomesIn, writeDecision, writeHeld } from "../../gateway/testing/instant-fixtures.ts";
import { type TestPayment, writeFile } from "../../gateway/testing/pacs008-fixtures.ts";
import { newTrace } from "../../gateway/testing/traces.ts";
import { startWebhookServer } from "../../gateway/testing/webhook-server.ts";
import { Feed } from "../../protocol/proto/gateway/v1/gateway_pb.js";
import type { Bank } from "../../testkit/bank/bank.ts";
import { scenario, useCleanup, useSwarm } from "../../testkit/scenario.ts";
import { type ReceivedSpan, startCollector } from "../../testkit/servers/otlp.ts";
import { frankfurt, newYork, stockholm } from "../../testkit/swarm/manifests.ts";
import { mixedSigning, threeBanks } from "../../testkit/swarm/three-banks.ts";
import { eventually } from "../../testkit/wait.ts";

const defer = useCleanup();
const collector = await startCollector();
defer(collector[Symbol.asyncDispose]);
/** The header `traceparent` of each request to New York's webhook, which fails the first of each trace. */
const pushed: unknown[] = [];
const webhook = await startWebhookServer(({ headers: { traceparent } }) => {
  const isFirst = traceparent !== undefined && !pushed.includes(traceparent);
  pushed.push(traceparent);
  return isFirst ? 500 : 204;
});
defer(webhook.close);
const spec = {
  ...threeBanks({ [stockholm]: { confirmInstant: true }, [newYork]: { balance: "0.00", queue: true } }),
  gateway: { replicas: 2, institutions: [{ bic: newYork, webhook: { url: webhook.url } }] },
  monitoring: { tracing: { endpoint: collector.url } },
};
const shared = useSwarm("quickstart", spec, mixedSigning);

type Trace = ReturnType<typeof newTrace>;

/** A file with its own trace, by default of one payment from Frankfurt to Stockholm. `uetr`: of the first. */
function order(terms: readonly TestPayment[] = [{}], write = writeFile as typeof writeHeld) {
  const payments = terms.map((one) => ({ uetr: randomUUID(), endToEndId: "Erika", ...one }));
  const instructingAgent = payments[0]!.debtorAgent ?? frankfurt;
  const xml = write({ messageId: newId(), creationTime: new Date().toISOString(), instructingAgent, payments });
  return { ...newTrace(), xml, uetr: payments[0]!.uetr! };
}

/** Resolves with the payments' statuses. */
async function send(bank: Bank, { xml, traceparent }: { xml: string; traceparent?: string }, query = "") {
  const headers = { ...(traceparent && { traceparent }), tracestate: "bank=Erika", baggage: "customer=Erika" };
  return outcomesIn((await bank.send(`/iso20022${query}`, { body: xml, headers })).body);
}

const span = (name: string, attributes: object = {}) =>
  expect.objectContaining({ name, attributes: expect.objectContaining(attributes) });
const booking = (outcome: string) => span("gateway.booking", { "payment.outcome": outcome });
const delivery = (uetr: string, more = {}) => span("gateway.delivery", { "payment.uetr": uetr, ...more });
const atGateway = (ordinal: number) => ({ "service.instance.id": `quickstart-gateway-${ordinal}` });
const settlement = [...["submit", "batch", "block", "settlement"].map((name) => span(name)), booking("settled")];

/** Waits until a trace has these spans, and all of its spans descend from the bank's. None may have personal data. */
function expectTrace({ traceId, spanId }: Trace, expected: readonly unknown[]): Promise<readonly ReceivedSpan[]> {
  return eventually(() => {
    const spans = collector.spans.filter((one) => one.traceId === traceId);
    expect(spans).toEqual(expect.arrayContaining([...expected]));
    const reached = new Set([spanId]);
    for (const parent of reached) for (const one of spans) if (one.parentSpanId === parent) reached.add(one.spanId);
    expect(reached.size - 1).toBe(spans.length);
    expect(JSON.stringify(spans)).not.toMatch(/Erika|Mustermann|Astrid|DE8937|SE4550|Invoice/);
    return spans;
  });
}

scenario("of 100 payments sent at once, each trace reaches its delivery at another gateway", async () => {
  const swarm = await shared();
  const payee = swarm.bank(stockholm).at(1);
  const orders = Array.from({ length: 100 }, () => order());
  await Promise.all(orders.map((one) => send(swarm.bank(frankfurt).at(0), one)));
  const entries = await Promise.all(orders.map(({ uetr }) => payee.entry("feed", uetr)));
  let largestBundle = 0;
  for (const [at, one] of orders.entries()) {
    const delivered = delivery(one.uetr, { transport: "page", ...atGateway(1) });
    const spans = await expectTrace(one, [
      span("gateway.file", atGateway(0)),
      span("gateway.bundle"),
      ...settlement,
      delivered,
    ]);
    const named = (name: string) => spans.find((each) => each.name === name)!;
    expect(entries[at]).toMatchObject({ traceparent: `00-${one.traceId}-${named("gateway.file").spanId}-01` });
    const found = collector.spans.filter(({ attributes }) => attributes["payment.uetr"] === one.uetr);
    expect(new Set(found.map(({ traceId }) => traceId))).toEqual(new Set([one.traceId]));
    largestBundle = Math.max(largestBundle, Number(named("gateway.bundle").attributes["bundle.payments"]));
  }
  expect(largestBundle).toBeGreaterThan(1);
  return `up to ${largestBundle} in a bundle`;
});

scenario("a file under its bank's own signature is traced payment by payment, into a stream", async () => {
  const swarm = await shared();
  const url = new URL(`/institutions/${stockholm}/feed?follow=true`, swarm.gateway(0).url);
  const [stream] = await once(get(url, swarm.bank(stockholm).tls), "response");
  onTestFinished(() => stream.destroy());
  stream.resume();
  const [second, refused] = [randomUUID(), randomUUID()];
  const file = order([
    {},
    { uetr: second },
    { uetr: refused, creditorIban: "SE4550000000058398257467" },
    { uetr: "Erika" },
  ]);
  await send(swarm.bank(frankfurt).at(1), file);
  await expectTrace(file, [
    ...settlement,
    ...[file.uetr, second].map((uetr) => delivery(uetr, { transport: "stream" })),
    span("gateway.payment", { "payment.uetr": refused, "payment.status": "RJCT", "payment.reason": "AC01" }),
  ]);
});

scenario("over gRPC, a document continues its own trace, or else that of its call", async () => {
  const swarm = await shared();
  function open(bic: string, ordinal: number) {
    const session = connect(`https://localhost:${swarm.gateway(ordinal).port("grpc")}`, swarm.bank(bic).tls);
    onTestFinished(() => session.destroy());
    return session;
  }
  const [first, second, ofCall] = [order(), order(), order()];
  const call = openSubmission(open(frankfurt, 0), { traceparent: ofCall.traceparent });
  call.send([first, second, { xml: ofCall.xml }]);
  await call.read(3);
  const feed = openFeed(open(stockholm, 1), Feed.DELIVERIES);
  const traceparents = new Map<string | undefined, string>();
  for (const one of [first, second, ofCall]) {
    while (!traceparents.has(one.uetr))
      for (const { uetrs, traceparent } of (await feed.next()).entries) traceparents.set(uetrs[0], traceparent);
    expect(traceparents.get(one.uetr)).toContain(one.traceId);
    await expectTrace(one, [...settlement, delivery(one.uetr, { transport: "grpc" })]);
  }
});

scenario("an instant payment's trace has its decision, at whichever gateway that arrives", async () => {
  const swarm = await shared();
  const payee = swarm.bank(stockholm);
  async function decideAt(ordinal: number, outcome: string, reason?: string): Promise<void> {
    const one = order([{}], writeHeld);
    await send(swarm.bank(frankfurt).at(0), one);
    const request = await payee.at(0).entry("requests", one.uetr);
    expect(request).toMatchObject({ traceparent: expect.stringContaining(one.traceId) });
    const xml = writeDecision({ messageId: request.messageId, reason });
    expect(await send(payee.at(ordinal), { xml })).toBe(reason ?? "ACSC");
    if (!reason) await payee.at(1).entry("feed", one.uetr);
    const decision = span("gateway.decision", { "payment.outcome": outcome, ...atGateway(ordinal) });
    const delivered = reason ? [] : [delivery(one.uetr)];
    await expectTrace(one, [booking("held"), span("gateway.request"), decision, booking(outcome), ...delivered]);
  }
  await Promise.all([decideAt(0, "settled"), decideAt(1, "settled"), decideAt(1, "refused-by-creditor", "AC04")]);
});

scenario("a trace shows a queue and a failing webhook, and goes on after its gateway is killed", async () => {
  const swarm = await shared();
  await swarm.bank(newYork).startWebhook();
  const queued = order([{ debtorAgent: newYork }]);
  await send(swarm.bank(newYork).at(0), queued);
  await expectTrace(queued, [booking("queued")]);
  await swarm.gateway(0).restart("SIGKILL");
  const funding = order([{ creditorAgent: newYork }]);
  await send(swarm.bank(frankfurt).at(1), funding);
  await swarm.bank(stockholm).at(1).entry("feed", queued.uetr);
  await expectTrace(queued, [delivery(queued.uetr)]);
  const attempts = ["failed", "delivered"].map((outcome) => delivery(funding.uetr, { transport: "webhook", outcome }));
  await expectTrace(funding, attempts);
  expect(pushed).toContainEqual(expect.stringContaining(funding.traceId));
});

scenario("a return has a trace of its own, which its original's UETR finds", async () => {
  const swarm = await shared();
  const { uetr, xml } = order();
  await send(swarm.bank(frankfurt), { xml }, "?wait=30");
  const back = { ...newTrace(), xml: writeReturn({ uetr, amount: "100.00" }) };
  expect(await send(swarm.bank(stockholm).at(0), back, "?wait=30")).toBe("ACSC");
  for await (const entry of swarm.bank(frankfurt).at(1).follow()) if (entry.xml.includes(uetr)) break;
  await expectTrace(back, [span("gateway.file", { "payment.uetr": uetr }), ...settlement, delivery(uetr)]);
});

scenario("copies that race through both gateways, with another trace or none, are one file", async () => {
  const swarm = await shared();
  const payer = swarm.bank(frankfurt);
  const orders = Array.from({ length: 24 }, (_, at) => order(at < 12 ? [{}] : [{}, {}]));
  async function race(one: (typeof orders)[number], at: number): Promise<void> {
    const copy = { xml: one.xml, ...(at % 4 < 2 && newTrace()) };
    const sent = [one, copy].map((each, second) => send(payer.at((at + second) % 2), each, "?wait=30"));
    for (const statuses of await Promise.all(sent)) expect(statuses).toMatch(/^ACSC( ACSC)?$/);
  }
  await Promise.all(orders.map(race));
  const delivered = (await swarm.bank(stockholm).feed()).flatMap(({ uetrs }) => uetrs);
  for (const { uetr } of orders) expect(delivered.filter((one) => one === uetr)).toHaveLength(1);
  for (const ordinal of [0, 1]) expect(JSON.stringify(await payer.at(ordinal).feed("reports"))).not.toMatch(/DU0[13]/);
});

scenario("while the collector hangs, payments settle and the gateway says so; then traces continue", async () => {
  const swarm = await shared();
  const pay = async (one = order()) => expect(await send(swarm.bank(frankfurt).at(0), one, "?wait=30")).toBe("ACSC");
  collector.signal("SIGSTOP");
  try {
    await pay();
    await eventually(() => expect(swarm.gateway(0).logs().join()).toContain("traces could not be sent"));
    await pay();
  } finally {
    collector.signal("SIGCONT");
  }
  const later = order();
  await pay(later);
  await expectTrace(later, settlement);
});
