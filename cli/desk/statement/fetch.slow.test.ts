import { expect, test } from "vitest";
import { harness } from "../../../gateway/testing/harness.ts";
import { uetrAt, writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";
import { utcDayOf } from "../../../lib/utc-day.ts";
import { fetchReconciled } from "./fetch.ts";

const noon = new Date().setUTCHours(12, 0, 0, 0);
const noonAfter = (days: number) => noon + days * 86_400_000;
const it = harness({ time: noon, startsGateway: false });

test("a real gateway's statements continue each other, also across days that have none", async () => {
  for (const days of [0, 12, 13]) {
    const time = noonAfter(days);
    await it.swarm.pass(time);
    await it.restart({}, undefined, () => time);
    const payments = [{ uetr: uetrAt(days + 1), date: utcDayOf(time) }];
    await it.submit(writeFile({ messageId: `DAY-${days}`, creationTime: new Date(time).toISOString(), payments }));
    await it.settle(time);
  }
  await it.swarm.pass(noonAfter(13));
  await it.restart((await it.swarm.startArchive()).settings, undefined, () => noonAfter(13));
  const reconcile = (date?: string) =>
    fetchReconciled({ gateway: it.base, bic: "QSWADEFFXXX" }, { currency: "EUR", date, offset: 0, limit: 5 });
  const continues = (number: number, days: number) => ({
    result: "ok",
    text: `It continues statement ${number} of ${utcDayOf(noonAfter(days))}, with its closing balance.`,
  });

  const closed = await reconcile(utcDayOf(noonAfter(12)));
  expect(closed.checks).toMatchObject([{ result: "ok" }, { result: "ok" }, continues(1, 0)]);
  expect(closed.entries).toMatchObject([{ number: "2", amount: "-100.00", bank: "QSWDSESSXXX", party: "Astrid & Co" }]);
  expect((await reconcile()).checks).toMatchObject([{ result: "ok" }, { result: "ok" }, continues(2, 12)]);
  await expect(reconcile(utcDayOf(noonAfter(1)))).rejects.toThrow("There is no statement");
});
