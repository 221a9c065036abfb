/** Takes the README's picture. To renew it, copy `e2e/output/console.png` to `docs/`. */
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { browserTimeoutMs, openBrowser } from "../../../testkit/browser.ts";
import { startDevnetProcess } from "../../../testkit/docs/devnet-process.ts";
import { useLogDirectory } from "../../../testkit/scenario.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";

const directory = useLogDirectory("swarm-picture-");

test("the demo's console shows one region down, and payments that keep settling", async () => {
  await using browser = await openBrowser();
  const ports = await reservePorts();
  onTestFinished(ports.release);
  const devnet = await startDevnetProcess(directory, ports.base, undefined, ["--demo"]);
  onTestFinished(async () => void (await devnet.stop()));
  const page = await browser.newPage({ viewport: { width: 1440, height: 1090 }, colorScheme: "light" });
  page.setDefaultTimeout(browserTimeoutMs);
  await page.goto(devnet.url);

  const health = page.locator("#health", { hasText: "Settling, 1 of 4 seats not voting" });
  const payments = page.locator(".tile", { has: page.getByText("Payments", { exact: true }) });
  const numberIn = async (part: string) => Number.parseFloat((await payments.locator(part).textContent()) ?? "");
  await health.waitFor();
  const before = await numberIn(".detail");
  await expect.poll(() => numberIn(".detail"), { timeout: browserTimeoutMs }).toBeGreaterThan(before + 60);
  await page.screenshot({ path: join(import.meta.dirname, "../../output/console.png") });
  expect(await numberIn(".value")).toBeGreaterThan(0);
  expect(await health.isVisible()).toBe(true);
});
