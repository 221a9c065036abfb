import { describe, expect, test } from "vitest";
import { BANKS } from "../testing/directory-fixture.ts";
import { asPrincipal, asSender, harness, principal, statusesIn } from "../testing/harness.ts";
import { writeHeld } from "../testing/instant-fixtures.ts";
import { fetchChecked } from "../testing/openapi-client.ts";
import { dateIn, fresh, useOthers } from "../testing/other-gateways.ts";
import { uetrAt } from "../testing/pacs008-fixtures.ts";

const [frankfurt, , , stockholm] = BANKS;
const euro = { openingBalance: 1_000_00, queue: true, confirmInstant: true };

function ordersTo(it: ReturnType<typeof harness>) {
  async function order(body: unknown, { base = it.base, headers = asSender, path = "/accounts/EUR/liquidity" } = {}) {
    const text = typeof body === "string" ? body : JSON.stringify(body);
    const response = await fetchChecked(base + path, { method: "POST", headers, body: text });
    return { ...(await response.json()), status: response.status, repeated: response.headers.get("x-repeated") };
  }
  const account = async (bic: string = frankfurt) => (await (await it.get("/accounts", bic)).json()).accounts[0];
  return { order, account };
}

let serial = 0;
const payment = (amount: string, more = {}) => ({
  messageId: `M-${++serial}`,
  payments: [{ uetr: uetrAt(serial), amount, ...more }],
});
const urgently = (xml: string) => xml.replace("</IntrBkSttlmDt>", "$&<SttlmPrty>URGT</SttlmPrty>");

