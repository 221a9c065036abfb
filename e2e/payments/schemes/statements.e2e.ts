/** A business day on real processes, closed by a governed calendar, and its statements as outside software reads them. */
import { randomUUID } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, test } from "vitest";
import { createHome } from "../../../cli/testing/run-cli-process.ts";
import type { Devnet } from "../../../devnet/devnet.ts";
import { type TestPayment, writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";
import { readSeed } from "../../../operator/apply/read-key-secrets.ts";
import { dateAt } from "../../../protocol/ledger/executed-keys/duplicate-window.ts";
import { useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { quickstart, startQuickstart, waitForStatus } from "../../faults/rollouts/harness.ts";
import { validateWithXmllint } from "../schemas/xmllint.ts";
import { statementReaders } from "./statement-readers.ts";

const [frankfurt, newYork, singapore, stockholm] = ["QSWADEFFXXX", "QSWBUS33XXX", "QSWCSGSGXXX", "QSWDSESSXXX"];
const accounts = [
  { institution: frankfurt, balance: "1000.00", debitCap: "1000000.00", iban: "DE02120300000000202051" },
  { institution: newYork, balance: "0.00", queue: true },
  { institution: singapore, balance: "7.00" },
  { institution: stockholm, balance: "50.01", confirmInstant: true },
].map((each) => ({ ...each, currency: "EUR" }));
const many = Array.from({ length: 1_200 }, (_, at) => 101 + at);
const entries = [[-1_234, -500, 500, ...many.map((cents) => -cents)], [3_000, -2_000], [], [1_234, ...many, 2_000]];

const directory = useLogDirectory("statements-");
const defer = useCleanup();
const home = createHome();
const files = accounts.map(({ institution }) => join(directory, `${institution}.xml`));
const patience = { timeout: 120_000, interval: 200 };
let devnet: Devnet;
/** The ledger's balances at the close, in cents. */
const closing: number[] = [];
const names = ["report.xml"];

const swarm = (args: string, input = "") =>
  home.run(args.split(" "), { input, cwd: directory, env: { SWARM_DIR: join(directory, "swarm") } });
const call = (bic: string, path: string, init: RequestInit = {}) =>
  fetch(devnet.view.endpoints.gateway + path, {
    ...init,
    headers: {
      "x-institution": bic,
      accept: "application/json",
      ...(init.body && { "content-type": "application/xml" }),
    },
  });
const accountOf = async (bic: string) => JSON.parse(await (await call(bic, "/accounts")).text()).accounts[0];
const centsOf = (amount: string) => Number(amount.replace(".", ""));

async function govern(change: object | string): Promise<void> {
  const input = typeof change === "string" ? change : JSON.stringify(change);
  const { out, err } = await swarm("propose quickstart --sign governor.hex -f -", input);
  expect(out, err).toContain("granted");
}

async function pay(from: string, given: readonly TestPayment[], edit = (xml: string) => xml): Promise<string> {
  const payments = given.map((each) => ({ uetr: randomUUID(), debtorAgent: from, ...each }));
  const group = { messageId: randomUUID().slice(4), creationTime: new Date().toISOString(), instructingAgent: from };
  const answer = await call(from, "/iso20022?wait=30", {
    method: "POST",
    body: edit(writeFile({ ...group, payments })),
  });
  expect(answer.status, await answer.text()).toBe(200);
  // A large file's response does not wait.
  const status = async () => (await call(from, `/messages/${group.messageId}`)).text();
  await expect.poll(status, patience).not.toMatch(/ACTC|ACSP/);
  return status();
}

beforeAll(async () => {
  defer(() => home[Symbol.dispose]());
  const seed = "09".repeat(32);
  writeFileSync(join(directory, "governor.hex"), seed);
  const { genesis, archive } = quickstart.spec;
  const institutions = genesis.institutions.with(0, { ...genesis.institutions[0], zone: "EU" });
  const governance = { threshold: 1, keys: [readSeed(seed)?.publicKey] };
  const spec = {
    genesis: { ...genesis, institutions, accounts, governance },
    archive: { ...archive, intervalSeconds: 2 },
  };
  devnet = await startQuickstart({ directory: join(directory, "swarm"), portBase: 21_400, direct: true }, spec);
  defer(devnet.close);
  await waitForStatus(devnet, "the governance set", (status) => Boolean(status.governance), 30_000);
});

test("a day has no statement until its calendar closes it, which also rejects what is still queued", async () => {
  const instant = (xml: string) =>
    xml.replace("</PmtId>", "$&<PmtTpInf><LclInstrm><Cd>INST</Cd></LclInstrm></PmtTpInf>");
  const unanswered = pay(singapore, [{ amount: "1.00" }], instant);
  expect(await pay(frankfurt, [{ amount: "12.34", debtorName: "Müller &amp; Söhne" }])).toContain("ACSC");
  expect(await pay(frankfurt, [{ amount: "5.00", creditorAgent: "KLNBDE33XXX" }])).toContain("ACSC");
  const file = [...many, 900_000_000].map((cents) => ({ amount: (cents / 100).toFixed(2) }));
  expect(await pay(frankfurt, file)).toContain("AM04");
  const uetr = randomUUID();
  expect(
    await pay(newYork, [
      { amount: "20.00", endToEndId: "QUEUED" },
      { amount: "99.00", uetr },
    ]),
  ).toContain("PDNG");
  await govern({ kind: "fund", institution: newYork, currency: "EUR", amount: "30.00" });
  expect(await unanswered).toContain("AB05");
  expect(await swarm(`statement EUR --as ${frankfurt}`)).toMatchObject({
    code: 3,
    err: expect.stringContaining("not closed"),
  });

  await govern({
    kind: "set-calendar",
    currency: "EUR",
    days: [{ date: dateAt(Date.now()), closesAt: Date.now() + 30_000 }],
  });
  await expect.poll(async () => (await call(newYork, `/payments/${uetr}`)).text(), patience).toContain("RJCT");
  await expect.poll(async () => (await call(singapore, "/accounts/EUR/statement")).status, patience).toBe(200);
  for (const { institution } of accounts)
    expect(await swarm(`statement EUR --as ${institution} -o ${institution}.xml`)).toMatchObject({ code: 0 });
  for (const { institution } of accounts) closing.push(centsOf((await accountOf(institution)).balance));
  const documents = files.map((name) => readFileSync(name, "utf8"));
  expect(validateWithXmllint("camt.053.001.08", documents).filter(Boolean)).toEqual([]);
  expect(documents[0]?.match(/<Ustrd>Invoice 7/g)).toHaveLength(entries[0]!.length);
  expect(documents[3]).toMatch(/Müller &amp; Söhne.*<EndToEndId>QUEUED/s);
});

test("the next day has a valid camt.052, and camt.054 pages through both days", async () => {
  expect(await pay(frankfurt, [{ amount: "0.07" }])).toContain("ACSC");
  await expect.poll(async () => (await call(stockholm, "/accounts/EUR/report")).text(), patience).toContain("<Ntry>");
  await swarm(`statement EUR --as ${stockholm} --intraday --no-details -o report.xml`);
  for (let cursor = "0"; ; ) {
    const next = JSON.parse(
      (await swarm(`statement EUR --as ${stockholm} --after ${cursor} -o ${cursor}.xml --json`)).out,
    );
    if (!next.file) break;
    names.push(next.file);
    ({ cursor } = next);
  }
  const [report = "", ...notifications] = names.map((name) => readFileSync(join(directory, name), "utf8"));
  expect(report).not.toContain("<Nm>");
  expect(validateWithXmllint("camt.052.001.08", [report])).toEqual([undefined]);
  expect(validateWithXmllint("camt.054.001.08", notifications)).toEqual([undefined, undefined]);
});

test("the longest calendar fits one proposal, and leaves the closed day's statement unchanged", async () => {
  await govern((await swarm("calendar EUR --days fednow")).out);
  expect((await swarm(`statement EUR --as ${stockholm}`)).out).toBe(readFileSync(files[3]!, "utf8"));
});

// The readers block this process, which hosts the cluster, so they come last.
test.each(Object.entries(statementReaders))("%s reads the ledger's balances and every entry", (_, read) => {
  expect(closing[0]).toBeLessThan(0);
  expect(read(files)).toEqual(
    accounts.map(({ balance }, at) => ({ balances: [centsOf(balance), closing[at]], entries: entries[at] })),
  );
});

test("the camt.052 opens with the closing balance, and the camt.054 have each booking once", () => {
  expect(statementReaders.camt053(names.map((name) => join(directory, name)))).toEqual([
    { balances: [closing[3], closing[3]! + 7], entries: [7] },
    { balances: [], entries: [1_234, ...many] },
    { balances: [], entries: [2_000, 7] },
  ]);
});
