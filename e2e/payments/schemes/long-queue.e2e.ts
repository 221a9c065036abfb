/** One bank has 10,000 queued payments, and reorders them as fast as its gateway answers. */
import { expect } from "vitest";
import { writeReorder } from "../../../gateway/testing/follow-up-documents.ts";
import { scaledNow, sleepScaled } from "../../../lib/testing/cpu-speed-clock.ts";
import type { Bank } from "../../../testkit/bank/bank.ts";
import { paymentFile } from "../../../testkit/bank/payments.ts";
import { recordBound, timeBound } from "../../../testkit/bounds.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { frankfurt, newYork, stockholm } from "../../../testkit/swarm/manifests.ts";
import { startSwarm } from "../../../testkit/swarm/swarm.ts";
import { threeBanks } from "../../../testkit/swarm/three-banks.ts";

const waiting = 10_000;
const perFile = 1_000;
/** Requests of a flood that are under way at any time. */
const concurrency = 32;
const CHANGES = ["INCR", "URGT", "DECR", "HIGH", "NORM"];

/** Makes 60 payments, one after the other. Returns the time within which nine in ten settle, scaled ms. */
async function timePayments(bank: Bank): Promise<number> {
  const times: number[] = [];
  while (times.length < 60) {
    const began = scaledNow();
    expect((await bank.post(paymentFile(bank.bic, stockholm).xml)).body).toContain("<GrpSts>ACSC<");
    times.push(scaledNow() - began);
    await sleepScaled(50);
  }
  return times.sort((a, b) => a - b)[53]!;
}

/** Sends requests without pause until `measure` ends. Returns its result, and how many there were. */
async function duringFlood(request: (serial: number) => Promise<void>, measure: () => Promise<number>) {
  let requests = 0;
  let isStopped = false;
  async function repeat(): Promise<void> {
    while (!isStopped) await request(requests++);
  }
  const [time] = await Promise.all([
    measure().finally(() => (isStopped = true)),
    ...Array.from({ length: concurrency }, repeat),
  ]);
  return { time, requests };
}

/** Returns the pending ids of the bank's queue, in its order. */
async function readQueue(bank: Bank): Promise<string[]> {
  const ids: string[] = [];
  for (let after: string | undefined = ""; after !== undefined;) {
    const page = await bank.get(`/pending?queue=EUR&limit=1000&after=${after}`);
    ids.push(...page.payments.map(({ pendingId }: { pendingId: string }) => pendingId));
    after = page.next as string | undefined;
  }
  return ids;
}

scenario("endless reordering of 10,000 queued payments leaves other banks paying, and the queue readable", async () => {
  await using swarm = await startSwarm("quickstart", threeBanks({ [frankfurt]: { queue: true, balance: "0.00" } }));
  const [payer, other] = [swarm.bank(frankfurt), swarm.bank(newYork)];
  for (let sent = 0; sent < waiting; sent += perFile)
    expect((await payer.post(paymentFile(frankfurt, stockholm, { count: perFile }).xml)).body).toContain(
      "<GrpSts>PDNG<",
    );
  const ids = await readQueue(payer);
  expect(new Set(ids).size).toBe(waiting);

  async function readFirstPage(): Promise<number> {
    const began = scaledNow();
    const page = await timeBound("payments/long-queue-page", () => payer.get("/pending?queue=EUR"));
    expect(page).toMatchObject({ total: waiting, payments: Array(100).fill({ transactionId: expect.any(String) }) });
    return Math.round(scaledNow() - began);
  }
  const pages = [await readFirstPage()];
  // The first payments also pay for compiling their code.
  await timePayments(other);
  const quiet = await timePayments(other);

  const reordering = await duringFlood(
    async (serial) => {
      const { body } = await payer.post(writeReorder(ids[(7_919 * serial) % waiting]!, CHANGES[serial % 5]!));
      expect(body).toContain("<StsCd>ACSC<");
    },
    async () => {
      const time = await timePayments(other);
      for (let read = 0; read < 3; read++) pages.push(await readFirstPage());
      return time;
    },
  );
  // All pods share this machine's cores, so any flood takes time from the others. This one shows how much.
  const paying = await duringFlood(
    async () => {
      const { body } = await swarm.bank(stockholm).post(paymentFile(stockholm, newYork).xml);
      expect(body).toContain("<GrpSts>ACSC<");
    },
    () => timePayments(other),
  );
  recordBound("payments/long-queue-delay", reordering.time - quiet);

  const after = await readQueue(payer);
  expect(after).not.toEqual(ids);
  expect(after.toSorted()).toEqual(ids.toSorted());
  const beside = ({ time, requests }: typeof paying) => `${Math.round(time)} ms beside ${requests}`;
  return `payments took ${Math.round(quiet)} ms alone, ${beside(reordering)} reorders, and ${beside(paying)} payments; pages ${pages} ms`;
});
