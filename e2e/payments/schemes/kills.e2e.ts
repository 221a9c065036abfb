import { randomUUID } from "node:crypto";
import { beforeAll, expect, vi } from "vitest";
import { uuidFromBytes } from "../../../gateway/iso20022/uetr.ts";
import { outcomesIn, writeInstant } from "../../../gateway/testing/instant-fixtures.ts";
import { findFreePort } from "../../../lib/testing/free-port.ts";
import { unwrap } from "../../../protocol/codec/testing/unwrap.ts";
import { decodeRange, type RangeBlock } from "../../../protocol/ledger/proofs/block-range-codec.ts";
import { receiptOf } from "../../../protocol/ledger/state/receipt-codes.ts";
import type { Bank } from "../../../testkit/bank/bank.ts";
import { recordBound } from "../../../testkit/bounds.ts";
import { scenario, useSwarm } from "../../../testkit/scenario.ts";
import { frankfurt, stockholm } from "../../../testkit/swarm/manifests.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";
import { openingBalance, threeBanks } from "../../../testkit/swarm/three-banks.ts";
import { eventually } from "../../../testkit/wait.ts";
import { startDecidingBank } from "./start-deciding-bank.ts";

const intervalMs = 40;
const bankPort = await findFreePort();
const institutions = [{ bic: stockholm, webhook: { requestsUrl: `http://127.0.0.1:${bankPort}/` } }];
const spec = { ...threeBanks({ [stockholm]: { confirmInstant: true } }), gateway: { replicas: 2, institutions } };
const shared = useSwarm("quickstart", spec);
let swarm: Swarm;
let payer: Bank;
let payee: Bank;
let killBank: () => Promise<void>;
let load: NodeJS.Timeout;
/** By UETR. */
const sent = new Map<string, { readonly deadline: number; readonly response: Promise<{ status: number }> }>();

function pay(uetr: string = randomUUID()): string {
  const now = Date.now();
  const document = writeInstant({ messageId: uetr.slice(4), payments: [{ uetr, amount: "1.00" }] }, now);
  sent.set(uetr, { deadline: now + 7_000, response: payer.post(document) });
  return uetr;
}

/** Sends a payment that the bank answers as this digit says (deciding-bank.ts). */
const payWith = (digit: string) => pay(digit + randomUUID().slice(1));
const statusAt = async (one: Bank, uetr: string) => (await one.get(`/payments/${uetr}`)).status;

/** Resolves when a new payment is held, so that the next fault hits at least one. */
async function hold(digit = "0"): Promise<string> {
  const uetr = payWith(digit);
  await eventually(async () => expect(await statusAt(payer, uetr)).toBe("PDNG"));
  return uetr;
}

/** Waits until forty payments that are sent from now on have been delivered. */
async function expectProgress(): Promise<void> {
  const earlier = new Set(sent.keys());
  const began = performance.now();
  let delivered = 0;
  for await (const { uetrs } of payee.follow()) if (!earlier.has(uetrs[0]!) && ++delivered > 40) break;
  recordBound("payments/instant-progress", performance.now() - began);
}

vi.setConfig({ testTimeout: 600_000 });
beforeAll(async () => {
  swarm = await shared();
  payer = swarm.bank(frankfurt).at(0);
  payee = swarm.bank(stockholm).at(1);
  killBank = await startDecidingBank(bankPort);
  return () => killBank();
});

/** Defines a scenario that runs under load, and ends with an audit of all payments so far. */
function underLoad(name: string, run: () => Promise<void>): void {
  scenario(name, async () => {
    load = setInterval(pay, intervalMs);
    try {
      await expectProgress();
      await payer.entry("reports", payWith("1"));
      await run();
    } finally {
      clearInterval(load);
    }
    return audit();
  });
}

underLoad("held payments go on while the leader is dead", async () => {
  await hold();
  const leader = await swarm.leader();
  await leader.hold();
  await expectProgress();
  await leader.release();
});

underLoad("holds end although the debtor's gateway is killed, and then the creditor's", async () => {
  const first = await hold();
  await swarm.gateway(0).restart();
  await expectProgress();
  const second = await hold();
  await swarm.gateway(1).restart();
  await expectProgress();
  for (const uetr of [first, second]) expect(outcomesIn((await payee.entry("reports", uetr)).xml)).toBe("AB05");
});

underLoad("payments to a dead bank time out, and those still held settle when it is back", async () => {
  await killBank();
  expect(outcomesIn((await payer.entry("reports", payWith("a"))).xml)).toBe("AB05");
  const waiting = await hold("a");
  killBank = await startDecidingBank(bankPort);
  expect(outcomesIn((await payer.entry("reports", waiting)).xml)).toBe("ACSC");
});

