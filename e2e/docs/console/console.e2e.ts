/** The console page of a real swarm in a real browser. */
import { randomUUID } from "node:crypto";
import { mkdirSync, statSync } from "node:fs";
import { join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { creditor, debtor } from "../../../devnet/view/send-instant-payments.ts";
import { decideRequests } from "../../../examples/bank/bank.ts";
import { connect } from "../../../examples/bank/gateway.ts";
import { instantPayment } from "../../../examples/bank/messages.ts";
import { assertAccessible, browserTimeoutMs, type OpenPage, openBrowser, openPage } from "../../../testkit/browser.ts";
import { type DevnetProcess, startDevnetProcess } from "../../../testkit/docs/devnet-process.ts";
import { useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import { type RolloutPage, regions, rolloutStatus, startRolloutPage } from "./rollout-fixture.ts";

const output = join(import.meta.dirname, "../../output");

const texts = (page: Page, selector: string) => page.locator(selector).allTextContents();
const newestHeight = (page: Page) =>
  page.evaluate(() => Number(document.querySelector("#blocks li")?.getAttribute("data-height") ?? 0));

mkdirSync(output, { recursive: true });
const directory = useLogDirectory("swarm-console-");
const defer = useCleanup();
const ports = await reservePorts();
defer(ports.release);
let browser: Browser;
let devnet: DevnetProcess;
let rollout: RolloutPage;
let page: Page;
let errors: readonly string[];

beforeAll(async () => {
  browser = await openBrowser();
  defer(() => browser.close());
  devnet = await startDevnetProcess(directory, ports.base);
  defer(() => devnet.stop());
  await devnet.waitForLine(/the sample banks have stopped/);
});

describe("a rollout", () => {
  beforeAll(async () => {
    rollout = await startRolloutPage(devnet.url);
    ({ page, errors } = await openConsole(browser, rollout.url));
    return () => rollout.close();
  });

  inspectRollout();
});

test("a swarm of 256 seats shows every seat, and details only of what is broken", async () => {
  const names = Array.from({ length: 256 }, (_, n) => `quickstart-${regions[n >> 6]}-${n % 64}`);
  const large = await startRolloutPage(devnet.url, (real) => ({
    ...real,
    seats: names.map((name, n) => ({
      ...real.seats[0]!,
      ...{ name, region: regions[n >> 6]!, leader: n === 0, state: n === 70 ? "down" : "voting" },
      links: names.map((seat, to) => ({ seat, rttMs: 80, connected: to !== 70 && !(n === 200 && to === 30) })),
    })),
  }));
  onTestFinished(() => large.close());
  const { page, errors } = await openConsole(browser, large.url);
  const shown = [".seat", "#topology .node", ".seat dl:visible", "#topology line"];
  expect(await Promise.all(shown.map((selector) => page.locator(selector).count()))).toEqual([256, 256, 1, 1]);
  await page.screenshot({ path: join(output, "console-256-seats.png"), fullPage: true });
  expect(errors).toEqual([]);
  await page.close();
});

describe("a running swarm", () => {
  beforeAll(async () => {
    ({ page, errors } = await openConsole(browser, devnet.url));
  });

  inspectTrails();
  inspectPendingPayments();
  inspectPage();
  inspectAccessibility();
  inspectOutages();
});

async function openConsole(browser: Browser, url: string): Promise<OpenPage> {
  const opened = await openPage(browser, url);
  await opened.page.locator("#blocks li").first().waitFor();
  return opened;
}

/** Shows a rollout from a prepared status; the suite `faults` has real rollouts. */
function inspectRollout(): void {
  const section = () => page.locator("#rollout");
  test("shows a rollout while there is one, seat by seat, with the numbers behind it", async () => {
    expect(await section().isVisible()).toEqual(false);
    const sentence = "ViewTimeouts: too few.";
    const finding = {
      metric: "ViewTimeouts",
      verdict: "Unclear",
      windows: 31,
      changedSamples: 812,
      othersSamples: 2_410,
    };
    const figures = { changedValue: 0.002, othersValue: 0.001, excess: 0, t: 0, p: 0.21, message: sentence };
    const green = { height: 1_204, root: "ab".repeat(32), blocks: 412, payments: 4_100 };
    rollout.write(rolloutStatus("Promoting", 2, { waitingFor: sentence, analysis: [{ ...finding, ...figures }] }), {
      "quickstart-eu-west-0-g2": green,
      "quickstart-us-east-0-g2": { ...green, differsAt: 1_205 },
    });
    await section().getByText("2 of 4 seats moved to green").waitFor();
    expect(await texts(page, "#rollout caption")).toEqual(regions.map((region) => `${region}-0`));
    expect(await texts(page, "#rollout .role")).toEqual(
      regions.flatMap((_, i) => (i < 2 ? ["follows", "holds the seat"] : ["holds the seat", "follows"])),
    );
    expect((await texts(page, "#rollout td[data-fleet=green]")).slice(0, 6)).toEqual([
      ...["1,204", "abababab…abab", "412 blocks"],
      ...["1,204", "abababab…abab", "not at 1,205"],
    ]);
    expect(await texts(page, "#findings td")).toEqual([
      "not clear yet",
      "0.20 %",
      "0.10 %",
      "812 and 2,410",
      "31",
      "0.2100",
    ]);
  });

  test("has no accessibility violations with a rollout, in light, in dark and on a phone", async () => {
    await assertAccessible(page);
    await page.emulateMedia({ colorScheme: "dark" });
    await assertAccessible(page);
    await page.setViewportSize({ width: 390, height: 844 });
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toEqual(390);
    await section().screenshot({ path: join(output, "console-rollout.png") });
    await assertAccessible(page);
  });

  test("shows the rollback window and the rollback reason, then hides the rollout", async () => {
    rollout.write(rolloutStatus("Promoted", 4, { until: new Date(Date.now() + 9_000_000).toISOString() }), {});
    await section()
      .getByText(/^2 h (30|29) min left/)
      .waitFor();
    rollout.write(rolloutStatus("Idle", 0, { seats: [], message: "It computed another state." }), {});
    await section().getByText("It computed another state.").waitFor();
    rollout.write(undefined, {});
    await section().waitFor({ state: "hidden" });
    expect(errors).toEqual([]);
  });
}

function inspectTrails(): void {
  test("shows how far each seat's audit trail is signed, and whether an auditor signed a day", async () => {
    await page
      .locator("#trails td", { hasText: / s ago$/ })
      .first()
      .waitFor();
    expect(await texts(page, "#trails th")).toEqual(regions.map((region) => `${region}-0`));
    expect(await texts(page, "#signed-day")).toEqual(["no day is signed by an auditor yet"]);
  });
}

function inspectPendingPayments(): void {
  const url = `http://127.0.0.1:${ports.base}`;
  const stepsOf = (text: string) => page.locator("#payments tr", { hasText: text }).locator(".status");
  const euros = (bic: string) => page.locator("#accounts tr", { hasText: `${bic}EUR` }).locator("td");
  const withoutScheme = (xml: string) => xml.replace(/<PmtTpInf>.*<\/PmtTpInf>/, "");

  test.each([
    ["accepted", "settled"],
    ["refused", "AC04 refused by creditor"],
    ["timed out", "AB05 timed out"],
  ])("shows the timeline of the sample payment that was %s", async (outcome, last) => {
    const [, uetr = ""] = await devnet.waitForLine(new RegExp(`(\\S{36}) .* EUR +${outcome} `));
    await stepsOf(uetr).getByText(last).waitFor();
    await page.locator("#proof-input").fill(uetr);
    await page.keyboard.press("Enter");
    await page.locator("#attempts").getByText(last).waitFor();
    expect(await texts(page, "#attempts .status")).toEqual(["held", last]);
  });

  test("shows money as held until the creditor's bank accepts the payment", async () => {
    const finished = new AbortController();
    onTestFinished(() => finished.abort());
    const connectAs = (bic: string) => connect({ url, bic, log: () => {}, signal: finished.signal });
    const uetr = randomUUID();
    // Outside SEPA, an instant payment in euros has the longest time limit.
    const xml = instantPayment(uetr, debtor, creditor, "4321.00").replace(/<SvcLvl>.*<\/SvcLvl>/, "");
    const outcome = connectAs(debtor.bic).send(xml);
    await Promise.all([euros(debtor.bic).nth(2).getByText("4,321.00").waitFor(), stepsOf(uetr).waitFor()]);
    const cells = await euros(debtor.bic).allTextContents();
    const [, balance = 0, , , available = 0] = cells.map((cell) => Number(cell.replace(/[,.]/g, "")));
    expect([balance - available, cells[5]]).toEqual([432_100, expect.stringMatching(/^\d{4}-\d\d-\d\d$/)]);
    decideRequests(connectAs(creditor.bic)).catch(() => {});
    expect(await outcome).toMatchObject({ status: "ACSC" });
    await stepsOf(uetr).getByText("settled").waitFor();
    expect(await stepsOf(uetr).allTextContents()).toEqual(["held", "settled"]);
    await euros(debtor.bic).nth(2).getByText("0.00", { exact: true }).waitFor();
  });

  test("shows a payment that waits for funds", async () => {
    const pay = (uetr: string) => withoutScheme(instantPayment(uetr, creditor, debtor, "99000000.00"));
    const signal = AbortSignal.timeout(browserTimeoutMs);
    const { send } = connect({ url, bic: creditor.bic, log: () => {}, signal });
    const uetr = randomUUID();
    await send(pay(randomUUID()));
    expect(await send(pay(uetr))).toMatchObject({ status: "PDNG" });
    await stepsOf(uetr).getByText("queued").waitFor();
    await euros(creditor.bic).nth(3).getByText("99,000,000.00").waitFor();
  });
}

function inspectPage(): void {
  test("shows every region, required for settlement, with a voting seat", async () => {
    expect(await texts(page, ".region h3")).toEqual(regions);
    expect(await texts(page, ".region .mode")).toEqual(regions.map(() => "required"));
    expect(await texts(page, ".seat .state")).toEqual(regions.map(() => "voting"));
  });

  test("says that the swarm is healthy", async () => {
    await page.locator("#health", { hasText: "Settling, every seat votes" }).waitFor();
    await page.locator("#agreement", { hasText: "every seat has the same state root at block" }).waitFor();
  });

  test("shows blocks as they come", async () => {
    const before = await newestHeight(page);
    await page.waitForFunction(
      (height) => Number(document.querySelector("#blocks li")?.getAttribute("data-height") ?? 0) >= height + 3,
      before,
    );
  });

  test("marks blocks as settled", async () => {
    await page.locator('#blocks li[data-settled="true"]').first().waitFor();
  });

  test("lists payments, and shows the proof of one down to the validator set", async () => {
    await page.locator("#payments button").first().click();
    await page.locator("#proof-steps li").first().waitFor();
    expect(await page.locator("#proof-message").getAttribute("data-level")).toEqual("good");
    expect(await texts(page, "#proof-steps h3")).toEqual([
      "Receipt",
      "State root",
      "Header",
      "Certificate",
      "Validator set",
    ]);
  });

  test("offers the proof for download", async () => {
    const [download] = await Promise.all([page.waitForEvent("download"), page.locator("#proof-message a").click()]);
    expect(statSync(await download.path()).size).toBeGreaterThanOrEqual(500);
  });

  test("draws latency and throughput", async () => {
    expect(await page.locator("canvas").count()).toEqual(2);
    await page.locator("#latency-text", { hasText: /Now p50 [\d.,]+ ms/ }).waitFor({ state: "attached" });
  });
}

function inspectAccessibility(): void {
  test("has no accessibility violations in light", async () => {
    await page.screenshot({ path: join(output, "console-light.png"), fullPage: true });
    await assertAccessible(page);
  });

  test("has no accessibility violations in dark", async () => {
    await page.emulateMedia({ colorScheme: "dark" });
    await page.screenshot({ path: join(output, "console-dark.png"), fullPage: true });
    await assertAccessible(page);
  });

  test("fits a phone, and has no accessibility violations there", async () => {
    await page.emulateMedia({ colorScheme: "light" });
    await page.setViewportSize({ width: 390, height: 844 });
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toEqual(390);
    await page.screenshot({ path: join(output, "console-phone.png"), fullPage: true });
    await assertAccessible(page);
  });

  test("is used from the keyboard alone", async () => {
    await page.setViewportSize({ width: 1440, height: 1000 });
    await page.goto(devnet.url);
    await page.locator("#blocks li").first().waitFor();
    await page.keyboard.press("Tab");
    await page.keyboard.press("Enter");
    await page.keyboard.type("not a uetr");
    await page.keyboard.press("Enter");
    await page.locator("#proof-message", { hasText: "A UETR has 36 characters" }).waitFor();
    await page.keyboard.press("ControlOrMeta+a");
    await page.keyboard.type("00000000-0000-4000-8000-000000000000");
    await page.keyboard.press("Enter");
    await page.locator("#proof-message", { hasText: "no payment has this UETR" }).waitFor();
  });
}

function inspectOutages(): void {
  test("shows a validator that is killed, that the others go on, and its return", async () => {
    const victim = [...devnet.processes()].find(([name]) => name.includes("ap-south"));
    if (victim === undefined) throw new Error("no such process");
    process.kill(victim[1], "SIGKILL");
    await page.locator("#health", { hasText: "1 of 4 seats not voting" }).waitFor();
    const before = await newestHeight(page);
    await page.locator("#health", { hasText: "Settling, every seat votes" }).waitFor();
    await page.waitForFunction(
      (height) => Number(document.querySelector("#blocks li")?.getAttribute("data-height") ?? 0) > height,
      before,
    );
  });

  test("logs no browser errors and loads no external resources", async () => {
    expect(errors).toEqual([]);
  });

  test("Ctrl-C stops the devnet with exit code 0 and leaves no process", async () => {
    const pids = [...devnet.processes().values()];
    expect(await devnet.stop()).toEqual(0);
    expect(pids.filter((pid) => isAlive(pid))).toEqual([]);
    await page.locator("#health", { hasText: "Disconnected" }).waitFor();
  });
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}
