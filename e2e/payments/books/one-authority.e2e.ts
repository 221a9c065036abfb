/**
 * Three gateways without volumes, among faults. Whatever a bank was told stays true, and a gateway that has seen nothing
 * tells it the same. SEED selects other operations.
 */

import { setTimeout as delay } from "node:timers/promises";
import { Code } from "@connectrpc/connect";
import { afterAll, expect, test } from "vitest";
import { writeRecall } from "../../../gateway/testing/follow-up-documents.ts";
import { GetMessageResponse_State as State } from "../../../protocol/proto/validator/v1/validator_pb.js";
import type { FeedEntry } from "../../../testkit/bank/connection.ts";
import { centsOf, idOf, sumOf, textIn } from "../../../testkit/bank/own-books.ts";
import { setLinks } from "../../../testkit/faults/links.ts";
import { lazy, scenario } from "../../../testkit/scenario.ts";
import { frankfurt, newYork, stockholm } from "../../../testkit/swarm/manifests.ts";
import {
  type Answered,
  newTransfer,
  Operations,
  pick,
  random,
  type Transfer,
  writeTransfers,
} from "../../../testkit/swarm/operations.ts";
import { payments, settle } from "../../../testkit/swarm/signed-payments.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";
import { banks, openingBalance } from "../../../testkit/swarm/three-banks.ts";
import { acceptAndDrop, forwardTo, type Script, startProxy } from "../../../testkit/virtual-time/lying-proxy.ts";
import { eventually } from "../../../testkit/wait.ts";
import { outsider, repeat, useDeskSwarm } from "./desk-swarm.ts";

const FEEDS = ["feed", "reports", "netting"];
const dayMs = 86_400_000;
const scarce = { balance: "100500.00", queue: true };

/** What the lying validator does to gateways, and how often it has. */
const lies = { dropped: 0, denied: 0, forged: 0 };
const told = (lie: keyof typeof lies): boolean => random(3) === 0 && ++lies[lie] > 0;
const script: Script = {
  submit: (...call) => (told("dropped") ? acceptAndDrop.submit!(...call) : undefined),
  async findMessages(_, truth) {
    const { messages, horizon } = await truth();
    if (told("denied")) return { horizon, messages: messages.map(() => ({ state: State.UNKNOWN })) };
    if (!told("forged")) return undefined;
    const reject = (one: (typeof messages)[number]) => ({ ...one.outcome!, reasons: new Uint8Array([9]), settled: 0 });
    return { horizon, messages: messages.map((one) => (one.outcome ? { ...one, outcome: reject(one) } : one)) };
  },
  getPayment: async (_, truth) => (told("denied") ? { state: 1, horizon: (await truth()).horizon } : undefined),
  report: (block) => (block.messages.length > 0 && told("forged") ? { ...block, messages: [] } : block),
};

/** The first seat answers gateways through this proxy, once the swarm has started. */
let started: Swarm | undefined;
const upstream = new Proxy({}, { get: (_, name: string) => forwardTo(started!.validator(0).settlement)[name] });
const liar = await startProxy(upstream, () => [script]);
afterAll(liar.close);

const shared = useDeskSwarm(
  { [newYork]: scarce, [stockholm]: { confirmInstant: true } },
  { gateway: { replicas: 3, netting: {} }, consensus: { checkpointInterval: 50 } },
  {
    linked: true,
    configure({ program }, config) {
      if (program === "validator") return { ...config, historyBytes: 64 << 20 };
      if (program !== "gateway") return config;
      const [first, ...others] = config["validators"];
      return { ...config, validators: [{ ...first, url: liar.url }, ...others] };
    },
  },
);

/** It takes a million payments to fill the smallest history. These have no amount, so they move nothing. */
async function pruneFirstBlocks(swarm: Swarm, now: () => number): Promise<void> {
  const traded = (await swarm.validator(1).admin.getStatus({})).settledHeight;
  const isPruned = async () => {
    const asked = swarm.validators().map(({ settlement }) => settlement.getBlockRange({ fromHeight: traded }));
    return (await Promise.allSettled(asked)).every(
      (one) => one.status === "rejected" && one.reason.code === Code.OutOfRange,
    );
  };
  const fill = (count: number) =>
    settle(swarm, payments(count, { amount: 0, debtor: outsider.account }), outsider.institution, now());
  for (let sent = 0; sent < 1_050_000; sent += 8_000) await fill(8_000);
  for (let blocks = 0; !(await isPruned()); blocks += 1) {
    expect(blocks, "the blocks by which validators prune").toBeLessThan(500);
    await fill(1);
  }
}

