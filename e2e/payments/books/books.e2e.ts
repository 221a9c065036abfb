/**
 * Every message type and route together, from a Friday to a Tuesday. The banks' own books, their balances, camt.053,
 * camt.054 and SQL must agree entry by entry. SEED selects other operations.
 */
import { expect, test } from "vitest";
import { utcDayOf } from "../../../lib/utc-day.ts";
import { dayMs } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { centsOf, type Entry, entriesIn, linesOf, sumOf } from "../../../testkit/bank/own-books.ts";
import { step } from "../../../testkit/scenario.ts";
import { queryBooks } from "../../../testkit/swarm/exported-books.ts";
import { govern } from "../../../testkit/swarm/governance.ts";
import { frankfurt, newYork, stockholm } from "../../../testkit/swarm/manifests.ts";
import { Operations } from "../../../testkit/swarm/operations.ts";
import { banks, openingBalance } from "../../../testkit/swarm/three-banks.ts";
import { eventually } from "../../../testkit/wait.ts";
import { repeat, useDeskSwarm } from "./desk-swarm.ts";

/** All but 500.00 of it is prefunding, so its payments often wait in the queue. */
const scarce = { balance: "100500.00", queue: true };
const shared = useDeskSwarm({ [newYork]: scarce, [stockholm]: { confirmInstant: true } });
const ACCOUNTS = ["", "reserve"];

const hourMs = 3_600_000;
const midnight = new Date().setUTCHours(24, 0, 0, 0);
const friday = midnight + ((12 - new Date(midnight).getUTCDay()) % 7) * dayMs;
const dateAfter = (days: number) => utcDayOf(friday + days * dayMs);
const businessDays = [0, 3, 4].map(dateAfter);
const own = new Map<string, Entry[]>();

const traded = step("2,200 operations through kills, a suspension, a cut-off, a weekend and three closes", async () => {
  const desk = await shared();
  const { swarm } = desk;
  const operations = new Operations(desk);
  const run = (count: number, fault?: () => Promise<unknown>) =>
    repeat(count, (at) => Promise.all([operations.next(), at === count / 2 && fault?.()]));
  async function moveTo(hours: number, open: number, next: number) {
    await desk.moveClocksTo(friday + hours * hourMs);
    operations.days = [dateAfter(open), dateAfter(next)];
  }
  void operations.decide();
  const calendar = await swarm.cli(
    ..."governance calendar EUR --days weekdays --closes 17:00 --cut-off 16:00".split(" "),
  );
  await govern(swarm, calendar.stdout);
  await govern(swarm, { kind: "set-controls", bic: stockholm, controls: { latePayments: "reject" } });
  const funding = { institution: stockholm, currency: "EUR", name: "reserve" };
  await govern(swarm, { kind: "relimit", ...funding, debitCap: "3000.00" });
  await govern(swarm, { kind: "configure-account", ...funding, funding: true });
  operations.funder = stockholm;
  await moveTo(9, 0, 3);
  await run(500, () => swarm.gateway(0).kill());
  await moveTo(16, 0, 3);
  await run(200);
  await moveTo(18, 3, 4);
  await run(400, () => swarm.leader().then((leader) => leader.kill()));
  await moveTo(36, 3, 4);
  await run(200);
  await govern(swarm, { kind: "suspend-institution", bic: frankfurt });
  operations.suspended = frankfurt;
  await run(200);
  await govern(swarm, { kind: "resume-institution", bic: frankfurt });
  operations.suspended = undefined;
  await moveTo(81, 3, 4);
  await run(700, () => swarm.gateway(1).kill());
  await moveTo(105, 4, 7);
  const agent = swarm.pods("netting-agent")[0]!;
  await eventually(async () => expect(await agent.metric("swarm_netting_unsettled_payments")).toBe(0));
  await moveTo(114, 7, 8);
  expect(swarm.bank(newYork).failovers, "the kills were felt").toBeGreaterThan(0);

  const reports = operations.answers.map(({ body }) => body);
  for (const bic of banks) {
    const feeds = await Promise.all(["feed", "reports", "netting"].map((name) => swarm.bank(bic).feed(name)));
    own.set(bic, operations.books.get(bic)!.entries(feeds.flat()));
    reports.push(...feeds.flat().map(({ xml }) => xml));
    const moved = operations.books.get(bic)!.paidOnAnotherDay(feeds.flat());
    if (bic === stockholm) expect(moved, "a bank that rejects late payments").toEqual([]);
    if (bic === frankfurt) expect(new Set(moved)).toEqual(new Set([`${dateAfter(0)} on ${dateAfter(3)}`]));
  }
  const seen = new Set(reports.join().match(/(?<=<(?:TxSts|Cd|Conf)>)\w+|(?<=xsd:)\w+\.\d+/g));
  const messages = [
    "pacs.002",
    "pacs.004",
    "pacs.008",
    "pacs.009",
    "camt.025",
    "camt.029",
    "camt.052",
    "camt.054",
    "camt.056",
  ];
  expect([...seen]).toEqual(
    expect.arrayContaining([
      ...messages,
      "PDNG",
      "ACWP",
      "ACCC",
      "AM09",
      "AG09",
      "DS02",
      "AG10",
      "CNCL",
      "ARDT",
      "DT05",
    ]),
  );
  const reordered = operations.answers.filter(({ body }) => /camt\.007.*<StsCd>ACSC/s.test(body));
  expect(reordered.length, "queued payments were reordered").toBeGreaterThan(0);
  expect(seen, "the open day is no future date").not.toContain("DT04");
  return `${[...own.values()].flat().length} entries`;
});

