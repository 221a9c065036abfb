/**
 * Two banks resend files within the default duplicate window, and with `--long` after it too, to a swarm whose clocks
 * move on. No payment may be made twice, and no answer may be untrue. SEED selects other files and resends.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect } from "vitest";
import { sleepScaled, withHangLimit } from "../../../lib/testing/cpu-speed-clock.ts";
import { eraBlocks } from "../../../protocol/ledger/trees/receipt-history-tree.ts";
import { createSeededRandom } from "../../../testkit/random.ts";
import { expectNoFaults, lazy, step, useLogDirectory, useSwarm } from "../../../testkit/scenario.ts";
import { isLong, sized } from "../../../testkit/size.ts";
import { frankfurt, newYork, stockholm } from "../../../testkit/swarm/manifests.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";
import { banks, mixedSigning, openingBalance, threeBanks } from "../../../testkit/swarm/three-banks.ts";
import { findFaults, hourMs, windowMs } from "./oracle.ts";
import { createFile, type Kind, type PaymentFile, RESENDS } from "./payment-files.ts";
import { RecordingBanks } from "./recording-banks.ts";

const concurrency = 8;
const senders = [frankfurt, newYork];
const random = createSeededRandom(Number(process.env["SEED"] ?? 1));
const pick = <Item>(items: readonly Item[]): Item => items[random(items.length)]!;

const directory = useLogDirectory("idempotency-");
const shiftFile = join(directory, "clock-shift");
/** Tomorrow at 06:00 UTC: 27 hours later, that date is still today in the westernmost time zone. */
const start = new Date().setUTCHours(30, 0, 0, 0);
let shiftMs = 0;
const now = () => Date.now() + shiftMs;

let swarm: Swarm;
let clients: RecordingBanks;
/** The files that can be resent; of two that raced, the one that settled. */
const originals: { readonly file: PaymentFile; readonly isSettled: boolean }[] = [];
const reportedFaults = new Set<string>();

const env = {
  CLOCK_SHIFT_FILE: shiftFile,
  NODE_OPTIONS: `--import ${new URL("../../../testkit/faults/shifted-clock-preload.ts", import.meta.url)}`,
};
const consensus = { advanced: { idleInterval: sized({ usual: 200, long: 50 }) } };
const shared = useSwarm("quickstart", { ...threeBanks(), consensus }, { ...mixedSigning, env });
beforeAll(async () => {
  writeFileSync(shiftFile, "0");
  swarm = await shared();
  clients = new RecordingBanks(swarm, now);
});

async function moveClocksTo(hours: number): Promise<void> {
  const time = start + hours * hourMs;
  shiftMs = time - Date.now();
  writeFileSync(shiftFile, String(shiftMs));
  for (const gateway of [0, 1]) while ((await clients.account(gateway, stockholm)).time < time) await sleepScaled(100);
}

/** Runs `work` that many times, several at once. `work` draws its random numbers before it awaits anything. */
async function repeat(times: number, work: (at: number) => Promise<void>): Promise<void> {
  let next = 0;
  const worker = async () => {
    while (next < times) await work(next++);
  };
  await Promise.all(Array.from({ length: concurrency }, worker));
}

function generateFile(): PaymentFile {
  const kind = pick<Kind>(["plain", "plain", "plain", "plain", "instant", "instant", "unfunded", "late"]);
  const cents = kind === "unfunded" ? 2 * openingBalance : 1 + random(99_999);
  const order = { kind, from: pick(senders), to: pick(banks), cents, created: now() };
  // A payment within one account needs no funds.
  if (kind === "unfunded") order.to = stockholm;
  return createFile(order, kind === "plain" ? pick([1, 1, 3]) : 1, random(3) > 0);
}

/** Each takes 60 % of what its bank's earlier ones leave: all can be paid once, and none twice. */
function generateLargeFile(at: number): PaymentFile {
  const cents = Math.round(0.6 * 0.4 ** Math.floor(at / 2) * openingBalance);
  return createFile({ kind: "large", from: senders[at % 2]!, to: stockholm, cents, created: now() });
}

/** Sends new files, each at the same moment as a resend of it, to one gateway or to two. */
async function sendRacingPairs(count: number, generate: (at: number) => PaymentFile): Promise<void> {
  const first = originals.length;
  await repeat(count, async (at) => {
    const [how, resend] = pick(Object.entries(RESENDS));
    const file = generate(at);
    const pair = [file, resend(file)];
    const settled = await Promise.all(pair.map((one) => clients.submit(random(2), one, `racing, ${how}`)));
    originals[first + at] = { file: pair[settled.indexOf(true)] ?? file, isSettled: settled.includes(true) };
  });
}

