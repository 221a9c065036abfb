/** `--today` at a real gateway, after one currency's day has closed. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test, vi } from "vitest";
import { harness } from "../../gateway/testing/harness.ts";
import { writeFile } from "../../gateway/testing/pacs008-fixtures.ts";
import { utcDayOf } from "../../lib/utc-day.ts";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { closingDailyAt } from "../../protocol/ledger/testing/calendars.ts";
import { withTodaysDate } from "../client/gateway-client.ts";
import { createProgram } from "../program.ts";
import { createHome } from "../testing/run-cli-process.ts";

const close = new Date().setUTCHours(17, 0, 0, 0);
const it = harness({
  time: close - 1_000,
  controls: { QSWADEFFXXX: { latePayments: "reject" } },
  startsGateway: false,
});

test("a file that is submitted after the close is paid on the open business day", async () => {
  await it.swarm.validator.govern({ kind: "set-calendar", currency: "EUR", calendar: closingDailyAt("17:00") });
  for (const time of [close - 500, close + 1_000]) await it.swarm.pass(time);
  await it.start({}, undefined, () => close + 1_000);
  using home = createHome();
  const file = join(home.path, "old.xml");
  writeFileSync(file, writeFile({ payments: [{ date: "2020-01-31" }] }));
  using out = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  const code = await createProgram().run(["submit", "--today", file, "--gateway", it.base]);
  expect(code, out.mock.calls.join()).toBe(0);
  expect((await (await it.get("/payments")).json()).payments).toMatchObject([{ date: utcDayOf(close + dayMs) }]);
});

test("each payment gets the business date of its own currency", () => {
  const dates = new Map(Object.entries({ EUR: "2027-01-11", USD: "2027-01-08" }));
  const file = '<SttlmDt>0</SttlmDt><A Ccy="EUR"/><SttlmDt>0</SttlmDt><A Ccy="USD"/><SttlmDt>0</SttlmDt>';
  const dated = Buffer.from(withTodaysDate(Buffer.from(file), dates)).toString();
  expect(dated.match(/2027-01-\d\d/g)).toEqual(["2027-01-11", "2027-01-11", "2027-01-08"]);
});
