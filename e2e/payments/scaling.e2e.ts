/** Gateways hold nothing that must be handed over, so they can come and go while banks pay. */

import { connect } from "node:http2";
import { setTimeout as delay } from "node:timers/promises";
import { expect, onTestFinished } from "vitest";
import { openSubmission } from "../../gateway/testing/grpc-client.ts";
import { Outcome } from "../../protocol/proto/gateway/v1/gateway_pb.js";
import { openBank } from "../../testkit/bank/bank.ts";
import { type PaymentFile, paymentFile } from "../../testkit/bank/payments.ts";
import { recordBound } from "../../testkit/bounds.ts";
import { scenario, useSwarm } from "../../testkit/scenario.ts";
import { frankfurt, newYork, stockholm } from "../../testkit/swarm/manifests.ts";
import type { Swarm } from "../../testkit/swarm/swarm.ts";
import { threeBanks } from "../../testkit/swarm/three-banks.ts";
import { eventually } from "../../testkit/wait.ts";

const shared = useSwarm("quickstart", { ...threeBanks(), gateway: { replicas: 1 } });

scenario("gateways scale from one to three and back under load, and nothing is lost", async () => {
  const swarm = await shared();
  let turn = 0;
  // Like a load balancer, each request goes to the next gateway.
  const gateways = () => {
    const urls = swarm.gateways().flatMap((gateway) => (gateway.pid() ? [gateway.url] : []));
    turn += 1;
    return urls.map((_, at) => urls[(at + turn) % urls.length]!);
  };
  using payer = openBank({ bic: frankfurt, tls: swarm.bank(frankfurt).tls, gateways });
  const payments = payer.pay(swarm.bank(stockholm), { count: Number.POSITIVE_INFINITY, concurrency: 64 });
  await payments.accepted(500);

  await swarm.patchSpec({ gateway: { replicas: 3 } });
  await eventually(async () => {
    expect(swarm.gateways()).toHaveLength(3);
    for (const gateway of swarm.gateways())
      expect(await gateway.metric("gateway_files_total", 'result="accepted"')).toBeGreaterThan(200);
  });
  await swarm.patchSpec({ gateway: { replicas: 1 } });
  await eventually(() => expect(swarm.pods("gateway")).toHaveLength(1));
  await payments.accepted(payments.files.length + 500);
  await payments.expectSettledOnce();
  return `${payments.files.length} payments, ${payer.failovers} failovers`;
});

/** Sends files over gRPC until each has an outcome. Returns how many of those were replays. */
async function sendAll(swarm: Swarm, files: readonly PaymentFile[]): Promise<number> {
  // Node counts what waits to be sent, and would reset the stream above 10 MB.
  const options = { ...swarm.bank(frankfurt).tls, maxSessionMemory: 100 };
  const session = connect(`https://localhost:${swarm.gateway(0).port("grpc")}`, options);
  onTestFinished(() => session.destroy());
  const call = openSubmission(
    session.on("error", () => {}),
    { "x-institution": frankfurt },
  );
  let repeated = 0;
  for (let open = [...files.keys()]; open.length > 0;) {
    for (let at = 0; at < open.length; at += 500)
      call.send(open.slice(at, at + 500).map((index) => ({ id: `${index}`, xml: files[index]!.xml })));
    const results = await call.read(open.length);
    const isRetry = ({ outcome }: (typeof results)[number]) =>
      outcome === Outcome.BUSY || outcome === Outcome.UNAVAILABLE;
    expect(results.filter((one) => !isRetry(one) && one.outcome !== Outcome.ACCEPTED)).toEqual([]);
    repeated += results.filter((one) => one.repeated).length;
    open = results.filter(isRetry).map(({ id }) => Number(id));
  }
  return repeated;
}

scenario("after an outage of a minute, 10,000 resends hardly delay new payments", async () => {
  const swarm = await shared();
  const payee = swarm.bank(stockholm);
  const opening = await payee.balance();
  const files = Array.from({ length: 10_000 }, () => paymentFile(frankfurt, stockholm));
  // The outage has taken the answers to one half, and the other half has not arrived.
  await sendAll(
    swarm,
    files.filter((_, at) => at % 2 === 0),
  );
  await swarm.gateway(0).hold();
  await delay(60_000);
  await swarm.gateway(0).release();

  let probes = 0;
  async function timePayment(bic: string): Promise<number> {
    const began = performance.now();
    expect((await swarm.bank(bic).post(paymentFile(bic, stockholm).xml)).status).toBe(200);
    probes += 1;
    return performance.now() - began;
  }
  const usualMs = Math.min(await timePayment(frankfurt), await timePayment(newYork), await timePayment(frankfurt));
  const began = performance.now();
  let isDone = false;
  const resent = sendAll(swarm, files).finally(() => (isDone = true));
  const timed: Promise<number>[] = [];
  for (; !isDone; await delay(100)) timed.push(timePayment(frankfurt), timePayment(newYork));
  const tookMs = performance.now() - began;
  const delayMs = Math.max(...(await Promise.all(timed))) - usualMs;

  expect(await resent).toBeGreaterThanOrEqual(files.length / 2);
  await eventually(async () => expect((await payee.balance()) - opening).toBe(100 * (files.length + probes)));
  recordBound("payments/resend-delay", delayMs);
  return `the resends took ${Math.round(tookMs)} ms, and delayed a new payment by at most ${Math.round(delayMs)} ms`;
});
