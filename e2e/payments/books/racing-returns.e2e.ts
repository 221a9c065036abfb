/** Partial returns that race through two gateways, of settled and netted payments, before and after the duplicate window. */
import { expect } from "vitest";
import { newId, writeReturn } from "../../../gateway/testing/follow-up-documents.ts";
import { utcDayOf } from "../../../lib/utc-day.ts";
import { dayMs } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { eraBlocks } from "../../../protocol/ledger/trees/receipt-history-tree.ts";
import { euros, OwnBooks, sumOf } from "../../../testkit/bank/own-books.ts";
import { expectNoFaults, step } from "../../../testkit/scenario.ts";
import { frankfurt, newYork, stockholm } from "../../../testkit/swarm/manifests.ts";
import { newTransfer, quoteOf, random, type Transfer, writeTransfers } from "../../../testkit/swarm/operations.ts";
import { banks } from "../../../testkit/swarm/three-banks.ts";
import { eventually } from "../../../testkit/wait.ts";
import { repeat, useDeskSwarm } from "./desk-swarm.ts";

// Validators forget whole eras only, and a lone one makes the blocks of an era fastest.
const shared = useDeskSwarm(
  {},
  {
    replicas: 1,
    faultModel: "Crash",
    regions: [{ name: "eu-west", weight: 1 }],
    placement: { surviveRegionLoss: false },
    disruption: { allowSettlementPause: true },
    consensus: { coverage: null, advanced: { idleInterval: 50, settleInterval: 10, maxPace: 0 } },
  },
);

interface Attempt {
  readonly original: Transfer;
  readonly cents: number;
  readonly to: string;
  readonly outcome: string;
}

/** The last 40 are netted. Every third is small enough for the first race to exceed it. */
const originals = Array.from({ length: 100 }, (_, at) => ({
  ...newTransfer(at % 2 ? frankfurt : newYork, at % 3 ? 100_000 : 40_000),
  to: stockholm,
}));
const attempts: Attempt[] = [];
const asJson = { accept: "application/json" };

/** Sends five returns of each payment at once, of 135.00 on average; one in twenty to the wrong bank. */
async function race(): Promise<string> {
  const { swarm, now } = await shared();
  const before = attempts.length;
  await repeat(5 * originals.length, async (at) => {
    const original = originals[Math.floor(at / 5)]!;
    const cents = 2_000 + random(23_000);
    const to = random(20) > 0 ? original.from : banks.find((bic) => bic !== original.from && bic !== stockholm)!;
    const body = writeReturn({ ...quoteOf(original), amount: euros(cents) }, { to, time: now(), id: newId() });
    const report = JSON.parse(
      (
        await swarm
          .bank(stockholm)
          .at(at % 2)
          .send("/iso20022?wait=30", { body, headers: asJson })
      ).body,
    );
    attempts.push({ original, cents, to, outcome: report.payments[0].reason?.code ?? report.status });
  });
  const counts = Map.groupBy(attempts.slice(before), ({ outcome }) => outcome);
  const summary = Array.from(counts, ([outcome, { length }]) => `${length} ${outcome}`).join(", ");
  expect([...counts.keys()], summary).toEqual(expect.arrayContaining(["ACSC", "AM09", "AGNT"]));
  return expectNoFaults(summary, await findFaults());
}

/** Judges by the deliveries. Returns only add up, so one that does not fit at the end did not have to be refused. */
async function findFaults(): Promise<string[]> {
  const { swarm } = await shared();
  const faults: string[] = [];
  for (const bic of banks) {
    const credits = new OwnBooks().entries(await swarm.bank(bic).feed()).filter(({ identity }) => identity.length > 36);
    for (const original of originals) {
      const returned = sumOf(credits.filter(({ identity }) => identity.startsWith(original.uetr)));
      const own = attempts.filter((one) => one.original === original && one.to === bic);
      const paid = own.reduce((sum, { outcome, cents }) => sum + (outcome === "ACSC" ? cents : 0), 0);
      const allowed = bic === original.from ? original.cents : 0;
      if (returned > allowed || returned !== paid)
        faults.push(`${bic} got ${returned} of ${original.uetr}; reports say ${paid}`);
      for (const { outcome, cents } of own.filter((one) => one.outcome !== "ACSC"))
        if (returned + cents <= allowed) faults.push(`${cents} of ${original.uetr} would fit, and got ${outcome}`);
    }
  }
  return faults;
}

const racedAtOnce = step("500 returns race within the duplicate window", async () => {
  const { swarm, now } = await shared();
  await repeat(originals.length, async (at) => {
    const original = originals[at]!;
    await swarm.bank(original.from).post(writeTransfers([original], now(), utcDayOf(now()), at >= 60));
  });
  for (const [at, { uetr }] of originals.entries())
    await swarm.bank(stockholm).entry(at >= 60 ? "netting" : "feed", uetr);
  return race();
});

step("a netted payment is returned by the MsgId of its delivery, and not above its amount", async () => {
  const { swarm, now } = await shared();
  const original = { ...newTransfer(frankfurt, 10_000), to: stockholm };
  const payee = swarm.bank(stockholm);
  await swarm.bank(frankfurt).post(writeTransfers([original], now(), utcDayOf(now()), true));
  const { messageId } = await payee.entry("netting", original.uetr);
  const giveBack = (amount: string) => payee.post(writeReturn({ messageId, amount }, { time: now() }), "?wait=30");
  expect((await giveBack("90000.00")).body).toContain("AM09");
  expect((await giveBack("100.00")).body).toContain("ACSC");
});

step("500 more race after validators have forgotten the payments and those returns", async () => {
  await racedAtOnce();
  const { swarm, now, moveClocksTo } = await shared();
  const height = async () => Number((await swarm.bank(stockholm).get("/accounts")).height);
  const eraEnd = eraBlocks * Math.ceil((await height()) / eraBlocks);
  await eventually(async () => expect(await height()).toBeGreaterThan(eraEnd), 900_000);
  await moveClocksTo(now() + 6 * dayMs);
  const ids = Buffer.from(originals[0]!.uetr.replaceAll("-", "").padEnd(64, "0"), "hex");
  const request = { institution: banks.indexOf(originals[0]!.from), ids };
  await eventually(async () =>
    expect((await swarm.validator(0).settlement.findPayments(request)).heights).toEqual([0n]),
  );
  // It has not seen the first returns, so only the archive can tell it of them.
  await swarm.gateway(1).restart();
  return race();
});
