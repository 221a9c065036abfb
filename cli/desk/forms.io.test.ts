/** The page's forms, filled with what a real gateway shows, give orders that it executes. */
import { beforeEach, expect, test, vi } from "vitest";
import { harness } from "../../gateway/testing/harness.ts";
import { parseOrder } from "./actions/orders.ts";
import { perform } from "./actions/perform.ts";
import { readSession } from "./actions/session.ts";
import { newStamp } from "./actions/vocabulary.ts";
import type { OrderForm, Values } from "./page/dialog.ts";
import { deferForm, recallForm, returnForm } from "./page/forms/follow-ups.ts";
import { fundingForm, reserveForm, transferForm, watchForm } from "./page/forms/liquidity.ts";
import { payForm } from "./page/forms/pay.ts";
import { cancelForm } from "./page/forms/waiting.ts";

const [frankfurt, stockholm, funder] = ["QSWADEFFXXX", "QSWDSESSXXX", "QSWBUS33XXX"];
const it = harness({ euro: { openingBalance: 100_000, queue: true } });
const get = async (path: string, bic = frankfurt) => (await it.get(path, bic)).json();
const deskOf = (bic: string) => ({ gateway: it.base, bic });

// Stands in for the browser, and for the server that passes the page's reads on.
beforeEach(() => {
  const { fetch } = globalThis;
  vi.stubGlobal("location", new URL("http://127.0.0.1/"));
  vi.stubGlobal("fetch", (url: string, init?: RequestInit) => {
    const [, path] = /^\/gateway([^?]*)/.exec(url) ?? [];
    return path ? it.get(path) : fetch(url, init);
  });
  return () => void vi.unstubAllGlobals();
});

/** Fills in a form as the dialog does: a list has its first choice, and an empty field has no value. */
async function send({ fields = [], complete }: OrderForm, entered: Values = {}, bic = frankfurt) {
  const filled = fields.map(({ name, value, choices }) => [
    name,
    entered[name] ?? value ?? Object.keys(choices ?? {})[0],
  ]);
  const { order } = complete(Object.fromEntries(filled.filter(([, value]) => value)));
  const parsed = parseOrder(JSON.parse(JSON.stringify({ ...order, ...newStamp() })), String);
  if (typeof parsed === "string") return parsed;
  const { state, text } = await perform(deskOf(bic), parsed, { isResend: false, timeoutMs: 5_000 });
  await it.caughtUp();
  return `${state}: ${text}`;
}

const payBank = async (amount: string) =>
  send(await payForm(await readSession(deskOf(frankfurt)), "pay-bank"), { to: stockholm, amount, currency: "EUR" });

test("a payment is made, recalled, deferred and accepted, and one that waits is cancelled", async () => {
  expect(await payBank("10")).toMatch(/^done: Paid/);
  expect(await send(recallForm((await get("/payments")).payments[0]), { reason: "DUPL" })).toMatch(/^done: .*asked/);
  const [recall] = (await get("/recalls", stockholm)).recalls;
  expect(await send(deferForm(recall), {}, stockholm)).toMatch(/^done: .*stays open/);
  expect(await send(await returnForm(recall, recall.amount, true), {}, stockholm)).toMatch(/^done: Returned 10.00/);
  expect(await payBank("5000")).toMatch(/^waiting/);
  expect(await send(cancelForm((await get("/pending")).payments[0]))).toMatch(/^done: .*is cancelled/);
});

test("liquidity is moved, reserved, watched and given back", async () => {
  await it.changePolicy({ kind: "open-account", account: { institution: frankfurt, currency: "EUR", name: "night" } });
  await it.changePolicy({ kind: "configure-account", institution: funder, currency: "EUR", funding: true });
  await expect.poll(async () => (await it.get("/institutions")).text()).toContain("funds");
  const euros = async () => (await get("/accounts")).accounts.filter((one: Values) => one["currency"] === "EUR");
  const [main, night] = await euros();
  const outcomes = [
    await send(transferForm(main, [night]), { amount: "100" }),
    await send(transferForm(night, [main]), { amount: "40" }),
    await send(reserveForm(main), { urgent: "300" }),
    await send(reserveForm((await euros())[0])),
    await send(watchForm(night), { floor: "5" }),
  ];
  expect(outcomes).toEqual(outcomes.map(() => expect.stringMatching(/^done/)));
  expect(await send(await fundingForm(main, "defund"), { amount: "7" })).toMatch(/^waiting: .*funder/);
  expect(await euros()).toMatchObject([
    { held: "7.00", reservations: { urgent: { amount: "300.00" } } },
    { balance: "60.00", floor: "5.00" },
  ]);
});