/** Resends files in pairs, and asks about them before or afterwards. */
async function resendOriginals(count: number): Promise<void> {
  await repeat(count / 2, async () => {
    const { file, isSettled } = pick(originals);
    // With a new date, an unpaid or a forgotten payment is a new one.
    const mayRedate = isSettled && now() - file.dated < windowMs;
    const sends = [random(2), random(2)].map((gateway) => {
      const [how, resend] = pick(Object.entries(RESENDS));
      const copy = resend(file);
      const isRedated = random(2) === 0 && mayRedate && copy !== file;
      return () =>
        isRedated
          ? clients.submit(gateway, { ...copy, dated: now() }, `${how}, new date`)
          : clients.submit(gateway, copy, how);
    });
    const [asked, asksFirst, isConcurrent] = [random(2), random(2) === 0, random(2) === 0];
    if (asksFirst) await clients.query(asked, file);
    if (isConcurrent) await Promise.all(sends.map((send) => send()));
    else for (const send of sends) await send();
    if (!asksFirst) await clients.query(asked, file);
  });
}

/** Returns for each validator whether it has the id of a payment of the first day. */
function remembersFirstDay(): Promise<boolean[]> {
  const { file } = originals.find(({ file, isSettled }) => isSettled && file.entries[0]?.uetr)!;
  const ids = Buffer.from(file.entries[0]!.uetr!.replaceAll("-", "").padEnd(64, "0"), "hex");
  const institution = banks.indexOf(file.from);
  return Promise.all(
    swarm
      .validators()
      .map(async ({ settlement }) => (await settlement.findPayments({ institution, ids })).heights[0] !== 0n),
  );
}

/** Defines a scenario that ends with the oracle's judgement, and must have provoked each of the `expected` verdicts. */
function phase(name: string, expected: readonly string[], run: () => Promise<void>, earlier?: () => Promise<unknown>) {
  return step(name, async () => {
    await earlier?.();
    const first = clients.answers.length;
    const describe = () => `no final answer: ${[...clients.waiting.values()].join("\n")}`;
    const observations = await withHangLimit(
      120_000,
      describe,
      run().then(() => clients.observe(0)),
    );
    const faults = findFaults(observations).filter((fault) => !reportedFaults.has(fault));
    for (const fault of faults) reportedFaults.add(fault);
    writeFileSync(join(directory, `faults ${name}.txt`), faults.join("\n"));
    const verdicts = Map.groupBy(clients.answers.slice(first), ({ verdict }) => verdict);
    const summary = expectNoFaults(
      [...verdicts].map(([verdict, all]) => `${all.length} ${verdict}`).join(", "),
      faults,
    );
    expect([...verdicts.keys()]).toEqual(expect.arrayContaining([...expected]));
    return summary;
  });
}

const resentAtOnce = phase("250 resends at once", ["ACSC", "DU01", "DU03", "AM04", "TM01"], async () => {
  await moveClocksTo(0);
  await sendRacingPairs(12, generateLargeFile);
  await sendRacingPairs(138, generateFile);
  expect(originals.some(({ file, isSettled }) => isSettled && file.entries[0]?.payment.kind === "instant")).toBe(true);
  await resendOriginals(100);
});

// Validators forget whole eras only, so a shorter chain would pass with any window. An era takes four minutes.
const firstDay = lazy(async () => {
  await resentAtOnce();
  if (!isLong) return;
  const grow = async () => {
    while ((await clients.account(0, stockholm)).height <= eraBlocks) await sleepScaled(1_000);
  };
  await withHangLimit(600_000, () => "the chain is too slow", grow());
});

for (const [at, hours] of [27, 72, 110].entries())
  phase(
    `resends after ${hours} hours, at a gateway that has just started`,
    ["ACSC", "DU03", hours === 27 ? "AM04" : "DT05"],
    async () => {
      await moveClocksTo(hours);
      await swarm.gateway(at % 2).restart();
      await resendOriginals(sized({ usual: 120, long: 230 }));
      await sendRacingPairs(20, generateFile);
      expect(await remembersFirstDay()).toEqual([true, true, true, true]);
    },
    firstDay,
  );

if (isLong)
  phase(
    "200 resends after the first day is forgotten",
    ["ACSC", "DU03", "no longer known"],
    async () => {
      await moveClocksTo(140);
      await expect.poll(remembersFirstDay, { timeout: 30_000 }).toEqual([false, false, false, false]);
      await swarm.gateway(1).restart();
      await resendOriginals(180);
      await sendRacingPairs(20, generateFile);
    },
    firstDay,
  );
