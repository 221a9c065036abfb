/** The Chromium that CHROMIUM names, or the system's. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { AxeBuilder } from "@axe-core/playwright";
import { type Browser, chromium, type Page } from "playwright-core";
import { install } from "./programs/programs.ts";

const chromiumPaths = [
  process.env["CHROMIUM"],
  "/usr/bin/chromium",
  "/usr/bin/chromium-browser",
  "/usr/bin/google-chrome",
];
const flags = [
  "--headless",
  "--no-sandbox",
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
];

/** Time after which a missing element counts as an error on any machine, ms. */
export const browserTimeoutMs = 240_000;

/** Rejects when there is no browser and none can be installed. */
export async function openBrowser(): Promise<Browser> {
  const executablePath = findChromium() ?? install("chromium");
  return await chromium.launch({ executablePath, args: flags, timeout: browserTimeoutMs });
}

export interface OpenPage {
  readonly page: Page;
  /** Messages of the browser's console, and requests to other hosts. */
  readonly errors: readonly string[];
}

/** Opens an address in a window of its own. */
export async function openPage(browser: Browser, url: string, height = 1000): Promise<OpenPage> {
  const context = await browser.newContext({ viewport: { width: 1440, height }, colorScheme: "light" });
  context.setDefaultTimeout(browserTimeoutMs);
  const page = await context.newPage();
  const errors: string[] = [];
  page.on("console", (message) => {
    if (message.type() === "error" || message.type() === "warning") errors.push(message.text());
  });
  page.on("pageerror", (error) => errors.push(error.message));
  page.on("request", (request) => {
    if (!request.url().startsWith(new URL(url).origin)) errors.push(`external request: ${request.url()}`);
  });
  await page.goto(url);
  return { page, errors };
}

/** Throws with each rule of axe that the page breaks, and where. */
export async function assertAccessible(page: Page): Promise<void> {
  const { violations } = await new AxeBuilder({ page })
    .withTags(["wcag2a", "wcag2aa", "wcag21aa", "best-practice"])
    .analyze();
  const found = violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ target }) => target.join(" ")).join(", ")}`);
  assert.deepEqual(found, []);
}

function findChromium(): string | undefined {
  return chromiumPaths.find((path) => path !== undefined && existsSync(path));
}
