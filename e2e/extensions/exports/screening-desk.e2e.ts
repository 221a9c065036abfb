/** The screening guide on the devnet: the hook from a ValidatorSwarm, `swarm bank holds`, and the console in a browser. */
import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { AxeBuilder } from "@axe-core/playwright";
import { expect, test } from "vitest";
import { createHome } from "../../../cli/testing/run-cli-process.ts";
import { writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";
import { browserTimeoutMs, openBrowser } from "../../../testkit/browser.ts";
import { startDevnetProcess } from "../../../testkit/docs/devnet-process.ts";
import { useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { deriveManifest, frankfurt } from "../../../testkit/swarm/manifests.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import { startScreeningService } from "./screening-service.ts";

const root = join(import.meta.dirname, "../../..");
const directory = useLogDirectory("screening-desk-");
const defer = useCleanup();
const at = (name: string) => join(directory, name);

test("the console releases one held payment and rejects another", async () => {
  const { base } = await reservePorts();
  defer(await startScreeningService(directory, base));
  const institutions = [{ bic: frankfurt, screening: { url: `http://127.0.0.1:${base}/` } }];
  writeFileSync(at("swarm.yaml"), JSON.stringify(deriveManifest("quickstart", { gateway: { institutions } })));
  const devnet = await startDevnetProcess(at("swarm"), base + 1, root, ["--file", at("swarm.yaml")]);
  defer(devnet.stop);
  using home = createHome();
  const swarm = (...args: string[]) => home.run(args, { env: { SWARM_DIR: at("swarm") } });
  const payments = [0, 1].map(() => ({ uetr: randomUUID(), debtorName: "Zorvat Quilonek" }));
  writeFileSync(at("payments.xml"), writeFile({ payments }));
  const submitted = await swarm("submit", at("payments.xml"));
  expect(submitted.out).toContain("waits for review");
  expect(submitted.code).not.toBe(0);
  expect((await swarm("bank", "holds", "list")).err).toContain("Name the bank with --as BIC.");
  const holds = async (...args: string[]) => (await swarm("bank", "holds", ...args, "--as", frankfurt)).out;
  const listed = await holds("list");
  expect(listed).toMatch(/(hold +CASE-.*){2}all clear/s);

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

  const [, id = ""] = new RegExp(`^(\\w+) +${payments[0]!.uetr}`, "m").exec(listed) ?? [];
  for (const action of ["decision", "release"]) expect(await holds(action, id)).toMatch(/^Released by .* settled/);
});
