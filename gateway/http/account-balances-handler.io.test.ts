import { expect, test, vi } from "vitest";
import { testAccounts } from "../testing/directory-fixture.ts";
import { harness } from "../testing/harness.ts";

const it = harness();

const none = { amount: "0.00", remaining: "0.00" };
const withoutOrders = {
  reservations: { urgent: none, instant: none },
  dueToday: { queued: "0.00", scheduled: "0.00", underReview: "0.00", outgoing: "0.00", incoming: "0.00" },
};

test("a bank sees its balances and limits as of a block, despite one Byzantine validator", async () => {
  const accounts = vi.fn(() => ({ height: 9n, accounts: [{ currency: "EUR", balance: 1_000_000n }] }));
  const shares = [{ resource: "ids", used: 7n, share: 100n }];
  it.swarm.scriptAll({ getAccounts: () => ({ accounts: testAccounts().accounts ?? [], shares }) });
  it.swarm.scripts.set("a", { getAccounts: accounts });
  const answer = await it.get("/accounts");
  await expect.poll(() => accounts).toHaveBeenCalled();
  expect(answer.status).toBe(200);
  expect(await answer.json()).toEqual({
    height: 0,
    time: "1970-01-01T00:00:00.000Z",
    shares: [{ resource: "ids", used: 7, share: 100 }],
    accounts: [
      {
        currency: "EUR",
        balance: "-1.50",
        debitCap: "100.00",
        available: "98.50",
        perPaymentLimit: "5000.00",
        perDayLimit: "10000.00",
        paidToday: "2.50",
        businessDate: "2026-11-23",
        closesAt: "2026-11-24T00:00:00.000Z",
        nextBusinessDate: "2026-11-24",
        held: "0.00",
        queued: "0.00",
        queuedPayments: 0,
        ...withoutOrders,
        availableFor: { urgent: "98.50", instant: "98.50", other: "98.50" },
      },
      {
        currency: "USD",
        balance: "0.07",
        debitCap: "0.00",
        available: "0.07",
        paidToday: "0.00",
        businessDate: "2026-11-23",
        closesAt: "2026-11-24T00:00:00.000Z",
        nextBusinessDate: "2026-11-24",
        held: "0.00",
        queued: "0.00",
        queuedPayments: 0,
        ...withoutOrders,
        availableFor: { urgent: "0.07", instant: "0.07", other: "0.07" },
      },
    ],
  });
});

test("the read is retried while validators are at different heights", async () => {
  for (const [at, seat] of ["a", "b", "c", "d"].entries()) {
    let asked = 0;
    // Each validator is one block further every time it is asked, and no two are ever at the same height.
    it.swarm.scripts.set(seat, { getAccounts: () => testAccounts(10 * at + asked++ * 10) });
  }
  expect(await (await it.get("/accounts")).json()).toMatchObject({ height: 10 });
});