describe("on one chain", () => {
  const principals = [principal("anna", ["enter"]), principal("rita", ["read", "approve"])];
  const it = harness({ euro, access: { [frankfurt]: { principals } } });
  const { startOther } = useOthers(it);
  const { order, account } = ordersTo(it);

  test("instant payments leave an urgent payment's money alone once it is reserved", async () => {
    expect(await order({ id: "R-1", urgentReservation: "600" })).toMatchObject({
      status: 200,
      urgentReservation: "600",
    });
    const instant = writeHeld(payment("900.00"));
    expect(await statusesIn(await it.post(instant, asSender, "?dry-run"))).toBe("AM04");
    expect(await (await it.post(instant)).text()).toContain("reserved for urgent or instant payments");
    expect(await statusesIn(await it.post(urgently(fresh(payment("250.00")))))).toBe("ACSC");
    expect(await account()).toMatchObject({
      available: "750.00",
      reservations: { urgent: { amount: "600.00", remaining: "350.00" } },
      availableFor: { urgent: "750.00", instant: "400.00", other: "400.00" },
    });
  });

  test("a payment that waits for a reservation says so, and settles when that ends", async () => {
    await order({ id: "R-1", instantReservation: "900" });
    await it.post(fresh(payment("150.00")));
    const { payments } = await (await it.get("/pending")).json();
    expect(payments).toMatchObject([{ waitsFor: "reservation", missing: "50.00" }]);
    await order({ id: "R-2", instantReservation: "0" });
    expect(await account()).toMatchObject({ balance: "850.00", queuedPayments: 0 });
  });

  test("a resend gets the first answer at any gateway, and neither it nor a late order undoes a newer one", async () => {
    const first = { id: "R-1", instantReservation: "100.00" };
    const answer = await order(first);
    const before = new Date(Date.now() - 60_000).toISOString();
    await order({ id: "R-2", instantReservation: "200.00" });
    const { base } = await startOther();
    expect(await order(first, { base })).toEqual({ ...answer, repeated: "true" });
    expect(await order({ ...first, floor: "1" }, { base })).toMatchObject({ status: 409, code: "DU01" });
    const late = { id: "R-3", createdAt: before, instantReservation: "0", floor: "1" };
    for (const at of [it.base, base])
      expect(await order(late, { base: at })).toMatchObject({ status: 409, code: "SUPERSEDED" });
    expect(await account()).toMatchObject({ reservations: { instant: { amount: "200.00" } } });
    expect(await account()).not.toHaveProperty("floor");
    expect(await it.feedOf(frankfurt, "", "reports")).toEqual([]);
  });

  test("it takes the role pay or enter, and is still possible during a suspension", async () => {
    await it.changePolicy({ kind: "suspend-institution", bic: frankfurt });
    const body = { id: "F-1", floor: "-5.50" };
    expect(await order(body, { headers: asPrincipal("rita") })).toMatchObject({ status: 403 });
    expect(await order(body, { headers: asPrincipal("anna") })).toMatchObject({ status: 200, orderedBy: "anna" });
    expect(await account()).toMatchObject({ floor: "-5.50" });
    expect(await account(stockholm)).not.toHaveProperty("floor");
    await order({ id: "F-2", floor: "none" });
    expect(await account()).not.toHaveProperty("floor");
  });

  test("a bad order is told what is wrong, and reaches no validator", async () => {
    const id = "B-1";
    const wrong: readonly (readonly [unknown, string])[] = [
      ["{", "no JSON"],
      [{ floor: "1" }, "`id`"],
      [{ id }, "at least one"],
      [{ id, flor: "1" }, "flor"],
      [{ id, floor: 1 }, "`floor`: must be a decimal in a string"],
      [{ id, urgentReservation: "-1" }, "`urgentReservation`"],
      [{ id, ceiling: "1.001" }, "EUR has 2 decimals"],
      [{ id, ceiling: "9".repeat(18) }, "above what an account can hold"],
      [{ id, floor: "2", ceiling: "1" }, "is above `ceiling`"],
      [{ id, floor: "1", createdAt: "2027-01-08" }, "`createdAt`: must be a time"],
      [{ id, floor: "1", createdAt: `${dateIn(2)}T00:00:00Z` }, "`createdAt`"],
    ];
    for (const [body, detail] of wrong)
      expect(await order(body)).toMatchObject({ status: 400, detail: expect.stringContaining(detail) });
    expect(await order(" ".repeat(4_097))).toMatchObject({ status: 413 });
    for (const path of ["/accounts/SEK/liquidity", "/accounts/EUR/liquidity?account=other"])
      expect(await order({ id, floor: "1" }, { path })).toMatchObject({ status: 404 });
    expect(it.swarm.submissions).toEqual([]);
  });

  test("notices reach only their own bank, and are the same when another gateway reads them from the archive", async () => {
    await order({ id: "F-1", floor: "500" });
    await order({ id: "F-1", ceiling: "1500" }, { headers: { "x-institution": stockholm } });
    await it.post(fresh(payment("600.00")));
    await it.caughtUp();
    const noticesOf = async (bic: string) =>
      (await it.feedOf(bic, "", "reports")).filter(({ kind }) => kind === "floor" || kind === "ceiling");
    const notices = [await noticesOf(frankfurt), await noticesOf(stockholm)];
    expect(notices).toMatchObject([
      [{ kind: "floor", xml: expect.stringContaining("400.00 EUR is below the floor of 500.00") }],
      [{ kind: "ceiling", xml: expect.stringContaining("1600.00 EUR is above the ceiling of 1500.00") }],
    ]);
    const { settings } = await it.swarm.startArchive();
    await it.swarm.prune();
    await it.restart(settings);
    expect([await noticesOf(frankfurt), await noticesOf(stockholm)]).toEqual(notices);
  });

  test("what is due today counts neither a later day nor another bank's queue", async () => {
    const soon = new Date(Math.min(Date.now() + 600_000, Date.parse(dateIn(1)) - 1_000)).toISOString().slice(11, 19);
    const timed = fresh(payment("20.00")).replace(
      "</IntrBkSttlmDt>",
      `$&<SttlmTmReq><FrTm>${soon}Z</FrTm></SttlmTmReq>`,
    );
    for (const xml of [
      fresh(payment("5000.00")),
      timed,
      fresh(payment("7.00", { date: dateIn(3) })),
      writeHeld(payment("3.00")),
    ])
      await it.post(xml);
    await it.changePolicy({ kind: "set-controls", bic: frankfurt, controls: { approveEntries: true } });
    for (const xml of [fresh(payment("100.00")), fresh(payment("9.00", { date: dateIn(3) }))])
      await it.post(xml, asPrincipal("anna"));
    const due = { queued: "5000.00", scheduled: "20.00", underReview: "100.00", outgoing: "5120.00", incoming: "0.00" };
    expect((await account()).dueToday).toEqual(due);
    expect((await account(stockholm)).dueToday).toMatchObject({ outgoing: "0.00", incoming: "3.00" });
  });
});

describe("with shards", () => {
  const it = harness({ euro, shards: { p: [frankfurt] } });
  const { order, account } = ordersTo(it);

  test("an order is executed at the bank's home, and its resend is not executed again after a move", async () => {
    const body = { id: "R-1", urgentReservation: "600.00" };
    expect(await order(body)).toMatchObject({ status: 200, shard: "p" });
    expect(await account()).toMatchObject({ availableFor: { other: "400.00" } });
    for (const step of ["begin", "finish"] as const) await it.swarm.move(step, frankfurt, "hub");
    await it.allCaughtUp();
    expect(await order(body)).toMatchObject({ status: 200, shard: "p", repeated: "true" });
    expect(await account()).toMatchObject({ availableFor: { other: "1000.00" } });
  });
});
