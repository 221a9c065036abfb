/** No copy of a rejected file settles, whichever gateway signed it and however late it comes. */
import { expect } from "vitest";
import { paymentFile } from "../../testkit/bank/payments.ts";
import { scenario, useSwarm } from "../../testkit/scenario.ts";
import { frankfurt, newYork, stockholm } from "../../testkit/swarm/manifests.ts";
import { mixedSigning, threeBanks } from "../../testkit/swarm/three-banks.ts";
import { eventually } from "../../testkit/wait.ts";

const shared = useSwarm("quickstart", threeBanks({ [frankfurt]: { balance: "0.00" } }), mixedSigning);

scenario("a file that waits at a stalled validator is not paid after another gateway's copy was rejected", async () => {
  const swarm = await shared();
  const payer = swarm.bank(frankfurt);
  const stalled = swarm.validator(3);
  const others = [0, 1, 2].map((seat) => swarm.validator(seat));
  await payer.at(1).balance();
  // Each goes to another validator first.
  const files = Array.from({ length: 4 }, () => paymentFile(frankfurt, stockholm));

  for (const validator of others) validator.signal("SIGSTOP");
  const lost = Promise.allSettled(files.map(({ xml }) => payer.at(1).request("/iso20022", { body: xml })));
  await eventually(async () => expect(await stalled.metric("batches_total")).toBeGreaterThan(0));
  await Promise.all([swarm.gateway(1), stalled, ...others].map((pod) => pod.hold()));
  await lost;
  await Promise.all(others.map((validator) => validator.release()));

  for (const { xml, uetrs } of files) {
    // The copy has another signer and, as an old file, a later expiry.
    await payer.at(0).post(xml.replace(/<CreDtTm>\d{4}/, "<CreDtTm>2020"));
    expect((await payer.at(0).entry("reports", uetrs[0]!)).xml).toContain("<Cd>AM04<");
  }
  await swarm.bank(newYork).at(0).pay(payer.at(0), { cents: 10_000 }).expectSettledOnce();
  const ordered = () => others[0]!.metric("ledger_payments_total");
  const before = await ordered();
  await stalled.release();
  await eventually(async () => expect(await ordered(), "the first copy is in a block").toBeGreaterThan(before));
  await swarm.gateway(1).release();

  for (const { xml } of files) expect((await payer.at(1).post(xml, "?wait=30")).body).toContain("<Cd>AM04<");
  expect(await payer.balance()).toBe(10_000);
  const { xml, messageId } = files[0]!;
  expect((await payer.at(1).post(xml.replace(messageId, "NEW"), "?wait=30")).body).toContain("<TxSts>ACSC<");
});

scenario("of a faulty file and its valid copy that race through two gateways, none is rejected and paid", async () => {
  const payer = (await shared()).bank(newYork);
  const opening = await payer.balance();
  const race = async (at: number) => {
    const { xml } = paymentFile(newYork, stockholm);
    const copies = [xml, xml.replace("<NbOfTxs>1", "<NbOfTxs>2")];
    const answers = await Promise.all(copies.map((copy, i) => payer.at((at + i) % 2).post(copy, "?wait=30")));
    const [first, second] = answers.map(({ body }) => /<GrpSts>(ACSC|RJCT)</.exec(body)?.[1] ?? body);
    expect(first).toBe(second);
    return first;
  };
  let paid = 0;
  for (let at = 0; at < 20; at++) if ((await race(at)) === "ACSC") paid += 1;
  await eventually(async () => expect(await payer.balance()).toBe(opening - 100 * paid));
});
