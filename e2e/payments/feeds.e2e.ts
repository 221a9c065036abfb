/** A feed is prompt for a reader that comes late, and whatever other senders do. */
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { setTimeout as delay } from "node:timers/promises";
import { expect } from "vitest";
import { withScaledTimeout } from "../../lib/testing/cpu-speed-clock.ts";
import { paymentFile } from "../../testkit/bank/payments.ts";
import type { Bank } from "../../testkit/bank.ts";
import { scenario, useSwarm } from "../../testkit/scenario.ts";
import { frankfurt, newYork, singapore, stockholm } from "../../testkit/swarm/manifests.ts";
import { type Swarm, startSwarm } from "../../testkit/swarm.ts";
import { eventually } from "../../testkit/wait.ts";

const twoGateways = { gateway: { replicas: 2 } };
const bics = [frankfurt, newYork, singapore, stockholm];
/** Of all banks together, and by the wall clock, like the time away: a slow host gets no less to catch up on. */
const paymentsPerSecond = 100;
const awayMs = 20_000;

/** Follows both feeds of each bank from their start, until the swarm closes. Collects each feed's UETRs. */
function followFeeds(banks: readonly Bank[]) {
  const feeds = banks.flatMap((bank) => ["feed", "reports"].map((name) => ({ bank, name, uetrs: [] as string[] })));
  let failure: unknown;
  for (const { bank, name, uetrs } of feeds)
    (async () => {
      for await (const entry of bank.follow(name)) uetrs.push(...entry.uetrs);
    })().catch((error) => (failure = error));
  return {
    uetrs: feeds.map(({ uetrs }) => uetrs),
    /** Each payment is in two feeds. */
    payments(): number {
      if (failure) throw failure;
      return feeds.reduce((sum, { uetrs }) => sum + uetrs.length, 0) / 2;
    },
  };
}

for (const [gateway, where] of ["the gateway that took the payments", "another gateway"].entries())
  scenario(`a late reader catches up in a tenth of the time that it was away, at ${where}`, async () => {
    await using swarm = await startSwarm("quickstart", twoGateways);
    const banksAt = (ordinal: number) => bics.map((bic) => swarm.bank(bic).at(ordinal));
    const prompt = followFeeds(banksAt(0));
    const options = {
      count: Number.POSITIVE_INFINITY,
      intervalMs: (1_000 * bics.length) / paymentsPerSecond,
      concurrency: 64,
    };
    const runs = banksAt(0).map((bank, at) => bank.pay(bics[(at + 1) % bics.length]!, options));
    await delay(awayMs);

    const backlog = prompt.payments();
    const returnedAt = performance.now();
    const late = followFeeds(banksAt(gateway));
    // It has caught up when it is at most half a second behind a reader that never left.
    await eventually(() => expect(prompt.payments() - late.payments()).toBeLessThanOrEqual(paymentsPerSecond / 2));
    const tookMs = Math.round(performance.now() - returnedAt);
    const figures = `${backlog} payments behind, caught up in ${tookMs} ms`;

    await Promise.all(runs.map((run) => run.stop()));
    const sent = runs.flatMap(({ uetrs }) => uetrs).length;
    await eventually(() => expect([prompt.payments(), late.payments()]).toEqual([sent, sent]));
    expect(late.uetrs).toEqual(prompt.uetrs);
    expect(backlog, "the load was too low to tell").toBeGreaterThan((paymentsPerSecond * awayMs) / 1_000 / 2);
    expect(tookMs, figures).toBeLessThanOrEqual(awayMs / 10);
    return figures;
  });

const shared = useSwarm("quickstart", twoGateways);

/** New York pays Stockholm at gateway 0. Both must have their entries there long before any upload or call times out. */
async function expectPromptEntries(swarm: Swarm): Promise<void> {
  const payments = swarm.bank(newYork).at(0).pay(swarm.bank(stockholm).at(0), { count: 20 });
  const settled = payments.expectSettledOnce({ balances: false });
  await withScaledTimeout(3_000, () => "the other sender's entries are delayed", settled);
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
  expect(response.resume().statusCode).toBe(202);
  expect((await swarm.bank(stockholm).at(0).entry("feed", uetrs[0]!)).uetrs).toEqual(uetrs);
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
