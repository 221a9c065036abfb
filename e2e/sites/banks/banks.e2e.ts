/** `npm start -- --banks 4`, as a new user runs it. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { AxeBuilder } from "@axe-core/playwright";
import { expect, onTestFinished } from "vitest";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { openBrowser } from "../../../testkit/browser.ts";
import { lazy, scenario, useLogDirectory } from "../../../testkit/scenario.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import { eventually } from "../../../testkit/wait.ts";
import { root } from "../../../tools/image/bundle.ts";

const directory = useLogDirectory("swarm-banks-");
const within = (folder: string) => ({ cwd: root, env: { ...process.env, SWARM_DIR: folder, NO_COLOR: "1" } });
const folderOf = (site: string) => join(directory, "banks", site);
const swarm = (site: string, ...args: string[]) =>
  runProcess(process.execPath, ["cli/main.ts", ...args], within(folderOf(site)));

const found = lazy(async () => {
  const { base } = await reservePorts();
  const args = ["--banks", "4", "--port-base", String(base)];
  const founded = /4 signed cards founded.*frankfurt → newyork .*in all 12 directions/s;
  const { code, stdout, stderr } = await runProcess("npm", ["start", "--", ...args, "--once"], within(directory));
  expect(code, stderr).toBe(0);
  expect(stdout).toMatch(founded);
  return args;
});
scenario("four banks found a chain, and their own gateways settle and deliver in all 12 directions", found);

scenario("a second start continues the chain, and the console shows sites, the turn and a proposal", async () => {
  const args = await found();
  const child = spawn(process.execPath, ["devnet/start.ts", ...args], {
    ...within(directory),
    stdio: ["ignore", "pipe", "inherit"],
  });
  const ended = once(child, "exit");
  onTestFinished(async () => {
    child.kill("SIGINT");
    expect(await ended).toEqual([0, null]);
  });
  let output = "";
  for await (const line of createInterface(child.stdout)) {
    output += `${line}\n`;
    if (line.includes("the console is at")) break;
  }
  expect(output).toMatch(/goes on.*in all 12 directions/s);
  expect(await swarm("frankfurt", "submit", "--today", "manifests/samples/first-payment.xml")).toMatchObject({
    code: 0,
  });
  await using browser = await openBrowser();
  const page = await (await browser.newContext()).newPage();
  await page.goto(/the console is at (http:\S+)/.exec(output)![1]!);
  const key = join(folderOf("stockholm"), "owner.hex");
  expect(
    await swarm("stockholm", "governance", "propose", "stockholm", "expel", "singapore", "--sign", key),
  ).toMatchObject({
    code: 0,
  });
  await eventually(async () => {
    expect(await page.locator("#proposal-rows").textContent()).toMatch(/singapore.*1 of 3/s);
    expect(await page.locator("#site-rows").textContent()).toContain("its turn");
    expect(await page.locator("#health").textContent()).toBe("Settling, every seat votes");
  });
  const sites = await page.locator("#site-rows th").allTextContents();
  expect(sites).toEqual(["frankfurt", "newyork", "singapore", "stockholm"]);
  await page.screenshot({ path: join(root, "e2e/output/banks.png"), fullPage: true });
  expect((await new AxeBuilder({ page }).analyze()).violations.map(({ id }) => id)).toEqual([]);
});