underLoad("while the chain is stopped, a hold stays pending beyond its deadline", async () => {
  // The first call reads the whole feed, which may take longer than a hold lasts.
  await payee.entry("feed", payWith("a"));
  const uetr = await hold();
  await payee.entry("feed", payWith("a"));
  const stopped = swarm.validators().slice(0, 2);
  await Promise.all(stopped.map((validator) => validator.hold()));
  clearInterval(load);
  const seen = new Set<string>();
  await eventually(async () => {
    for (const each of [payer, payee]) seen.add(await statusAt(each, uetr));
    expect(Date.now()).toBeGreaterThan(sent.get(uetr)!.deadline + 3_000);
  });
  expect([...seen]).toEqual(["PDNG"]);
  for (const each of [payer, payee])
    expect((await each.feed("reports")).flatMap(({ uetrs }) => uetrs)).not.toContain(uetr);
  await Promise.all(stopped.map((validator) => validator.release()));
  expect(outcomesIn((await payer.entry("reports", uetr)).xml)).toBe("AB05");
});

async function readBlocks(last: number): Promise<readonly RangeBlock[]> {
  const blocks: RangeBlock[] = [];
  for (let next = 1; next <= last;) {
    const range = await eventually(async () => {
      return unwrap(
        decodeRange((await swarm.validator(3).settlement.getBlockRange({ fromHeight: BigInt(next) })).range),
      );
    });
    blocks.push(...range.blocks);
    next = range.last + 1;
  }
  return blocks;
}

/** No payment settled late or hangs, and both banks have the outcome that the blocks have. Returns the figures. */
async function audit(): Promise<string> {
  const accepted: string[] = [];
  for (const [uetr, { response }] of sent) if ((await response).status === 200) accepted.push(uetr);
  for (const uetr of accepted) await payer.entry("reports", uetr);
  expect(await payer.get("/pending")).toMatchObject({ payments: [], total: 0 });
  const { height, accounts } = await payer.get("/accounts");
  const ends = (await readBlocks(height)).flatMap(({ height, time, resolutions = [] }) =>
    resolutions.map(({ payment, code, reasonCode }) => {
      const outcome = reasonCode || receiptOf(code)?.reason || "ACSC";
      return { uetr: uuidFromBytes(payment.record.uetr), height, time, outcome };
    }),
  );
  for (const { uetr, time, outcome } of ends) {
    const { deadline } = sent.get(uetr)!;
    expect(outcome === "AB05" ? time - deadline : deadline - time, `${uetr} ${outcome}`).toBeGreaterThanOrEqual(0);
    expect(["AB05", { 0: "AB05", 1: "AC04" }[uetr[0]!] ?? "ACSC"]).toContain(outcome);
  }
  for (const bank of [payer, payee]) {
    for (const { uetr } of ends) await bank.entry("reports", uetr);
    const reports = await bank.feed("reports");
    for (const { uetr, height, outcome } of ends) {
      const told = reports.filter(({ uetrs }) => uetrs.includes(uetr)).map((one) => [one.height, outcomesIn(one.xml)]);
      expect(told, uetr).toEqual([[height, outcome]]);
    }
    if (bank === payee) expect(reports).toHaveLength(ends.length);
  }
  const neverHeld = new Set(sent.keys()).difference(new Set(ends.map(({ uetr }) => uetr)));
  for (const uetr of neverHeld)
    await expect
      .poll(async () => (await payer.get(`/payments/${uetr}`)).payments[0].reason?.code, { timeout: 60_000 })
      .toMatch(/AB03|TM01/);

  const { ACSC = [], AB05 = [], AC04 = [] } = Object.groupBy(ends, ({ outcome }) => outcome);
  expect(Math.min(ACSC.length, AB05.length, AC04.length)).toBeGreaterThan(0);
  const delivered = (await payee.feed()).flatMap(({ uetrs }) => uetrs);
  expect(delivered.sort()).toEqual(ACSC.map(({ uetr }) => uetr).sort());
  expect(accounts[0]).toMatchObject({ held: "0.00", balance: (openingBalance / 100 - ACSC.length).toFixed(2) });
  const margin = Math.min(...ACSC.map(({ uetr, time }) => sent.get(uetr)!.deadline - time));
  return `${sent.size} payments: ${ACSC.length} settled, the latest ${margin} ms before its deadline; ${AC04.length} refused, ${AB05.length} timed out, ${neverHeld.size} never held`;
}
