/** A bank sends the same payments to two gateways. Each is made once, and both gateways report the same. */
import { expect } from "vitest";
import { withHangLimit } from "../../lib/testing/cpu-speed-clock.ts";
import type { Bank } from "../../testkit/bank/bank.ts";
import { timeBound } from "../../testkit/bounds.ts";
import { scenario, useSwarm } from "../../testkit/scenario.ts";
import { sized } from "../../testkit/size.ts";
import { frankfurt, stockholm } from "../../testkit/swarm/manifests.ts";
import { mixedSigning, threeBanks } from "../../testkit/swarm/three-banks.ts";
import { eventually } from "../../testkit/wait.ts";

const count = sized({ usual: 100, long: 500 });
const shared = useSwarm("quickstart", threeBanks(), mixedSigning);

/** The swarm's start does not count. */
function timedScenario(name: string, run: () => Promise<void>): void {
  scenario(name, async () => {
    await shared();
    await timeBound("payments/gateway-failover", () => withHangLimit(120_000, () => name, run()));
  });
}

/** Waits until both gateways report this status of the file, with the same report. */
async function expectSameStatus(bank: Bank, messageId: string, status: string): Promise<void> {
  const answers = [0, 1].map((gateway) =>
    eventually(async () => {
      const answer = await bank.at(gateway).get(`/messages/${messageId}`);
      expect(answer.status).toBe(status);
      return answer;
    }),
  );
  const [first, second] = await Promise.all(answers);
  expect(first).toEqual(second);
}

timedScenario("payments sent to both gateways are made once, although one is killed and gets a resend", async () => {
  const swarm = await shared();
  const payer = swarm.bank(frankfurt);
  const payee = swarm.bank(stockholm);
  const victim = payer.at(0);
  const opening = await payee.balance();
  const racing = payer.at(1).pay(payee, { count, concurrency: 16, copyTo: victim });
  // The rest are under way at the kill, or follow it.
  await racing.accepted(count - 32);
  await swarm.gateway(0).hold();
  const missed = payer.at(1).pay(payee, { count });
  await missed.accepted();
  expect(victim.failovers, "requests that the kill hit").toBeGreaterThan(0);
  await swarm.gateway(0).release();
  await missed.resend(victim);

  for (const payments of [racing, missed]) {
    await payments.expectSettledOnce({ balances: false });
    for (const { messageId } of payments.files) await expectSameStatus(payer, messageId, "ACSC");
  }
  const reports = await victim.feed("reports");
  expect(reports).toEqual(await payer.at(1).feed("reports"));
  for (const { xml } of reports) expect(xml).toContain("<GrpSts>ACSC</GrpSts>");
  for (const entries of [reports, await payee.feed()])
    expect(entries.flatMap(({ uetrs }) => uetrs)).toHaveLength(2 * count);
  expect(await payee.at(0).feed()).toEqual(await payee.at(1).feed());
  for (const gateway of [0, 1]) expect(await payee.at(gateway).balance()).toBe(opening + 2 * count * 100);
  expect(await swarm.gateway(1).metric("gateway_signed_messages_total", 'signer="delegate"')).toBe(0);
});

timedScenario("a resend without its UETR, under another message id, is rejected at both gateways", async () => {
  const payer = (await shared()).bank(frankfurt);
  const payments = payer.pay(stockholm, { count: count / 5 });
  await payments.expectSettledOnce();
  const resends = payments.files.map(async ({ xml, messageId }, at) => {
    const copy = xml.replace(messageId, `AGAIN-${at}`).replace(/<UETR>.*<\/UETR>/, "");
    expect(await payer.at(at % 2).post(copy)).toMatchObject({ status: 422 });
  });
  await Promise.all(resends);
  for (const at of payments.files.keys()) await expectSameStatus(payer, `AGAIN-${at}`, "RJCT");
  await payments.expectSettledOnce();
});
