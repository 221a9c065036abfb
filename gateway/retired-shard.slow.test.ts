/** What banks get from a gateway after a shard has been retired and deleted. */
import { expect, test } from "vitest";
import { utcDayOf } from "../lib/utc-day.ts";
import { dayMs } from "../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { BANKS } from "./testing/directory-fixture.ts";
import { harness, shardsOf } from "./testing/harness.ts";
import { uetrAt, writeFile } from "./testing/pacs008-fixtures.ts";

const [payer, , , payee] = BANKS;
const it = harness({ shards: { p1: [payer], p2: [] }, euro: { openingBalance: 500_000 } });

async function balanceOf(bic: string): Promise<string | undefined> {
  const { accounts = [] } = await (await it.get("/accounts", bic)).json();
  return accounts.find(({ currency }: { currency: string }) => currency === "EUR")?.balance;
}

/** Starts a gateway that follows the hub, with its archive, and only these shards. */
async function serveOnly(names: readonly string[], now = Date.now): Promise<void> {
  const settingsOf = async (name: string) => (await it.swarm.chain(name).startArchive()).settings;
  const shards = [];
  for (const one of shardsOf(it.swarm))
    if (names.includes(one.name)) shards.push({ ...one, ...(await settingsOf(one.name)) });
  await it.restart({ ...(await settingsOf("hub")), shards }, undefined, now);
}

test("an empty shard that was deleted is missed until it is retired, and then a cursor that names it goes on", async () => {
  await serveOnly(["p1", "p2"]);
  const cursor = (await it.get("/accounts/EUR/notifications", payee)).headers.get("x-cursor");
  expect(cursor).toContain("_p2.");
  const notifications = async () => (await it.get(`/accounts/EUR/notifications?from=${cursor}`, payee)).status;
  await serveOnly(["p1"]);
  expect([await notifications(), await balanceOf(payee)]).toEqual([503, undefined]);
  await it.swarm.govern({ kind: "retire-link", name: "p2" });
  await serveOnly(["p1"]);
  expect([await notifications(), await balanceOf(payee)]).toEqual([204, "5000.00"]);
});

test("balances and later statements keep what was paid in a retired shard, and its own days are gone", async () => {
  const today = Date.now();
  const later = (days: number) => today + days * dayMs;
  expect((await it.submit(writeFile({ payments: [{ amount: "30.00" }] }))).status).toBe(202);
  await it.swarm.chain("p1").settle();
  for (const step of ["begin", "finish"] as const) await it.swarm.move(step, payer, "hub");
  for (const days of [16, 18]) await it.swarm.pass(later(days));
  for (const name of ["p1", "p2"]) await it.swarm.validator.govern({ kind: "retire-link", name });
  await it.swarm.pass(later(19));
  await serveOnly([], () => later(19));
  expect([await balanceOf(payer), await balanceOf(payee)]).toEqual(["4970.00", "5030.00"]);
  async function statementOf(days: number) {
    const response = await it.get(`/accounts/EUR/statement?date=${utcDayOf(later(days))}`, payee);
    const balances = Array.from((await response.text()).matchAll(/<Bal>.*?<Amt[^>]*>([^<]+)/g), ([, amount]) => amount);
    return [response.status, ...balances];
  }
  expect(await statementOf(0)).toEqual([410]);
  for (const days of [16, 18]) expect(await statementOf(days)).toEqual([200, "5030.00", "5030.00"]);
  for (const bic of [payer, payee]) expect((await it.get(`/payments/${uetrAt(1)}`, bic)).status).toBe(404);
});
