/** A feed is prompt for a reader that comes late, and whatever other senders do. */
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { setTimeout as delay } from "node:timers/promises";
import { expect } from "vitest";
import { type BankState, connectBanks } from "../../bench/documents/banks.ts";
import { grpcTransport } from "../../bench/documents/grpc-transport.ts";
import { describeSwarms, portsOf, stateOf } from "../../bench/documents/processes.ts";
import type { Connection, Listener } from "../../bench/documents/transport.ts";
import { paymentFile } from "../../testkit/bank/payments.ts";
import { recordBound, timeBound } from "../../testkit/bounds.ts";
import { scenario, useSwarm } from "../../testkit/scenario.ts";
import { frankfurt, newYork, stockholm } from "../../testkit/swarm/manifests.ts";
import { type Swarm, startSwarm } from "../../testkit/swarm/swarm.ts";
import { eventually } from "../../testkit/wait.ts";

const twoGateways = { gateway: { replicas: 2 } };
/** Of all banks together, and by the wall clock, like the time away: a slow host gets no less to catch up on. */
const paymentsPerSecond = 100;
const awayMs = 20_000;

/**
 * Connects four banks that pay at one gateway and read there, and returns a function that connects them once more to
 * read from the start. They use gRPC with a minimal client, because they share the swarm's cores.
 */
function connectTwice(at: readonly BankState[], lateAt: readonly BankState[]) {
  const counts = { prompt: 0, late: 0 };
  /** Each reader's UETRs, in the order of each feed. */
  const orders = { prompt: new Map<string, string[]>(), late: new Map<string, string[]>() };
  /** For each feed in which a sender was overtaken, the number of payments before that happened to either reader. */
  const overtaken = new Map<string, number>();
  const senders = new Map<string, string>();
  function note(reader: keyof typeof orders, feed: string, cursor: string, uetrs: readonly string[]): void {
    const before = orders[reader].get(feed)?.length ?? 0;
    // A cursor names each sender that has been overtaken after a dot.
    if (cursor.includes(".")) overtaken.set(feed, Math.min(before, overtaken.get(feed) ?? before));
    if (!orders[reader].get(feed)?.push(...uetrs)) orders[reader].set(feed, [...uetrs]);
  }
  const late: (() => Connection)[] = [];
  // The banks check the late reader's entries: each must come once, with its payment's details.
  const banks = connectBanks(at, (endpoint, cursors, listener) => {
    const bank = lateAt.find(({ bic }) => bic === endpoint.bic)!;
    const onLate: Listener["entry"] = (feed, cursor, uetrs, text) => {
      note("late", `${bank.bic} ${feed}`, cursor, uetrs);
      listener.entry(feed, cursor, uetrs, text);
    };
    const onPrompt: Listener["entry"] = (feed, cursor, uetrs) => {
      note("prompt", `${bank.bic} ${feed}`, cursor, uetrs);
      if (feed === "deliveries") counts.prompt += 1;
    };
    late.push(() => grpcTransport(bank, bank.cursors, { ...listener, entry: onLate }));
    const connection = grpcTransport(endpoint, cursors, { ...listener, entry: onPrompt });
    function submit(uetr: string, xml: string): void {
      senders.set(uetr, bank.bic);
      connection.submit(uetr, xml);
    }
    return { ...connection, submit };
  });

  /**
   * A feed is in the chain's order until a gateway waits over a second for one sender's details, as a busy host can
   * make it do. From then on only each sender's own entries keep their order (docs/integration/receive.md).
   */
  function promisedOrder(reader: keyof typeof orders) {
    const orderOf = (feed: string, uetrs: readonly string[]) => ({
      inChainOrder: uetrs.slice(0, overtaken.get(feed)),
      bySender: Map.groupBy(uetrs, (uetr) => senders.get(uetr)),
    });
    return new Map([...orders[reader]].map(([feed, uetrs]) => [feed, orderOf(feed, uetrs)]));
  }
  return { banks, counts, overtaken, promisedOrder, connectLate: () => late.map((connect) => connect()) };
}

