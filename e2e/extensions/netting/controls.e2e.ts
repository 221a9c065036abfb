/** Suspension, limits, revocation and final rejections in a group of real processes, without a prover. */
import { expect } from "vitest";
import { keyFileSigner } from "../../../lib/keys/hybrid.ts";
import { secrets } from "../../../operator/kube/kinds.ts";
import { digest } from "../../../protocol/consensus/types.ts";
import { buildInstitutionTransaction } from "../../../protocol/ledger/state/governance/transaction.ts";
import { hpkeKey } from "../../../protocol/ledger/testing/netting.ts";
import { scenario } from "../../../testkit/scenario.ts";
import { govern, publicKeyOf } from "../../../testkit/swarm/governance.ts";
import { banks } from "../../../testkit/swarm/three-banks.ts";
import { eventually } from "../../../testkit/wait.ts";
import { fileOf, type Payment, payment, statusPath } from "./netting-swarm.ts";
import { A, agent, B, C, clients, group, replica, swarm, useRunningGroup } from "./running-group.ts";

useRunningGroup();

const ordinaryCopy = (file: string) => file.replace(/<ClrSys>.*?<\/ClrSys>/, "");
const balanceOf = async (bank: number) => (await group.account(bank)).balance;

/** Runs cycles until the payment has this status or reason. */
const cycleUntil = (from: 0 | 1 | 2, one: Payment, wanted: string) =>
  eventually(async () => {
    const status = await clients[from].status(one);
    if (status === "ACSP") agent.cutOff();
    expect(status).toBe(wanted);
  });

scenario("a suspension ends the open payments from and to the bank, and those behind them settle", async () => {
  const [stopped, behind, own] = [payment(C, "444.00"), payment(B, "1.00"), payment(B, "2.00")];
  const before = await balanceOf(C);
  const file = fileOf(A, [stopped, behind]);
  expect([await replica.pay(file), await clients[C].pay(fileOf(C, [own]))]).toEqual(["ACSP ACSP", "ACSP"]);
  await agent.holds(3);
  await govern(swarm, { kind: "suspend-institution", bic: banks[C] });
  await cycleUntil(A, behind, "ACSC");
  await clients[C].reaches(own, "AG10");
  expect(await replica.pay(fileOf(A, [payment(C, "1.00")]))).toBe("AG10");
  await govern(swarm, { kind: "resume-institution", bic: banks[C] });
  for (const copy of [file, ordinaryCopy(file)]) expect(await replica.pay(copy)).toBe("AG10 ACSC");
  expect(await group.account(C)).toMatchObject({ balance: before, held: 0n });
  expect((await replica.feed("pacs.002"))[0]).toMatchObject({
    uetrs: [stopped.uetr],
    xml: expect.stringContaining("AG10"),
  });
  expect(await replica.bank.feed("reports")).toEqual([]);
});

scenario(
  "no copy of a rejected payment settles by either route, even after the writer has lost its volume",
  async () => {
    const [paid, uncovered] = [payment(B, "3.00"), payment(B, "500000001.00")];
    const [mixed, whole, misrouted] = [
      fileOf(A, [paid, uncovered]),
      fileOf(A, [uncovered]),
      fileOf(A, [payment(B, "5.00")]),
    ];
    const before = await balanceOf(A);
    expect([await replica.pay(mixed), await replica.pay(whole)]).toEqual(["ACSP AM04", "AM04"]);
    expect(await replica.pay(misrouted.replace("NG/retail", "NG/retial"))).toBe("AG01");
    // A damaged copy must not be rejected while the first can settle.
    expect(await replica.pay(mixed.replace("</GrpHdr>", "<Unknown/>$&").replace("3.00", "4.00"))).toBe("400");
    await cycleUntil(A, paid, "ACSC");
    await group.order(A, "prefund retail 1000.00");
    await swarm.gateway(A).hold();
    expect((await replica.bank.request(statusPath(mixed))).status).toBe(503);
    await swarm.gateway(A).replaceVolume();
    for (const [file, answer] of [
      [mixed, "ACSC AB03"],
      [whole, "410"],
      [misrouted, "AG01"],
    ] as const)
      for (const copy of [file, ordinaryCopy(file)]) expect(await clients[A].pay(copy)).toBe(answer);
    expect((await clients[A].bank.send(statusPath(whole))).status).toBe(410);
    expect(await balanceOf(A)).toBe(before - 300n);
  },
);

