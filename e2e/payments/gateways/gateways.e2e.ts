/**
 * `npm run e2e:gateways`: a bank sends each of 1,000 payments to both gateways of a swarm of real processes, one of
 * which is killed with SIGKILL in the middle. Every payment has to be made once, and both gateways have to report the
 * same to every bank.
 */
import { deepStrictEqual, strictEqual } from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { beforeAll } from "vitest";
import { writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";
import { sleepScaled, withScaledTimeout } from "../../../lib/testing/cpu-speed-clock.ts";
import { scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { banks, type GatewayProcess, type Swarm, startSwarm } from "../../faults/attacks/mtls-swarm-fixture.ts";
import { openBank } from "./bank-client.ts";

const portBase = 24_600;
const count = 1_000;
/** Every tenth payment is repeated without its UETR. */
const withoutUetrEvery = 10;
const concurrency = 16;
/** In scaled time. */
const settleTimeoutMs = 120_000;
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

const directory = useLogDirectory("gateways-");
const defer = useCleanup();
let swarm: Swarm;
let payer: ReturnType<typeof openBank>;
let payee: typeof payer;
let victim: GatewayProcess;
let other: GatewayProcess;
beforeAll(async () => {
  // One gateway sends the payments in bundles, the other sends the same payments signed with their banks' own keys.
  swarm = await startSwarm(directory, portBase, ["delegate", "banks"]);
  defer(() => swarm.close());
  const { ca, certificates } = swarm.target;
  [payer, payee] = [openBank(ca, certificates.payer), openBank(ca, certificates.payee)];
  [victim, other] = swarm.gateways as [GatewayProcess, GatewayProcess];
  defer(() => payer.close());
  defer(() => payee.close());
});

/** Sends a file until it is accepted, as a bank does after 429 or 503. */
async function submitFile({ clients }: GatewayProcess, file: string): Promise<void> {
  for (;;) {
    const { status, body } = await payer.send(clients, "/iso20022", file);
    if (status === 202) return;
    if (status !== 503 && status !== 429) throw new Error(`a payment was refused: ${status} ${body}`);
    await sleepScaled(retryMs);
  }
}

/** Calls `work` for each item, several at the same time. */
async function forEachConcurrently<Item>(
  items: readonly Item[],
  work: (item: Item, at: number) => Promise<void>,
): Promise<void> {
  const entries = items.entries();
  const worker = async () => {
    for (const [at, item] of entries) await work(item, at);
  };
  await Promise.all(Array.from({ length: concurrency }, worker));
}

/**
 * Sends every payment to both gateways at once; those that the killed one did not answer are sent to it again when it
 * is back.
 */
async function killOne(): Promise<string> {
  const missed: Payment[] = [];
  let killed: Promise<void> | undefined;
  await forEachConcurrently(payments, async (payment, at) => {
    if (at === count / 2) killed = victim.kill();
    const toVictim = submitFile(victim, payment.file).catch(() => missed.push(payment));
    await Promise.all([toVictim, submitFile(other, payment.file)]);
  });
  await killed;
  await victim.start();
  await forEachConcurrently(missed, ({ file }) => submitFile(victim, file));
  if (missed.length < count / 2)
    throw new Error(`the gateway was killed too late: ${missed.length} payments missed it`);

  const feeds = await Promise.all(
    swarm.gateways.map(async ({ clients }) => ({
      reports: await payer.readFeed(clients, `/institutions/${banks.payer}/reports`, count),
      feed: await payee.readFeed(clients, `/institutions/${banks.payee}/feed`, count),
    })),
  );
  const [first, second] = feeds as [(typeof feeds)[0], (typeof feeds)[0]];
  deepStrictEqual(first, second);
  const expected = payments.map(({ uetr }) => uetr).sort();
  deepStrictEqual(first.feed.flatMap(({ uetrs }) => uetrs).sort(), expected);
  deepStrictEqual(first.reports.flatMap(({ uetrs }) => uetrs).sort(), expected);
  strictEqual(first.reports.filter(({ xml }) => xml.includes("<GrpSts>ACSC</GrpSts>")).length, count);
  await forEachConcurrently(payments, ({ messageId }) => expectMatchingStatus(messageId, "ACSC"));
  await assertPaidOnce();
  return `${count} payments made once, ${missed.length} of them resubmitted to the killed gateway; both report the same`;
}

async function resubmitWithoutUetr(): Promise<string> {
  const again = payments.flatMap((_, i) => (i % withoutUetrEvery === 0 ? [i] : []));
  await forEachConcurrently(again, (i, at) =>
    submitFile(swarm.gateways[at % 2]!, fileOf(`AGAIN-${i}`, `TX-${i}`, undefined)),
  );
  await forEachConcurrently(again, (i) => expectMatchingStatus(`AGAIN-${i}`, "RJCT"));
  await assertPaidOnce();
  return `${again.length} payments resubmitted without their UETR under other message ids: none is made twice`;
}

/** Waits until both gateways report this status of the file, with the same reasons. */
async function expectMatchingStatus(messageId: string, wanted: string): Promise<void> {
  const answers = swarm.gateways.map(async ({ clients }) => {
    for (;;) {
      const { time, ...status } = JSON.parse((await payer.send(clients, `/messages/${messageId}`)).body);
      if (status.status === wanted) return status;
      await sleepScaled(retryMs);
    }
  });
  const [first, second] = await Promise.all(answers);
  deepStrictEqual(first, second);
}

async function assertPaidOnce(): Promise<void> {
  for (const { clients } of swarm.gateways) {
    const { accounts } = JSON.parse((await payee.send(clients, "/accounts")).body);
    strictEqual(Number(accounts[0].balance), 10_000_000_000 + count);
  }
}

const scenarios = { "a gateway killed in the middle": killOne, "first with a UETR, then without": resubmitWithoutUetr };
for (const [name, run] of Object.entries(scenarios))
  scenario(name, () => withScaledTimeout(settleTimeoutMs, () => "not every payment was reported in time", run()));