for (const [gateway, where] of ["the gateway that took the payments", "another gateway"].entries())
  scenario(`a late reader catches up at ${where}`, async () => {
    await using swarm = await startSwarm("quickstart", twoGateways, { ownCertificates: true });
    using stack = new DisposableStack();
    const { banks: described } = await describeSwarms([swarm]);
    const banksAt = (ordinal: number) =>
      described.map((bank) => stateOf({ ...bank, ports: portsOf(swarm.gateway(ordinal)) }));
    const { banks, counts, overtaken, promisedOrder, connectLate } = connectTwice(banksAt(0), banksAt(gateway));
    stack.defer(banks.close);
    const began = performance.now();
    let sent = 0;
    const paying = stack.use(
      setInterval(() => {
        while (sent < (paymentsPerSecond * (performance.now() - began)) / 1_000)
          banks.send(sent++ % banks.count, () => (counts.late += 1));
      }, 5),
    );
    await delay(awayMs);

    const backlog = counts.prompt;
    const returnedAt = performance.now();
    for (const { close } of connectLate()) stack.defer(close);
    // It has caught up when it is at most half a second behind a reader that never left.
    await eventually(() => expect(counts.prompt - counts.late).toBeLessThanOrEqual(paymentsPerSecond / 2));
    const tookMs = Math.round(performance.now() - returnedAt);

    clearInterval(paying);
    await eventually(() => banks.failure.aborted || expect([counts.prompt, counts.late]).toEqual([sent, sent]));
    banks.failure.throwIfAborted();
    // The prompt reader's last reports are not counted above.
    await eventually(() => expect(promisedOrder("late")).toEqual(promisedOrder("prompt")));
    expect(backlog, "there was nothing to catch up on").toBeGreaterThan(0);
    recordBound("payments/late-reader-backlog", backlog);
    recordBound("payments/late-reader", tookMs);
    return `${backlog} payments behind, caught up in ${tookMs} ms; a sender was overtaken in ${overtaken.size} feeds`;
  });

const shared = useSwarm("quickstart", twoGateways);

/** New York pays Stockholm at gateway 0. Both must have their entries there while the other sender still stalls. */
async function expectPromptEntries(swarm: Swarm): Promise<void> {
  const payments = swarm.bank(newYork).at(0).pay(swarm.bank(stockholm).at(0), { count: 20 });
  await timeBound("payments/beside-stalled-sender", () => payments.expectSettledOnce({ balances: false }));
}

scenario("a sender that stalls in the middle of a file delays no other sender's entries", async () => {
  const swarm = await shared();
  const gateway = swarm.gateway(0);
  const { xml, uetrs } = paymentFile(frankfurt, stockholm, { count: 200 });
  const headers = { "x-institution": frankfurt, "content-type": "application/xml" };
  const upload = request(`${gateway.url}/iso20022`, { ...swarm.bank(frankfurt).tls, method: "POST", headers });
  const answered = once(upload, "response") as Promise<[IncomingMessage]>;
  upload.write(xml.slice(0, xml.length / 2));
  await eventually(async () => expect(await gateway.metric("gateway_files_in_flight")).toBe(1));

  await expectPromptEntries(swarm);

  upload.end(xml.slice(xml.length / 2));
  const [response] = await answered;
  expect(response.resume().statusCode).toBe(200);
  const payee = swarm.bank(stockholm).at(0);
  for (const uetr of uetrs) await payee.entry("feed", uetr);
});

scenario("a sender whose gateway hangs delays no other sender's entries", async () => {
  const swarm = await shared();
  const hung = swarm.bank(frankfurt).at(1).pay(stockholm, { count: 20 });
  await hung.accepted();
  swarm.gateway(1).signal("SIGSTOP");
  // Stockholm's feed has these payments before New York's, and nobody has read them at gateway 0.
  await expectPromptEntries(swarm).finally(() => swarm.gateway(1).signal("SIGCONT"));
  await hung.expectSettledOnce({ balances: false });
});
