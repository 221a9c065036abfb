/**
 * `npm run e2e:gateways`: a bank sends each of 1,000 payments to both gateways of a swarm of real processes, one of
 * which is killed with SIGKILL in the middle. Every payment has to be made once, and both gateways have to report the
 * same to every bank. Ends with `N passed, N failed`.
 */
import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { writeFile } from "../../gateway/testing/files.ts";
import { elapse, within } from "../../lib/testing/machine-speed.ts";
import { banks, type GatewayProcess, startSwarm } from "../attacks/swarm.ts";
import { createScenarios } from "../scenarios.ts";
import { openBank } from "./bank.ts";

const portBase = 24_600;
const count = 1_000;
/** Every tenth payment is repeated without its UETR. */
const anonymousEvery = 10;
const parallel = 16;
/** Time limit for settlement, ms of `machineTime`. */
const settledMs = 120_000;
const retryMs = 200;

interface Payment {
  readonly messageId: string;
  readonly uetr: string;
  readonly file: string;
}

const now = new Date().toISOString();
const fileOf = (messageId: string, transactionId: string, uetr: string | undefined) =>
  writeFile({
    messageId,
    creationTime: now,
    payments: [{ uetr, transactionId, amount: "1.00", date: now.slice(0, 10) }],
  });
const payments = Array.from({ length: count }, (_, i): Payment => {
  const [messageId, uetr] = [`PAY-${i}`, randomUUID()];
  return { messageId, uetr, file: fileOf(messageId, `TX-${i}`, uetr) };
});

const directory = mkdtempSync(join(tmpdir(), "gateways-"));
// One gateway sends the payments in sheets, the other sends the same payments signed with their banks' own keys.
const swarm = await startSwarm(directory, portBase, ["delegate", "banks"]);
const { ca, certificates } = swarm.target;
const [payer, payee] = [openBank(ca, certificates.payer), openBank(ca, certificates.payee)];
const [mortal, other] = swarm.gateways as [GatewayProcess, GatewayProcess];

/** Sends a file until it is accepted, as a bank does after 429 or 503. */
async function tell({ clients }: GatewayProcess, file: string): Promise<void> {
  for (;;) {
    const { status, body } = await payer.ask(clients, "/iso20022", file);
    if (status === 202) return;
    if (status !== 503 && status !== 429) throw new Error(`a payment was refused: ${status} ${body}`);
    await elapse(retryMs);
  }
}

/** Calls `work` for each item, several at the same time. */
async function forEach<Item>(items: readonly Item[], work: (item: Item, at: number) => Promise<void>): Promise<void> {
  const entries = items.entries();
  const worker = async () => {
    for (const [at, item] of entries) await work(item, at);
  };
  await Promise.all(Array.from({ length: parallel }, worker));
}

/**
 * Sends every payment to both gateways at once; those that the killed one did not answer are sent to it again when it
 * is back.
 */
async function killOne(): Promise<string> {
  const missed: Payment[] = [];
  let killed: Promise<void> | undefined;
  await forEach(payments, async (payment, at) => {
    if (at === count / 2) killed = mortal.kill();
    const toMortal = tell(mortal, payment.file).catch(() => missed.push(payment));
    await Promise.all([toMortal, tell(other, payment.file)]);
  });
  await killed;
  await mortal.start();
  await forEach(missed, ({ file }) => tell(mortal, file));
  if (missed.length < count / 2)
    throw new Error(`the gateway was killed too late: ${missed.length} payments missed it`);

  const told = await Promise.all(
    swarm.gateways.map(async ({ clients }) => ({
      reports: await payer.read(clients, `/institutions/${banks.payer}/reports`, count),
      feed: await payee.read(clients, `/institutions/${banks.payee}/feed`, count),
    })),
  );
  const [first, second] = told as [(typeof told)[0], (typeof told)[0]];
  deepStrictEqual(first, second);
  const expected = payments.map(({ uetr }) => uetr).sort();
  deepStrictEqual(first.feed.flatMap(({ uetrs }) => uetrs).sort(), expected);
  deepStrictEqual(first.reports.flatMap(({ uetrs }) => uetrs).sort(), expected);
  strictEqual(first.reports.filter(({ xml }) => xml.includes("<GrpSts>ACSC</GrpSts>")).length, count);
  await forEach(payments, ({ messageId }) => isToldAlike(messageId, "ACSC"));
  await isPaidOnce();
  return `${count} payments made once, ${missed.length} of them told again to the killed gateway; both tell the same`;
}

async function tellWithoutUetr(): Promise<string> {
  const again = payments.flatMap((_, i) => (i % anonymousEvery === 0 ? [i] : []));
  await forEach(again, (i, at) => tell(swarm.gateways[at % 2]!, fileOf(`AGAIN-${i}`, `TX-${i}`, undefined)));
  await forEach(again, (i) => isToldAlike(`AGAIN-${i}`, "RJCT"));
  await isPaidOnce();
  return `${again.length} payments told again without their UETR under other message ids: none is made twice`;
}

/** Waits until both gateways report this status of the file, with the same reasons. */
async function isToldAlike(messageId: string, wanted: string): Promise<void> {
  const answers = swarm.gateways.map(async ({ clients }) => {
    for (;;) {
      const { time, ...status } = JSON.parse((await payer.ask(clients, `/messages/${messageId}`)).body);
      if (status.status === wanted) return status;
      await elapse(retryMs);
    }
  });
  const [first, second] = await Promise.all(answers);
  deepStrictEqual(first, second);
}

async function isPaidOnce(): Promise<void> {
  for (const { clients } of swarm.gateways) {
    const { accounts } = JSON.parse((await payee.ask(clients, "/accounts")).body);
    strictEqual(Number(accounts[0].balance), 10_000_000_000 + count);
  }
}

const scenarios = { "a gateway killed in the middle": killOne, "first with a UETR, then without": tellWithoutUetr };
const { scenario, end } = createScenarios();
try {
  for (const [name, run] of Object.entries(scenarios))
    await scenario(name, () => within(settledMs, () => "not everything was told in time", run()));
} finally {
  payer.close();
  payee.close();
  await swarm.close();
}
end(directory);