const traded = lazy(async () => {
  const desk = await shared();
  const { swarm } = desk;
  started = swarm;
  const operations = new Operations(desk);
  await desk.moveClocksTo(new Date().setUTCHours(30, 0, 0, 0));
  operations.days = [desk.now(), desk.now() + dayMs].map((time) => new Date(time).toISOString().slice(0, 10)) as never;
  void operations.decide();

  /** What each bank has read so far, from whichever gateway was up. */
  const read = new Map(banks.flatMap((bic) => FEEDS.map((name) => [`${bic} ${name}`, [] as FeedEntry[]] as const)));
  async function readFeeds(): Promise<void> {
    for (const [key, entries] of read) {
      const [bic, name] = key.split(" ");
      entries.push(...(await swarm.bank(bic!).at(random(3)).feed(name, entries.at(-1))));
    }
  }
  async function run(count: number, fault: () => Promise<unknown>): Promise<void> {
    await repeat(count, (at) => Promise.all([operations.next(), at === 50 && fault()]));
    await swarm.ready();
    await readFeeds();
  }
  async function cutLinks(): Promise<void> {
    await using _ = await setLinks(swarm, { "any.us-east": "cut", "us-east.any": "cut" });
    liar.disconnect();
    await delay(4_000);
  }
  async function stallArchive(): Promise<void> {
    const archiver = swarm.pods("archiver")[0]!;
    archiver.signal("SIGSTOP");
    await delay(8_000).finally(() => archiver.signal("SIGCONT"));
  }

  await run(300, () => swarm.gateway(0).kill());
  await run(300, cutLinks);
  await run(300, () => Promise.all([swarm.gateway(1).kill(), swarm.gateway(2).kill()]));
  await pruneFirstBlocks(swarm, desk.now);
  await run(400, stallArchive);
  await run(300, () => Promise.all(swarm.gateways().map((gateway) => gateway.kill())));
  await run(400, () => Promise.all([cutLinks(), swarm.gateway(0).kill("SIGTERM")]));

  const agent = swarm.pods("netting-agent")[0]!;
  await eventually(async () => expect(await agent.metric("swarm_netting_unsettled_payments")).toBe(0));
  // Two closes end whatever still waits.
  for (const days of [1, 1]) await desk.moveClocksTo(desk.now() + days * dayMs);
  await eventually(async () => {
    for (const bic of banks) expect((await swarm.bank(bic).get("/pending")).payments).toEqual([]);
  });
  await readFeeds();
  await swarm.gateway(2).restart();
  expect(Math.min(...Object.values(lies)), "each lie was told").toBeGreaterThan(0);
  expect(swarm.bank(frankfurt).failovers, "the faults were felt").toBeGreaterThan(0);
  return { operations, read };
});

scenario("2,000 operations while gateways die, a validator lies, links fail and the archive lags", async () => {
  const { operations } = await traded();
  return `${operations.answers.length} answers; lies: ${JSON.stringify(lies)}`;
});

/** The status of each transaction in a report, with its reason. A report without any has that of its file. */
function verdictsIn(report: string): readonly string[] {
  const all = report.match(/<(TxInfAndSts|RctDtls)>.*?<\/\1>/gs) ?? [report];
  const codesOf = (one: string) =>
    one.match(/(?<=<(?:TxSts|GrpSts|Cd|StsCd|TxCxlSts)>)\w+/g) ?? [textIn(report, "Conf")];
  return all.map((one) => codesOf(one).join(" "));
}

const isFinal = (verdict: string) => !/^(PDNG|ACSP)/.test(verdict);
/** A status request or a confirmation is answered with the state of its payment, and has no outcome under its own id. */
const isOutcome = ({ status, document }: Answered) =>
  [200, 422].includes(status) && !/xsd:pacs\.0(28|02)/.test(document);

test("a new gateway repeats every final answer, and all of them are final by now", async () => {
  const { operations } = await traded();
  const { swarm } = await shared();
  const byFile = [...Map.groupBy(operations.answers.filter(isOutcome), ({ document }) => idOf(document))];
  expect(byFile.length).toBeGreaterThan(1_200);
  await repeat(byFile.length, async (at) => {
    const [messageId, answers] = byFile[at]!;
    const now = await swarm.bank(answers[0]!.from).at(2).send(`/messages/${messageId}/document`);
    expect(now.status, `${now.body} for ${answers[0]!.document}`).toBe(200);
    const verdicts = verdictsIn(now.body);
    expect(
      verdicts.filter((one) => !isFinal(one)),
      now.body,
    ).toEqual([]);
    for (const { body } of answers) {
      const before = verdictsIn(body);
      expect(
        before.map((one, i) => (isFinal(one) ? one : verdicts[i])),
        body,
      ).toEqual(verdicts);
      if (before.every(isFinal)) expect(now.body).toBe(body);
    }
  });
});

test("a new gateway replays every feed as the banks have read it", async () => {
  const { read } = await traded();
  const { swarm } = await shared();
  const textsOf = (entries: readonly FeedEntry[]) => entries.map(({ height, xml }) => `${height} ${xml}`).sort();
  for (const [key, entries] of read) {
    const [bic, name] = key.split(" ");
    expect(textsOf(await swarm.bank(bic!).at(2).feed(name)), key).toEqual(textsOf(entries));
  }
});

