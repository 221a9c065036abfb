/**
 * The day of the desk's guide in a real browser, from `npm start`. To renew the guide's pictures, copy those that it
 * shows from `e2e/output/desk/` to `docs/integration/desk/`.
 */
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import type { Browser, Page } from "playwright-core";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { submitFile } from "../../../cli/client/gateway-client.ts";
import { writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";
import { timeBound } from "../../../testkit/bounds.ts";
import { assertAccessible, browserTimeoutMs, openBrowser, openPage } from "../../../testkit/browser.ts";
import { runDocCommands } from "../../../testkit/docs/command-runner.ts";
import { frankfurt, newYork, singapore, stockholm } from "../../../testkit/swarm/manifests.ts";
import { useDevnet } from "./devnet.ts";

const { terminal, startDesk, gateway } = await useDevnet();
let browser: Browser;
beforeAll(async () => {
  browser = await openBrowser();
  return () => browser.close();
});

async function open(url: string) {
  const opened = await openPage(browser, url, 760);
  onTestFinished(() => opened.page.context().close());
  return opened;
}

const openDesk = async (bic: string, person?: string) =>
  open(await startDesk("--as", bic, ...(person ? ["--person", person] : [])));

const loaded = (page: Page) =>
  page.waitForFunction(() => document.querySelector(".card") && !document.querySelector("[aria-busy]"));

/** Checks a screen with axe, in both colour schemes, and takes its picture. */
async function look(page: Page, name: string): Promise<void> {
  await loaded(page);
  await page.mouse.move(0, 0);
  for (const colorScheme of ["dark", "light"] as const) {
    await page.emulateMedia({ colorScheme });
    await assertAccessible(page);
  }
  const path = join(import.meta.dirname, `../../output/desk/${name}.png`);
  const dialog = page.getByRole("dialog");
  if (await dialog.isVisible()) return void (await dialog.screenshot({ path }));
  const { y, height } = (await page.locator("main").boundingBox())!;
  await page.screenshot({
    path,
    fullPage: true,
    clip: { x: 0, y: 0, width: page.viewportSize()!.width, height: y + height },
  });
}

async function go(page: Page, tab: string): Promise<void> {
  const link = page.getByRole("navigation").getByRole("link", { name: tab });
  await link.click();
  await link.and(page.locator("[aria-current]")).waitFor();
  await loaded(page);
}

const press = (page: Page, name: string) => page.getByRole("button", { name, exact: true }).click();
const row = (page: Page, text: string) => page.getByRole("row").filter({ hasText: text });

/** Waits for the dialog's outcome, closes it, and returns what it said. */
async function outcomeOf(page: Page): Promise<string> {
  const dialog = page.getByRole("dialog");
  await dialog.locator("h2 ~ .notice").and(page.locator(":has(~ .details code)")).waitFor();
  const text = await dialog.innerText();
  await press(page, "Close");
  return text;
}

async function search(page: Page, reference: string): Promise<void> {
  await go(page, "Payments");
  await page.getByLabel("UETR, reference, name or account").fill(reference);
  await press(page, "Search");
  await page.locator(`input[value=${JSON.stringify(reference)}]`).waitFor();
  await loaded(page);
}

async function send(bic: string, file: Parameters<typeof writeFile>[0], priority = "NORM"): Promise<void> {
  const xml = writeFile({ messageId: randomUUID().slice(4), instructingAgent: bic, ...file });
  const document = Buffer.from(xml.replaceAll("<ChrgBr>", `<SttlmPrty>${priority}</SttlmPrty><ChrgBr>`));
  expect(await submitFile(gateway, bic, document, { timeoutMs: browserTimeoutMs })).toMatchObject({ kind: "accepted" });
}

const paymentOf = (from: string, to: string, more: object) => ({
  ...{ uetr: randomUUID(), transactionId: undefined, debtorAgent: from, creditorAgent: to },
  ...more,
});

async function eurosOf(bic: string) {
  const { accounts } = await (await fetch(`${gateway}/accounts`, { headers: { "x-institution": bic } })).json();
  return accounts.find(({ currency }: { currency: string }) => currency === "EUR");
}

async function moveForward(anna: Page): Promise<void> {
  await anna.getByText("below your floor").waitFor();
  await look(anna, "overview");
  await go(anna, "Queue");
  expect(await row(anna, "LOAN-3").innerText()).toMatch(/EUR are missing/);
  expect(await row(anna, "INVOICE-7").innerText()).toContain(
    "behind a payment of 80,000,000.00 EUR with high priority",
  );
  await look(anna, "queue");
  await press(anna, "Move INVOICE-7");
  await look(anna, "move");
  await press(anna, "Move");
  expect(await outcomeOf(anna)).toContain("Its priority is now urgent.");
  await row(anna, "INVOICE-7").waitFor({ state: "detached" });
  await search(anna, "INVOICE-7");
  expect(await row(anna, "INVOICE-7").innerText()).toContain("settled");
}

const returnStep = (page: Page, status: string) =>
  page.getByRole("listitem").filter({ hasText: `Return: 4,800.00 EUR, account closed (AC04) ${status}` });

async function openPayment(page: Page, reference: string): Promise<void> {
  await search(page, reference);
  await row(page, "Customer payment").getByRole("link", { name: reference }).click();
}

async function returnWithApproval(anna: Page, ben: Page): Promise<void> {
  await openPayment(anna, "RENT-1");
  await press(anna, "Return");
  await anna.getByLabel("Reason").selectOption("AC04");
  await look(anna, "return");
  await press(anna, "Review");
  await look(anna, "return-review");
  await press(anna, "Send return");
  expect(await outcomeOf(anna)).toContain("Accepted, and waiting");
  expect(await approve(ben, "Return", "approval")).toContain("now waits in the queue");
  await returnStep(anna, "waiting").waitFor();
}

async function approve(ben: Page, entry: string, picture: string): Promise<string> {
  await go(ben, "Approvals");
  const review = row(ben, entry).getByRole("button", { name: "Review" });
  await review.waitFor();
  await look(ben, `${picture}-list`);
  await review.click();
  expect(await ben.getByRole("dialog").innerText()).toContain("anna");
  await look(ben, picture);
  await press(ben, "Approve");
  return outcomeOf(ben);
}

async function answerRecall(anna: Page): Promise<void> {
  await go(anna, "Recalls");
  expect(await row(anna, "ORDER-12").innerText()).toMatch(
    /open.*QSWDSESSXXX.*duplicate.*920.00 EUR.*You have to answer/s,
  );
  await look(anna, "recalls");
  await press(anna, "Refuse ORDER-12");
  await anna.getByLabel("Reason").selectOption("CUST");
  await look(anna, "refusal");
  await press(anna, "Send refusal");
  expect(await outcomeOf(anna)).toContain("The recall is refused");
  await anna.getByText("No recall is open.").waitFor();
}

async function fund(anna: Page, ben: Page): Promise<void> {
  await go(anna, "Overview");
  await press(anna, "Fund EUR");
  await anna.getByLabel("Amount in EUR").fill("100000000.00");
  await anna.getByLabel("Your reference").fill("TOP-UP-1");
  await look(anna, "fund");
  await press(anna, "Review");
  await press(anna, "Send request");
  await outcomeOf(anna);
  expect(await approve(ben, "TOP-UP-1", "fund-approval")).toContain("waits for the funder");
  await row(anna, "TOP-UP-1")
    .getByText(/funder/)
    .waitFor();
  await look(anna, "fund-waits");
  await runDocCommands("integration/desk.md#the-funder-confirms", terminal);
  await anna.getByText("No payment waits.").waitFor();
  await anna.getByText("below your floor").waitFor({ state: "detached" });
  await openPayment(anna, "RENT-1");
  await returnStep(anna, "settled").waitFor();
  await look(anna, "timeline");
}

async function reconcile(anna: Page): Promise<void> {
  await go(anna, "Statement");
  // The archive is some seconds behind.
  const lastEntry = () =>
    press(anna, "Reconcile")
      .then(() => loaded(anna))
      .then(() => anna.getByRole("row").last().innerText());
  await expect.poll(lastEntry, { timeout: browserTimeoutMs, interval: 1_000 }).toContain("Return, AC04");
  expect(await anna.locator(".checks .badge").allInnerTexts()).toEqual(["checked", "checked", "checked"]);
  const closing = await anna.locator(".sums dd").last().innerText();
  expect(closing.replaceAll(",", "")).toBe((await eurosOf(frankfurt)).balance);
  expect(await row(anna, "TOP-UP-1").innerText()).toContain("100,000,000.00");
  await look(anna, "statement");
  await anna.getByRole("link", { name: "LOAN-3" }).click();
  await row(anna, "LOAN-3").getByText("settled", { exact: true }).waitFor();
}

test("a day at Frankfurt's desk", async () => {
  await runDocCommands("integration/desk.md#set-the-scene", terminal);
  const secret = paymentOf(singapore, stockholm, { endToEndId: "NOT-FOR-FRANKFURT", amount: "31.41" });
  await send(singapore, { payments: [secret] });
  const [anna, ben] = await Promise.all([openDesk(frankfurt, "anna"), openDesk(frankfurt, "ben")]);
  const received: Promise<string>[] = [];
  anna.page.on("response", (response) => received.push(response.text().catch(() => "")));

  await moveForward(anna.page);
  expect(await anna.page.getByRole("link", { name: "Approvals" }).count()).toBe(0);
  await look(ben.page, "overview-of-an-approver");
  expect(await ben.page.getByRole("button").allInnerTexts()).toEqual([]);
  await returnWithApproval(anna.page, ben.page);
  await answerRecall(anna.page);
  await fund(anna.page, ben.page);
  await reconcile(anna.page);

  await go(anna.page, "Payments");
  await row(anna.page, "Funding").getByText("from QSWZDEFFXXX").waitFor();
  await look(anna.page, "search");
  for (const reference of [secret.uetr, "NOT-FOR-FRANKFURT"]) {
    await search(anna.page, reference);
    expect(await anna.page.getByText("No payment was found.").count()).toBe(1);
  }
  const everything = (await Promise.all(received)).join();
  expect(everything).toContain("LOAN-3");
  for (const foreign of [secret.uetr, "NOT-FOR-FRANKFURT", (await eurosOf(stockholm)).balance])
    expect(everything).not.toContain(foreign);
  expect([...anna.errors, ...ben.errors]).toEqual([]);
});

test("a double click and a lost answer pay once, also across a reload", async () => {
  const { page } = await openDesk(singapore);
  const paidToday = async () => Number((await eurosOf(singapore)).paidToday);
  const before = await paidToday();
  await press(page, "Pay for a customer");
  await page.getByLabel("To bank").selectOption(stockholm);
  await page.getByLabel("Amount").fill("1000");
  await page.getByLabel("Payer's name").fill("Lion City Trading");
  await page.getByLabel("Payee's name").fill("Norrby Verktyg AB");
  await look(page, "pay");
  await page.getByRole("button", { name: "Review" }).dblclick();
  await page.route("**/orders?*", (route) => route.fetch().then(() => route.abort()), { times: 1 });
  await page.getByRole("button", { name: "Send payment" }).dblclick();
  await page.getByRole("heading", { name: "Outcome unknown" }).waitFor();
  await look(page, "unknown");
  expect(await paidToday()).toBeCloseTo(before + 1_000);
  await page.reload();
  await look(page, "unknown-after-reload");
  await page.getByRole("button", { name: "Send again" }).click();
  expect(await outcomeOf(page)).toMatch(/Done.*changed nothing/s);
  expect(await page.locator("#unresolved").innerText()).toBe("");
  expect(await paidToday()).toBeCloseTo(before + 1_000);
});

test("another bank's text is only ever text, also on a small screen", async () => {
  const uetr = randomUUID();
  const endToEndId = "&lt;img src=x onerror=alert(1)&gt;&#x202e;";
  await send(stockholm, { payments: [paymentOf(stockholm, singapore, { uetr, endToEndId })] });
  const { page, errors } = await openDesk(singapore);
  await page.setViewportSize({ width: 420, height: 800 });
  await look(page, "small-overview");
  await search(page, uetr);
  await page.getByRole("link", { name: "<img src=x onerror=alert(1)>\ufffd" }).click();
  await press(page, "Confirm credit");
  await press(page, "Send confirmation");
  expect(await outcomeOf(page)).toContain("was credited");
  await page.getByText("Credited to the customer").waitFor();
  await look(page, "small-payment");
  expect(await page.evaluate(() => [document.images.length, document.documentElement.scrollWidth])).toEqual([0, 420]);
  expect(errors).toEqual([]);
});

test("with 10,000 waiting payments, the page opens and pages through them", async () => {
  const large = [1, 2, 3].map(() => paymentOf(newYork, singapore, { amount: "99000000.00" }));
  await send(newYork, { payments: large }, "HIGH");
  const payments = Array.from({ length: 10_000 }, (_, at) =>
    paymentOf(newYork, singapore, { endToEndId: `WAITS-${at}` }),
  );
  await send(newYork, { payments });
  const { queuedPayments } = await eurosOf(newYork);
  expect(queuedPayments).toBeGreaterThan(10_000);
  const url = await startDesk("--as", newYork);
  const { page, errors } = await timeBound("docs/desk-opens", async () => {
    const opened = await open(url);
    await loaded(opened.page);
    return opened;
  });
  const total = queuedPayments.toLocaleString("en");
  expect(await page.getByRole("region", { name: "Waiting payments" }).innerText()).toContain(`5 of ${total}`);
  await timeBound("docs/desk-opens", () => go(page, "Queue"));
  await page.getByRole("link", { name: "Next page" }).click();
  await page.getByRole("cell", { name: "26", exact: true }).waitFor();
  expect(await page.getByRole("row").count()).toBe(26);
  await look(page, "long-queue");
  expect(errors).toEqual([]);
});
