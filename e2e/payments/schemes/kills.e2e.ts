/** Held payments under load, while each party is killed in turn. The two banks use different gateways. */
import { type ChildProcess, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { join } from "node:path";
import { beforeAll, expect, vi } from "vitest";
import { uuidFromBytes } from "../../../gateway/iso20022/uetr.ts";
import { outcomesIn, writeInstant } from "../../../gateway/testing/instant-fixtures.ts";
import { receiptOf } from "../../../protocol/ledger/payments/receipt-codes.ts";
import { decodeRange, type RangeBlock } from "../../../protocol/ledger/proofs/block-range-codec.ts";
import { scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { banks, openingBalance, type Swarm, startSwarm, stopProcess } from "../../faults/attacks/mtls-swarm-fixture.ts";
import { type BankAtGateway, bankAtGateway, eventually } from "./bank-at-gateway.ts";

const [portBase, bankPort] = [14_100, 14_150];
const intervalMs = 40;
vi.setConfig({ testTimeout: 120_000 });
const directory = useLogDirectory("kills-");
const defer = useCleanup();
let swarm: Swarm;
let payer: BankAtGateway;
let payee: BankAtGateway;
let bank: ChildProcess;
let load: NodeJS.Timeout;
/** By UETR. */
const sent = new Map<string, { readonly deadline: number; readonly response: Promise<{ status: number }> }>();

async function startBank(): Promise<void> {
  bank = spawn(process.execPath, [join(import.meta.dirname, "deciding-bank.ts"), String(bankPort)]);
  await once(bank.stdout!, "data");
}

function pay(uetr: string = randomUUID()): string {
  const now = Date.now();
  const document = writeInstant({ messageId: uetr.slice(4), payments: [{ uetr, amount: "1.00" }] }, now);
  sent.set(uetr, { deadline: now + 7_000, response: payer.post(document) });
  return uetr;
}

/** Sends a payment that the bank answers as this digit says (deciding-bank.ts). */
const payWith = (digit: string) => pay(digit + randomUUID().slice(1));
const statusAt = async (one: BankAtGateway, uetr: string) => (await one.get(`/payments/${uetr}`)).status;

/** Resolves when a new payment is held, so that the next fault hits at least one. */
async function hold(digit = "0"): Promise<string> {
  const uetr = payWith(digit);
  await eventually(async () => expect(await statusAt(payer, uetr)).toBe("PDNG"));
  return uetr;
}

/** Waits until forty payments that are sent from now on have been delivered. */
async function expectProgress(): Promise<void> {
  const earlier = new Set(sent.keys());
  await eventually(() =>
    expect(payee.entries("feed").filter(({ uetrs }) => !earlier.has(uetrs[0]!)).length).toBeGreaterThan(40),
  );
}

beforeAll(async () => {
  await startBank();
  defer(() => stopProcess(bank));
  swarm = await startSwarm(directory, portBase, ["delegate", "delegate"], {
    accounts: { [banks.payee]: { confirmInstant: true } },
    webhook: (bic, gateway) =>
      bic === banks.payee && gateway === 1 ? { requestsUrl: `http://127.0.0.1:${bankPort}` } : undefined,
  });
  defer(swarm.close);
  const { ca, certificates } = swarm.target;
  payer = bankAtGateway(banks.payer, swarm.gateways[0]!.clients, ca, certificates.payer);
  payee = bankAtGateway(banks.payee, swarm.gateways[1]!.clients, ca, certificates.payee);
  for (const each of [payer, payee]) {
    defer(each.close);
    each.entries("reports");
  }
  load = setInterval(pay, intervalMs);
  defer(() => clearInterval(load));
  await expectProgress();
});

scenario("held payments go on while the leader is dead", async () => {
  await hold();
  const restart = await swarm.killValidator(await swarm.leader());
  await expectProgress();
  await restart();
});

scenario("holds end although the debtor's gateway is killed, and the creditor's loses its volume", async () => {
  const first = await hold();
  await swarm.gateways[0]!.kill();
  await swarm.gateways[0]!.start();
  await expectProgress();
  const second = await hold();
  await swarm.gateways[1]!.replaceVolume();
  await expectProgress();
  for (const uetr of [first, second]) expect(outcomesIn((await payee.entry("reports", uetr)).xml)).toBe("AB05");
});

scenario("payments to a dead bank time out, and those still held settle when it is back", async () => {
  await stopProcess(bank, "SIGKILL");
  expect(outcomesIn((await payer.entry("reports", payWith("a"))).xml)).toBe("AB05");
  const waiting = await hold("a");
  await startBank();
  expect(outcomesIn((await payer.entry("reports", waiting)).xml)).toBe("ACSC");
});

scenario("while the chain is stopped, a hold stays pending beyond its deadline", async () => {
  const uetr = await hold();
  await payee.entry("feed", payWith("a"));
  const restarts = await Promise.all([0, 1].map(swarm.killValidator));
  clearInterval(load);
  const seen = new Set<string>();
  await eventually(async () => {
    for (const each of [payer, payee]) seen.add(await statusAt(each, uetr));
    expect(Date.now()).toBeGreaterThan(sent.get(uetr)!.deadline + 3_000);
  });
  expect([...seen]).toEqual(["PDNG"]);
  for (const each of [payer, payee]) expect(each.entries("reports").flatMap(({ uetrs }) => uetrs)).not.toContain(uetr);
  await Promise.all(restarts.map((restart) => restart()));
  expect(outcomesIn((await payer.entry("reports", uetr)).xml)).toBe("AB05");
});

async function readBlocks(last: number): Promise<readonly RangeBlock[]> {
  const blocks: RangeBlock[] = [];
  for (let next = 1; next <= last; ) {
    const range = await eventually(async () => {
      const decoded = decodeRange((await swarm.validators[3]!.getBlockRange({ fromHeight: BigInt(next) })).range);
      if (decoded.kind === "refused") throw new Error(decoded.error.reason);
      return decoded.value;
    });
    blocks.push(...range.blocks);
    next = range.last + 1;
  }
  return blocks;
}

scenario("no payment settled late or hangs, and both banks have the outcome that the blocks have", async () => {
  clearInterval(load);
  const accepted: string[] = [];
  for (const [uetr, { response }] of sent) if ((await response).status === 202) accepted.push(uetr);
  for (const uetr of accepted) await payer.entry("reports", uetr);
  expect(await payer.get("/pending")).toEqual({ payments: [] });
  const { height, accounts } = await payer.get("/accounts");
  const ends = (await readBlocks(height)).flatMap(({ height, time, resolutions = [] }) =>
    resolutions.map(({ payment, code, reasonCode }) => {
      const outcome = reasonCode || receiptOf(code)?.reason || "ACSC";
      return { uetr: uuidFromBytes(payment.record.uetr), height, time, outcome };
    }),
  );
  for (const { uetr, height, time, outcome } of ends) {
    const { deadline } = sent.get(uetr)!;
    expect(outcome === "AB05" ? time - deadline : deadline - time, `${uetr} ${outcome}`).toBeGreaterThanOrEqual(0);
    expect(["AB05", { 0: "AB05", 1: "AC04" }[uetr[0]!] ?? "ACSC"]).toContain(outcome);
    for (const each of [payer, payee]) {
      await each.entry("reports", uetr);
      const reports = each.entries("reports").filter(({ uetrs }) => uetrs.includes(uetr));
      expect(
        reports.map((one) => [one.height, outcomesIn(one.xml)]),
        uetr,
      ).toEqual([[height, outcome]]);
    }
  }
  expect(payee.entries("reports")).toHaveLength(ends.length);
  const neverHeld = new Set(sent.keys()).difference(new Set(ends.map(({ uetr }) => uetr)));
  for (const uetr of neverHeld)
    expect((await payer.get(`/payments/${uetr}`)).payments[0].reason.code).toMatch(/AB03|TM01/);

  const { ACSC = [], AB05 = [], AC04 = [] } = Object.groupBy(ends, ({ outcome }) => outcome);
  expect(Math.min(ACSC.length, AB05.length, AC04.length)).toBeGreaterThan(0);
  await eventually(() =>
    expect(
      payee
        .entries("feed")
        .flatMap(({ uetrs }) => uetrs)
        .sort(),
    ).toEqual(ACSC.map(({ uetr }) => uetr).sort()),
  );
  expect(accounts[0]).toMatchObject({ held: "0.00", balance: (openingBalance / 100 - ACSC.length).toFixed(2) });
  const margin = Math.min(...ACSC.map(({ uetr, time }) => sent.get(uetr)!.deadline - time));
  return `${sent.size} payments: ${ACSC.length} settled, the latest ${margin} ms before its deadline; ${AC04.length} refused, ${AB05.length} timed out, ${neverHeld.size} never held`;
});
