/** The screening guide on the devnet: the hook from a ValidatorSwarm, `swarm holds`, and the console in a browser. */
import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { AxeBuilder } from "@axe-core/playwright";
import { expect, test } from "vitest";
import { parse, stringify } from "yaml";
import { writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";
import { browserTimeoutMs, openBrowser } from "../../../testkit/browser.ts";
import { startDevnetProcess } from "../../../testkit/docs/devnet-process.ts";
import { useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { startScreeningService } from "./screening-service.ts";

const [portBase, servicePort] = [16_200, 16_031];
const root = join(import.meta.dirname, "../../..");
const directory = useLogDirectory("screening-desk-");
const defer = useCleanup();
const [state, manifestFile, paymentFile] = [
  join(directory, "swarm"),
  join(directory, "swarm.yaml"),
  join(directory, "payments.xml"),
];
const swarm = (...args: string[]) =>
  promisify(execFile)(process.execPath, [join(root, "cli/main.ts"), ...args], {
    env: { ...process.env, SWARM_DIR: state },
  });

test("the console releases one held payment and rejects another", async () => {
  defer(await startScreeningService(servicePort));
  const manifest = parse(readFileSync(join(root, "manifests/quickstart.yaml"), "utf8"));
  manifest.spec.gateway.institutions = [{ bic: "QSWADEFFXXX", screening: { url: `http://127.0.0.1:${servicePort}/` } }];
  writeFileSync(manifestFile, stringify(manifest));
  const devnet = await startDevnetProcess(state, portBase, root, ["--file", manifestFile]);
  defer(devnet.stop);
  const payments = [0, 1].map(() => ({ uetr: randomUUID(), debtorName: "Zorvat Quilonek" }));
  writeFileSync(paymentFile, writeFile({ payments }));
  await expect(swarm("submit", paymentFile)).rejects.toMatchObject({
    stdout: expect.stringContaining("waits for review"),
  });
  expect((await swarm("holds", "list")).stdout).toMatch(/(hold +CASE-.*){2}all clear/s);

  const browser = await openBrowser();
  defer(() => browser.close());
  const page = await (await browser.newContext()).newPage();
  page.setDefaultTimeout(browserTimeoutMs);
  page.on("dialog", (dialog) => dialog.accept());
  await page.goto(devnet.url);
  await page.locator("#holds tr").nth(1).waitFor();
  await page.locator("#desks").screenshot({ path: join(root, "e2e/output/screening.png") });
  expect((await new AxeBuilder({ page }).include("#desks").analyze()).violations).toEqual([]);
  await page.getByLabel(`Release ${payments[0]!.uetr}`).click();
  await page.locator("#desk-result").getByText("settled").waitFor();
  await page.getByLabel(`Reject ${payments[1]!.uetr}`).click();
  await page.locator("#desk-result").getByText("review-rejected").waitFor();
  await page.locator("#holds tr").first().waitFor({ state: "detached" });
});
