/** The system's Chromium; installed with apt when it is missing and that is possible. */
import { existsSync } from "node:fs";
import { type Browser, chromium } from "playwright-core";
import { installPackages } from "./programs/apt-packages.ts";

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
  if (findChromium() === undefined && process.getuid?.() === 0)
    try {
      installPackages(["chromium"], console.log);
    } catch {
      // This is no Debian or Ubuntu. The sentence below says what to do.
    }
  const executablePath = findChromium();
  if (executablePath === undefined)
    throw new Error("No Chromium here. Install it (apt-get install chromium), or name one in CHROMIUM.");
  return await chromium.launch({ executablePath, args: flags, timeout: browserTimeoutMs });
}

function findChromium(): string | undefined {
  return chromiumPaths.find((path) => path !== undefined && existsSync(path));
}
