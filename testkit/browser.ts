/** The Chromium that CHROMIUM names, or the system's. */
import { existsSync } from "node:fs";
import { type Browser, chromium } from "playwright-core";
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

function findChromium(): string | undefined {
  return chromiumPaths.find((path) => path !== undefined && existsSync(path));
}
