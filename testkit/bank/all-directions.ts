/** Every bank pays every other. */
import assert from "node:assert/strict";
import { setTimeout as delay } from "node:timers/promises";
import { patientNow } from "../../lib/testing/cpu-speed-clock.ts";
import { eventually } from "../wait.ts";
import type { Bank } from "./bank.ts";
import type { Payments } from "./payments.ts";

/** Five payments a second, in all directions in turn. */
const intervalMs = 200;
const cents = 100;

const directionsOf = (banks: readonly Bank[]) =>
  banks.flatMap((from) => banks.filter(({ bic }) => bic !== from.bic).map((to) => ({ from, to })));

/** `ms`: scaled time for all runs together. */
async function expectAllSettled(runs: readonly Payments[], ms = 90_000): Promise<void> {
  const deadline = patientNow() + ms;
  for (const payments of runs) await payments.expectSettledOnce({ balances: false, ms: deadline - patientNow() });
}

/** Pays once in each direction, and rejects unless each payment is settled and delivered once. */
export async function payEachOther(
  banks: readonly Bank[],
  currency = "EUR",
  ms?: number,
): Promise<readonly Payments[]> {
  const runs = directionsOf(banks).map(({ from, to }) => from.pay(to, { currency }));
  await expectAllSettled(runs, ms);
  return runs;
}

/**
 * Pays while `work` runs, and once more in each direction after it. Rejects unless each payment is settled and delivered
 * once, and the balances moved by exactly these payments. Returns those made meanwhile.
 */
export async function whilePaying(banks: readonly Bank[], work: () => Promise<unknown>) {
  const balances = async () =>
    new Map(await Promise.all(banks.map(async (bank) => [bank.bic, await bank.balance()] as const)));
  const expected = await balances();
  const directions = directionsOf(banks);
  const options = { count: Number.POSITIVE_INFINITY, intervalMs: intervalMs * directions.length, cents };
  const runs: { readonly from: Bank; readonly to: Bank; readonly payments: Payments }[] = [];
  for (const { from, to } of directions) {
    runs.push({ from, to, payments: from.pay(to, options) });
    await delay(intervalMs);
  }
  await work().finally(() => Promise.allSettled(runs.map(({ payments }) => payments.stop())));
  await Promise.all([payEachOther(banks), expectAllSettled(runs.map(({ payments }) => payments))]);
  for (const { from, to, payments } of runs) {
    const sum = payments.uetrs.length * cents;
    expected.set(from.bic, expected.get(from.bic)! - sum);
    expected.set(to.bic, expected.get(to.bic)! + sum);
  }
  await eventually(async () => assert.deepEqual(await balances(), expected));
  return runs;
}
