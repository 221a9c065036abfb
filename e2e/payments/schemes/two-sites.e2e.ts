/** Held payments between banks that each run a site, with TLS between them. New York is outside Frankfurt's zone. */
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { beforeAll, expect, test, vi } from "vitest";
import { bundlePrograms } from "../../../devnet/devnet.ts";
import { foundChain, payInAllDirections } from "../../../devnet/sites/consortium.ts";
import { bankManifest, banks, termsFor } from "../../../devnet/sites/manifests.ts";
import { startSite } from "../../../devnet/sites/site.ts";
import { outcomesIn, writeDecision, writeInstant } from "../../../gateway/testing/instant-fixtures.ts";
import { useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { stopProcess } from "../../faults/attacks/mtls-swarm-fixture.ts";
import { type BankAtGateway, bankAtGateway } from "./bank-at-gateway.ts";

const [portBase, bankPort] = [14_200, 14_190];
vi.setConfig({ testTimeout: 120_000 });
const directory = useLogDirectory("two-sites-");
const defer = useCleanup();
const [inEurope, inAmerica] = [banks[0]!.bic, banks[2]!.bic];
let frankfurt: BankAtGateway;
let newYork: BankAtGateway;

beforeAll(async () => {
  const webhook = spawn(process.execPath, [join(import.meta.dirname, "deciding-bank.ts"), String(bankPort)]);
  defer(() => stopProcess(webhook));
  const programs = await bundlePrograms(join(directory, "programs"));
  const manifests = [0, 1, 2, 3].map(bankManifest);
  Object.assign(manifests[2]!.spec.gateway, {
    institutions: [{ bic: inAmerica, webhook: { requestsUrl: `http://127.0.0.1:${bankPort}/` } }],
  });
  const sites = [];
  // With four sites, each gateway needs another site's validator for every quorum.
  for (const [at, manifest] of manifests.entries()) {
    if (at % 2 === 1) manifest.spec.gateway.replicas = 0;
    const place = { directory: join(directory, manifest.metadata.name), portBase: portBase + 200 * at };
    const site = await startSite({ manifest, ...place, programs, onProblem: console.error });
    defer(site.close);
    sites.push(site);
  }
  const { accounts } = termsFor(banks.slice(0, 4).map(({ bic }) => bic));
  await foundChain(sites, { accounts: accounts.map((account) => ({ ...account, confirmInstant: true })) });
  const paying = [sites[0]!, sites[2]!];
  await Promise.all(paying.map((site) => site.ready()));
  await payInAllDirections(paying);
  [frankfurt, newYork] = paying.map((site) => {
    const { bic, url, tls } = site.gateway();
    const credentials = { ...tls, servername: "localhost" };
    const bank = bankAtGateway(bic, Number(new URL(url).port), tls.ca, credentials);
    defer(bank.close);
    return bank;
  }) as [BankAtGateway, BankAtGateway];
});

test.each([
  ["a", "ACSC"],
  ["1", "AC04"],
  ["0", "AB05"],
])("the webhook in another site's ValidatorSwarm decides a payment from the EU: %s, %s", async (digit, outcome) => {
  const uetr = digit + randomUUID().slice(1);
  const document = writeInstant({
    messageId: uetr.slice(4),
    payments: [{ uetr, creditorAgent: inAmerica, endToEndId: "E-7" }],
  });
  expect(outcomesIn((await frankfurt.post(document, "?wait=30")).body)).toBe(outcome);
  for (const bank of [frankfurt, newYork]) {
    const { xml } = await bank.entry("reports", uetr);
    expect([outcomesIn(xml), xml.includes(">E-7<")]).toEqual([outcome, true]);
  }
  if (outcome === "ACSC") expect((await newYork.entry("feed", uetr)).xml).toContain("Erika Mustermann");
});

test("a bank finds and decides a hold through other sites' validators", async () => {
  const uetr = randomUUID();
  await newYork.post(
    writeInstant({
      instructingAgent: inAmerica,
      payments: [{ uetr, debtorAgent: inAmerica, creditorAgent: inEurope }],
    }),
  );
  await expect.poll(() => newYork.get(`/payments/${uetr}`), { timeout: 7_000 }).toMatchObject({ status: "PDNG" });
  await expect.poll(() => frankfurt.get("/pending"), { timeout: 7_000 }).toMatchObject({ payments: [{ uetr }] });
  const { requestId } = (await frankfurt.get("/pending")).payments[0];
  expect(outcomesIn((await frankfurt.post(writeDecision({ messageId: requestId }))).body)).toBe("ACSC");
  expect(outcomesIn((await newYork.entry("reports", uetr)).xml)).toBe("ACSC");
});