test("own books add up to the balances, and nothing is both refused and paid, or paid twice", async () => {
  const { operations, read } = await traded();
  const { swarm } = await shared();
  const feedsOf = (bic: string) => FEEDS.flatMap((name) => read.get(`${bic} ${name}`)!);
  for (const bic of banks) {
    const { accounts } = await swarm.bank(bic).get("/accounts");
    const total = accounts.reduce((sum: number, { balance }: { balance: string }) => sum + centsOf(balance), 0);
    const opening = bic === newYork ? centsOf(scarce.balance) : openingBalance;
    expect(opening + sumOf(operations.books.get(bic)!.entries(feedsOf(bic))), bic).toBe(total);
  }

  const deliveries = banks.flatMap(feedsOf).filter(({ kind }) => kind === "pacs.008" || kind === "pacs.009");
  const delivered = deliveries.flatMap(({ xml }) => xml.match(/(?<=<UETR>)[^<]*/g) ?? []);
  expect(new Set(delivered).size).toBe(delivered.length);
  const isPaid = new Set(delivered);
  const cancelled = operations.answers.filter(({ body }) => textIn(body, "Conf") === "CNCL");
  const refused = operations.answers.filter(
    ({ document, status }) => status < 500 && /xsd:pacs\.00[89]/.test(document),
  );
  const unpaid = [
    ...cancelled.flatMap(({ body }) => textIn(body, "OrgnlUETR") ?? []),
    ...refused.flatMap(({ body }) => body.match(/(?<=<OrgnlUETR>)[^<]*(?=<\/OrgnlUETR><TxSts>RJCT)/g) ?? []),
  ];
  expect(unpaid.length).toBeGreaterThan(100);
  expect(unpaid.filter((uetr) => isPaid.has(uetr))).toEqual([]);

  await repeat(operations.transfers.length, async (at) => {
    const { from, uetr } = operations.transfers[at]!;
    const { status, body } = await swarm.bank(from).at(2).send(`/payments/${uetr}`);
    expect([status, JSON.parse(body).status], `${uetr}: ${body}`).toEqual([200, isPaid.has(uetr) ? "ACSC" : "RJCT"]);
  });
});

scenario(
  "in 1,000 races of a withdrawal or a recall with its payment, each answer agrees with the balance",
  async () => {
    await traded();
    const desk = await shared();
    const [payer, payee] = [frankfurt, newYork].map((bic) => desk.swarm.bank(bic));
    const dateIn = (days: number) => new Date(desk.now() + days * dayMs).toISOString().slice(0, 10);
    const [opening, lastEntry] = [await payer!.balance(), (await payee!.feed()).at(-1)];
    const send = async (path: string, body: string) => {
      await delay(random(2) * random(150));
      return payer!.at(random(3)).send(path, { body });
    };
    const paid: Transfer[] = [];
    const seen = new Map<string, number>();

    await repeat(1_000, async (at) => {
      const transfer = { ...newTransfer(frankfurt, 1 + random(pick([5_000, 200_000]))), to: newYork };
      const isRecall = at % 2 === 1;
      const file = writeTransfers([transfer], desk.now(), dateIn(isRecall ? random(2) : 0));
      const quote = { uetr: transfer.uetr, transactionId: transfer.transactionId, messageId: idOf(file) };
      const recall = writeRecall(quote, { from: frankfurt, to: newYork, time: desk.now() });
      const stop = isRecall ? send("/iso20022", recall) : send("/iso20022/withdrawals", file);
      const [sent, stopped] = await Promise.all([send("/iso20022", file), stop]);
      const [outcome] = verdictsIn(sent.body);
      const answer = isRecall ? (textIn(stopped.body, "Conf") ?? "forwarded") : verdictsIn(stopped.body)[0]!;
      if (!isRecall) expect(stopped.body).toBe(sent.body);
      if (answer !== "CNCL" && answer !== "RJCT DS02") paid.push(transfer);
      const kind = `${isRecall ? "recall" : "withdrawal"}: ${outcome}, ${answer}`;
      seen.set(kind, (seen.get(kind) ?? 0) + 1);
    });

    await desk.moveClocksTo(desk.now() + dayMs);
    await eventually(async () => expect((await payer!.get("/pending")).payments).toEqual([]));
    expect(opening - (await payer!.balance())).toBe(paid.reduce((sum, { cents }) => sum + cents, 0));
    const delivered = (await payee!.feed("feed", lastEntry)).filter(({ kind }) => kind === "pacs.008");
    expect(delivered.flatMap(({ uetrs }) => uetrs).sort()).toEqual(paid.map(({ uetr }) => uetr).sort());
    expect([...seen.keys()]).toEqual(
      expect.arrayContaining([
        "withdrawal: ACSC, ACSC",
        "withdrawal: RJCT DS02, RJCT DS02",
        "recall: PDNG, CNCL",
        "recall: PDNG, RJCR",
        "recall: ACSC, forwarded",
      ]),
    );
    return JSON.stringify(Object.fromEntries(seen));
  },
);