scenario("an account's limits hold across both routes", async () => {
  await govern(swarm, {
    kind: "relimit",
    institution: banks[B],
    currency: "EUR",
    perPaymentLimit: "70.00",
    perDayLimit: "120.00",
  });
  await eventually(async () => expect((await group.state()).members[B]!.accountLimit).toBe(7_000));
  const [large, squeezed, small, ordinary] = [
    payment(A, "70.01"),
    payment(A, "60.00"),
    payment(A, "10.00"),
    payment(A, "50.00"),
  ];
  await clients[B].pay(fileOf(B, [large]));
  await clients[B].reaches(large, "AM14");
  expect(await clients[B].pay(fileOf(B, [squeezed, small, payment(A, "50.01")]))).toBe("ACSP ACSP AM21");
  await clients[B].pay(fileOf(B, [ordinary], "ordinary"));
  await clients[B].reaches(ordinary, "ACSC");
  await govern(swarm, { kind: "relimit", institution: banks[B], currency: "EUR", perDayLimit: "100.00" });
  await cycleUntil(B, small, "ACSC");
  expect([await clients[B].status(squeezed), (await group.account(B)).paidToday]).toEqual(["AM21", 6_000n]);

  const [offset, credit, above, within] = [
    payment(A, "30.00"),
    payment(B, "30.00"),
    payment(A, "10.01"),
    payment(A, "10.00"),
  ];
  expect([await clients[B].pay(fileOf(B, [offset])), await replica.pay(fileOf(A, [credit]))]).toEqual(["ACSP", "ACSP"]);
  await agent.holds(2);
  await cycleUntil(B, offset, "ACSC");
  expect((await group.account(B)).paidToday).toBe(9_000n);
  await clients[B].pay(fileOf(B, [above, within], "ordinary"));
  await clients[B].reaches(above, "AM21");
  await clients[B].reaches(within, "ACSC");
  const [open, netted] = [payment(A, "0.01"), payment(A, "0.01")];
  await clients[B].pay(fileOf(B, [open], "ordinary"));
  await clients[B].reaches(open, "AM21");
  expect(await clients[B].pay(fileOf(B, [netted]))).toBe("AM21");
});

scenario("the others settle while a member is down, and governance retires it at once", async () => {
  const [waiting, behind] = [payment(C, "6.00"), payment(B, "7.00")];
  await swarm.gateway(C).hold();
  expect(await replica.pay(fileOf(A, [waiting, behind]))).toBe("ACSP ACSP");
  await cycleUntil(A, behind, "ACSC");
  expect(await replica.status(waiting)).toBe("ACSP");
  await group.decide(`retire retail ${banks[C]}`);
  await replica.reaches(waiting, "CNOR");
  await swarm.gateway(C).release();
});

scenario("a revocation ends the thief's writer, and the bank's own takes over", async () => {
  const [bic, next] = [banks[A]!, "07".repeat(32)];
  const member = async () => (await group.state()).members[A]!;
  const settled = payment(B, "8.00");
  await clients[A].pay(fileOf(A, [settled]));
  await cycleUntil(A, settled, "ACSC");
  const order = { group: "retail", bic, sequence: (await member()).sequence, expiresAt: Date.now() + 60_000 };
  const theft = { kind: "register-netting-writer", ...order, writer: { id: "0".repeat(32), key: hpkeKey } } as const;
  const { sign } = keyFileSigner((await swarm.seeds()).get(bic)!);
  const { bytes } = buildInstitutionTransaction(digest(swarm.view.endpoints.chainId), theft, sign);
  await swarm.validator(0).settlement.submitOrder({ transaction: bytes });
  await eventually(async () => expect((await member()).writer?.key).toBe(hpkeKey));

  await swarm.gateway(A).hold();
  await swarm.objects.patch(secrets, "quickstart-institutions", { data: { [`${bic}.hex`]: btoa(next) } });
  await govern(swarm, { kind: "rotate-institution", bic, key: publicKeyOf(next), overlapSeconds: 0 });
  await eventually(async () => expect(await group.call("status retail")).toContain("0.00 EUR  writer revoked"));
  await swarm.gateway(A).release();
  const fresh = payment(B, "9.00");
  await clients[A].pay(fileOf(A, [fresh], "ordinary"));
  await clients[A].reaches(fresh, "ACSC");
  expect(await clients[A].pay(fileOf(A, [settled], "ordinary"))).toBe("DU03");
});