/** Compares each bank's own books with another record of them. */
async function expectBooks(read: (bic: string, account: string) => Promise<Entry[]>): Promise<void> {
  await traded();
  for (const bic of banks) {
    const entries = [];
    for (const account of ACCOUNTS) entries.push(...(await read(bic, account)));
    expect(linesOf(entries.filter(({ date }) => date >= businessDays[0]!)), bic).toEqual(linesOf(own.get(bic)!));
  }
}

const pathOf = (document: string, account: string, query: string) =>
  `/accounts/EUR/${document}?${query}${account && `&account=${account}`}`;

async function readStatement(bic: string, account: string, date: string): Promise<Entry[]> {
  const { swarm } = await shared();
  const { status, body } = await swarm.bank(bic).send(pathOf("statement", account, `date=${date}`));
  expect(status, body).toBe(200);
  return entriesIn(body, account);
}

const select = async (query: string) => queryBooks<string[]>((await shared()).swarm, query);

test("own books add up to the balances, and no payment has come back more than once", async () => {
  await traded();
  const { swarm } = await shared();
  for (const bic of banks) {
    const { accounts } = await swarm.bank(bic).get("/accounts");
    const opening = [bic === newYork ? centsOf(scarce.balance) : openingBalance, 0];
    const booked = ACCOUNTS.map(
      (name, at) => opening[at]! + sumOf(own.get(bic)!.filter(({ account }) => account === name)),
    );
    expect(accounts.map(({ balance }: { balance: string }) => centsOf(balance))).toEqual(booked);
    const byUetr = Map.groupBy(own.get(bic)!, ({ identity }) => identity.slice(0, 36));
    for (const all of byUetr.values()) {
      const paid = all.find(({ identity }) => identity.length === 36);
      if (paid) expect(sumOf(all) * Math.sign(paid.cents), paid.identity).toBeGreaterThanOrEqual(0);
    }
  }
});

test("each bank lists as unfinished exactly the recalls that its payments' histories show so", async () => {
  await traded();
  const { swarm } = await shared();
  const unfinished = ["open", "overdue", "accepted"];
  for (const bic of banks) {
    const readAll = async <Item>(path: string, field: string) => {
      const items: Item[] = [];
      for (let after: string | undefined = ""; after !== undefined;) {
        const page = await swarm.bank(bic).get(`${path}${after && `&after=${after}`}`);
        items.push(...page[field]);
        after = page.next as string | undefined;
      }
      return items;
    };
    type Case = { readonly uetr: string; readonly state: string };
    const listed = await readAll<Case>("/recalls?direction=received", "recalls");
    const payments = await readAll<Case & { followUps: Case[] }>("/payments?direction=received&limit=200", "payments");
    const shown = payments.flatMap(({ uetr, followUps }) => {
      const { state = "" } = followUps.findLast((one) => one.state) ?? {};
      return unfinished.includes(state) ? [`${uetr} ${state}`] : [];
    });
    expect(listed.length, bic).toBeGreaterThan(0);
    expect(listed.map(({ uetr, state }) => `${uetr} ${state}`).sort(), bic).toEqual(shown.sort());
  }
});

test("own books equal the camt.053 of each day", () =>
  expectBooks(async (bic, account) => {
    const entries = [];
    for (const date of businessDays) entries.push(...(await readStatement(bic, account, date)));
    return entries;
  }));

test("own books equal the camt.054", () =>
  expectBooks(async (bic, account) => {
    const bank = (await shared()).swarm.bank(bic);
    const entries = [];
    for (let cursor = "0"; ;) {
      const { status, headers, body } = await bank.send(pathOf("notifications", account, `from=${cursor}`));
      if (status !== 200) return entries;
      entries.push(...entriesIn(body, account));
      cursor = String(headers["x-cursor"]);
    }
  }));

test("own books equal SQL's account_statement", async () => {
  await traded();
  const identity = "coalesce(cycle, concat_ws(' ', uetr, return_reason))";
  const rows = await select(
    `select bic, account, value_date::text, credit - debit, ${identity} from account_statement`,
  );
  await expectBooks(async (bic, account) =>
    rows
      .filter((row) => row[0] === bic && row[1] === account)
      .map(([, , date = "", amount = "", identity = ""]) => ({ account, date, cents: centsOf(amount), identity })),
  );
});

test("daily_totals equals each statement", async () => {
  await traded();
  const rows = await select("select bic, account, value_date::text, entries, debits, credits from daily_totals");
  for (const [bic, account, date] of banks.flatMap((bic) =>
    ACCOUNTS.flatMap((name) => businessDays.map((day) => [bic, name, day] as const)),
  )) {
    const entries = await readStatement(bic, account, date);
    const row = rows.find((one) => one[0] === bic && one[1] === account && one[2] === date);
    const [count = "0", debits = "0", credits = "0"] = row?.slice(3) ?? [];
    const sides = [-1, 1].map((sign) => Math.abs(sumOf(entries.filter(({ cents }) => Math.sign(cents) === sign))));
    expect([Number(count), centsOf(debits), centsOf(credits)], `${bic} ${account} ${date}`).toEqual([
      entries.length,
      ...sides,
    ]);
  }
});
