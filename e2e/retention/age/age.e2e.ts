/**
 * The production sample outlives its certificates, its seats and its gateways, and must still answer for its
 * first payment. Steps age the swarm; the checks after them are independent of each other.
 */
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { copyFileSync, globSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Code } from "@connectrpc/connect";
import { beforeAll, expect, onTestFinished } from "vitest";
import { createBlobReader } from "../../../archive/archiver/blobs.ts";
import { walkCatalog } from "../../../archive/archiver/catalog.ts";
import { loadHead } from "../../../archive/archiver/head.ts";
import { openDirectoryStore } from "../../../archive/stores/directory-store.ts";
import { fetchProof, fetchProofWithArchives } from "../../../cli/client/fetch-payment-proof.ts";
import { ALL_INSTITUTIONS } from "../../../client/block-follower.ts";
import { connectValidator } from "../../../client/connect.ts";
import { saveCredentials } from "../../../devnet/sites/site.ts";
import { deriveSalts } from "../../../gateway/chain/institution-keys.ts";
import { sleepScaled, startStopwatch } from "../../../lib/testing/cpu-speed-clock.ts";
import { utcDayOf } from "../../../lib/utc-day.ts";
import { configMaps, secrets } from "../../../operator/kube/kinds.ts";
import { replaceAnnotation } from "../../../operator/objects/names.ts";
import { decodeSignedDay } from "../../../protocol/audit/daily/signed-day.ts";
import { creditBundle } from "../../../protocol/codec/payment-message.ts";
import { unwrap } from "../../../protocol/codec/testing/unwrap.ts";
import { decodeProof } from "../../../protocol/ledger/proofs/settlement-proof.ts";
import { dayMs } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { eraBlocks } from "../../../protocol/ledger/trees/receipt-history-tree.ts";
import { paymentFile } from "../../../testkit/bank/payments.ts";
import { recordBound } from "../../../testkit/bounds.ts";
import { waitForBlocks } from "../../../testkit/faults/blocks.ts";
import { searchDisks } from "../../../testkit/faults/disk-search.ts";
import { readWrappingKeys } from "../../../testkit/faults/stolen-key.ts";
import { scenario, step, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { isLong, sized } from "../../../testkit/size.ts";
import { govern } from "../../../testkit/swarm/governance.ts";
import { frankfurt, newYork, singapore, stockholm } from "../../../testkit/swarm/manifests.ts";
import { isSteady } from "../../../testkit/swarm/status.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";
import { buildVerifier, runVerifier } from "../../../testkit/verifier/run.ts";
import { eventually } from "../../../testkit/wait.ts";
import { copyFiledTrails, hasWrapped } from "../trails.ts";
import { moveClocksTo, realNow } from "./clocks.ts";
import { startProduction } from "./production.ts";

/** The operator's certificates last 90 days. An era takes minutes, so only `--long` closes one. */
const { blocks, replacementDay, lastDay } = sized({
  usual: { blocks: 150, replacementDay: 52, lastDay: 100 },
  long: { blocks: eraBlocks + 100, replacementDay: 200, lastDay: 400 },
});
/** Less than an anchor's 14 days, and not whole, so that payments are made at all times of day. */
const stepDays = 12.9;
/** Tomorrow at 19:00 UTC: after the day's last checkpoint, and far from midnight. */
const start = new Date().setUTCHours(43, 0, 0, 0);
const gateways = [0, 1, 2];
const checkpoints = "store/objects/bank-settlement-checkpoints/production";
const trust = "--genesis genesis.json --anchor anchor.json";

const directory = useLogDirectory("age-");
const defer = useCleanup();
const pathTo = (...parts: string[]) => join(directory, ...parts);
let swarm: Swarm;
let run: (line: string) => Promise<string>;
let today = 0;
/** Every payment is of 1.00. */
const paid: { readonly from: string; readonly day: string }[] = [];

type Payment = ReturnType<typeof newPayment>;
let first: Payment;
let erased: readonly Payment[];
/** What a gateway said about the first payment on its day. */
const answers: Record<string, unknown> = {};

beforeAll(async () => {
  ({ swarm, run } = await startProduction(directory, start, defer));
  copyFileSync(swarm.view.layout.genesis, pathTo("genesis.json"));
});

function newPayment(from: string, to: string, currency: string, iban: string) {
  const { messageId, uetrs, xml } = paymentFile(from, to, { currency });
  return { from, to, iban, messageId, uetr: uetrs[0]!, xml: xml.replace(/(?<=<IBAN>)\w+/, iban) };
}

const ask = (bic: string, gateway: number, path: string) => swarm.bank(bic).at(gateway).get(path);
const statusOf = ({ from, uetr }: Payment, gateway: number) => ask(from, gateway, `/payments/${uetr}`);
const firstDelivery = ({ to }: Payment, gateway: number) =>
  ask(to, gateway, `/institutions/${to}/feed?from=0&wait=30&limit=1`).then(({ entries }) => entries[0]);

async function submit({ from, xml }: Payment, gateway: number): Promise<void> {
  expect(await swarm.bank(from).at(gateway).post(xml)).toMatchObject({ status: 200 });
}

async function settle(payment: Payment, gateway: number): Promise<void> {
  await submit(payment, gateway);
  await eventually(async () => expect(await statusOf(payment, gateway)).toMatchObject({ status: "ACSC" }));
  paid.push({ from: payment.from, day: utcDayOf(Date.now()) });
}

/** Returns a new certificate for the bank's own calls to validators and the archiver. */
function certificateOf(bic: string) {
  return swarm.issue(`CN=${bic}`);
}
const validatorUrls = () => swarm.validators().map(({ url }) => url);
const archiveUrl = () => `https://localhost:${swarm.pod("production-archive-main-0").port("rpc")}`;

async function runAs(bic: string, line: string): Promise<string> {
  const { cert, key, ca } = saveCredentials(pathTo("tls", bic), await certificateOf(bic));
  return run(`${line} --cert ${cert} --key ${key} --ca ${ca} --validator ${validatorUrls().join(" ")}`);
}

async function connectAs(bic: string, urls: readonly string[]) {
  const tls = await certificateOf(bic);
  const connections = urls.map((url) => connectValidator(url, { tls: () => tls }));
  for (const connection of connections) onTestFinished(() => connection[Symbol.dispose]());
  return connections.map(({ settlement }) => settlement);
}

/** Does what `swarm proof fetch` does, without starting a process. */
async function proofOf({ from, uetr }: Payment) {
  const validators = await connectAs(from, validatorUrls());
  const proof = await fetchProofWithArchives(validators, uetr, { from }, await connectAs(from, [archiveUrl()]));
  assert(proof.kind === "proof", JSON.stringify(proof));
  return unwrap(decodeProof(proof.bytes));
}

/** Waits until the chain, the gateways, and the anchors of the operator and of a bank have reached the day. */
async function moveToDay(day: number): Promise<void> {
  today = day;
  const time = start + Math.round(day * dayMs);
  await moveClocksTo(time);
  for (const gateway of gateways)
    await eventually(async () =>
      expect(Date.parse((await ask(newYork, gateway, "/accounts")).time)).toBeGreaterThan(time),
    );
  const operatorFollows = eventually(async () => {
    // Stands in for the periodic reconciles of the skipped days.
    await swarm.patch({ metadata: { annotations: { "bank.example/date": new Date().toISOString() } } });
    await sleepScaled(250);
    const anchor = JSON.parse(await swarm.objects.read(configMaps, "production-anchor", "anchor.json"));
    expect(Date.parse(anchor.time)).toBeGreaterThan(time - 60_000);
    assert(isSteady(swarm.status()!), JSON.stringify(swarm.status()?.conditions));
  });
  await Promise.all([operatorFollows, runAs(frankfurt, "swarm proof anchor update anchor.json")]);
}

async function liveUntil(day: number): Promise<void> {
  for (let jumps = 0; today < day; jumps++) {
    await settle(newPayment(frankfurt, stockholm, "EUR", first.iban), jumps % gateways.length);
    await moveToDay(Math.min(day, today + stepDays));
  }
}

const questions = {
  status: async (gateway: number) => ({ ...(await statusOf(first, gateway)), time: 0, timeline: [] }),
  "file's status": async (gateway: number) => ({
    ...(await ask(frankfurt, gateway, `/messages/${first.messageId}`)),
    time: 0,
  }),
  async "pacs.008"(gateway: number) {
    const entry = await firstDelivery(first, gateway);
    expect(entry.xml).toContain(first.iban);
    return entry;
  },
};

/** Returns, for each payment, the files from which its debtor's IBAN can be read. */
async function findIbans(payments: readonly Payment[]): Promise<string[][]> {
  const seeds = await swarm.seeds();
  const keys = payments.map(async (payment) => {
    const { messageHash } = await proofOf(payment);
    return deriveSalts(Buffer.from(seeds.get(payment.from)!, "hex")).for(ALL_INSTITUTIONS, messageHash, 2);
  });
  const ibans = payments.map(({ iban }) => iban);
  return searchDisks(directory, ibans, { gateway: await Promise.all(keys), wrapping: await readWrappingKeys(swarm) });
}

async function expectErased(): Promise<void> {
  const [kept, ...gone] = await findIbans([first, ...erased]);
  expect(gone).toEqual([[], []]);
  expect(kept?.join()).toContain("bank-settlement-archive-eu/");
}

async function expectValidProof({ from, uetr }: Payment): Promise<void> {
  await runAs(from, `swarm proof fetch ${uetr} --archive ${archiveUrl()}`);
  const verdict = JSON.parse(await run(`swarm proof verify ${uetr}.proof --anchor anchor.json --json`));
  expect(verdict).toMatchObject({ valid: true, uetr, from, amount: "1.00" });
}

const firstDay = step("day 0: three payments, whose IBANs the search finds only where they belong", async () => {
  await runAs(frankfurt, "swarm proof anchor create anchor.json --genesis genesis.json");
  first = newPayment(frankfurt, stockholm, "EUR", "DE02120300000000202051");
  erased = [
    newPayment(stockholm, frankfurt, "EUR", "SE3550000000054910000003"),
    newPayment(singapore, newYork, "USD", "NL02ABNA0123456789"),
  ];
  for (const [gateway, payment] of [first, ...erased].entries()) await settle(payment, gateway);
  for (const [name, question] of Object.entries(questions)) answers[name] = await question(0);
  const holderOf = (path: string) => /(?:eu|us|ap)-[a-z]+|archive(?:-eu)?/.exec(path)?.[0] ?? path;
  const holders = (paths: string[]) => new Set(paths.map(holderOf));
  await eventually(async () =>
    expect((await findIbans(erased)).map(holders)).toEqual([
      new Set(["archive-eu", "eu-north", "eu-west"]),
      new Set(["ap-south", "archive", "eu-north", "eu-west", "us-east"]),
    ]),
  );
});

const busyDay = step(`day 1: an erasure, then ${blocks} fast blocks`, async () => {
  await firstDay();
  await moveToDay(1);
  for (const { from } of erased)
    await govern(swarm, { kind: "set-controls", bic: from, controls: { erasures: [utcDayOf(start)] } });
  const options = { count: Number.POSITIVE_INFINITY, intervalMs: 40, currency: "USD" };
  const payments = swarm.bank(newYork).pay(swarm.bank(singapore), options);
  await waitForBlocks(swarm, blocks, 600_000);
  if (isLong) await eventually(() => assert(swarm.validators().every(hasWrapped), "a trail has not wrapped"), 150_000);
  await payments.expectSettledOnce();
  paid.push(...payments.uetrs.map(() => ({ from: newYork, day: utcDayOf(Date.now()) })));
  return `${payments.uetrs.length} payments`;
});

const erasure = step("the erased IBANs have left the volumes that had them", async () => {
  await busyDay();
  await eventually(expectErased);
});

const newSeats = step(`day ${replacementDay}: every seat gets new keys and a new volume`, async () => {
  await erasure();
  await liveUntil(replacementDay);
  const founders = swarm.validators().map(({ name }) => name);
  await swarm.patch({ metadata: { annotations: { [replaceAnnotation]: founders.join(",") } } });
  await eventually(() => {
    const names = [...swarm.validators().map(({ name }) => name), ...readdirSync(swarm.view.layout.volumes)];
    expect(names.filter((name) => founders.includes(name))).toEqual([]);
  }, 240_000);
  await swarm.waitForStatus("the new seats are steady", isSteady);
});

const oldAge = step(`to day ${lastDay}, on certificates that the operator has renewed`, async () => {
  await newSeats();
  await liveUntil(lastDay);
  for (const secret of ["production-validator-tls", "production-gateway-tls", "production-archive-tls"]) {
    const { validFromDate } = new X509Certificate(await swarm.objects.read(secrets, secret, "tls.crt"));
    expect(validFromDate.getTime()).toBeGreaterThan(Date.now() - 90 * dayMs);
  }
});

const aged = step("every gateway is restarted", async () => {
  await oldAge();
  for (const gateway of gateways) await swarm.gateway(gateway).restart();
  await swarm.waitForStatus("the new gateways are steady", isSteady);
});

/** Defines a scenario on the aged swarm. */
const check = (name: string, test: () => Promise<unknown>) => scenario(name, () => aged().then(test));

check("status, proof and pacs.008 of the first payment are served", async () => {
  const times: { name: string; ms: number; scaledMs: number }[] = [];
  async function timed(name: string, question: () => Promise<unknown>): Promise<unknown> {
    const watch = startStopwatch();
    return question().finally(() => times.push({ name, ...watch() }));
  }
  for (const [name, question] of Object.entries(questions))
    for (const gateway of gateways)
      expect.soft(await timed(name, () => question(gateway)), name).toEqual(answers[name]);
  await timed("proof", () => proofOf(first));
  for (const { scaledMs } of times) recordBound("retention/old-payment", scaledMs);
  return [...Map.groupBy(times, ({ name }) => name)]
    .map(([name, all]) => `${name} ${all.map(({ ms }) => Math.round(ms)).join("/")} ms`)
    .join(", ");
});

check("no validator has the first payment any more", async () => {
  const { height, kind } = await proofOf(first);
  expect(kind, "the sample bundles single payments").toBe(creditBundle);
  const validators = await connectAs(frankfurt, validatorUrls());
  expect(validators).toHaveLength(4);
  for (const validator of validators) {
    // Ids are forgotten by eras.
    if (isLong)
      expect(await fetchProof([validator], first.uetr, { from: frankfurt })).toMatchObject({
        kind: "none",
        mayBeElsewhere: true,
      });
    const stream = validator.watchSettlements({ fromHeight: BigInt(height), institution: 0 });
    await expect(stream[Symbol.asyncIterator]().next()).rejects.toMatchObject({ code: Code.OutOfRange });
  }
});

check("its proof verifies under the bank's anchor, in Go too, and no longer under genesis", async () => {
  await expectValidProof(first);
  const file = pathTo(`${first.uetr}.proof`);
  expect(await swarm.cli("proof", "verify", file, "--genesis", "genesis.json")).toMatchObject({ code: 4 });
  const verifier = await buildVerifier(directory);
  const verdicts = runVerifier(verifier, ["-anchor", pathTo("anchor.json"), "-now", String(Date.now()), file]);
  expect(verdicts).toMatchObject([{ payment: { debtor: frankfurt, creditor: stockholm, amount: "100" } }]);
});

check("resending it gives its first outcome, and pays nothing", async () => {
  for (const gateway of gateways) {
    await submit(first, gateway);
    for (const [name, question] of Object.entries(questions)) expect(await question(gateway)).toEqual(answers[name]);
  }
  const sent = paid.filter(({ from }) => from === frankfurt).length;
  expect(await swarm.bank(frankfurt).balance()).toBe(100 * (500_000_000 - sent + 1));
});

check("erased IBANs are on no disk, while their payments stay settled and provable", async () => {
  for (const payment of erased) {
    await expectValidProof(payment);
    for (const gateway of gateways) {
      expect(await statusOf(payment, gateway)).toMatchObject({ status: "ACSC" });
      expect(await firstDelivery(payment, gateway)).toMatchObject({ kind: "erased", xml: "" });
    }
  }
  await expectErased();
});

check(`${lastDay} signed days add up to all that settled`, async () => {
  const stores = "bank-settlement-archive.json --checkpoints bank-settlement-checkpoints.json";
  await run(`swarm audit sign ${stores} --keys auditor ${trust} -o day.json`);
  await run("swarm audit verify-day day.json --auditor auditor/auditor.pub --genesis genesis.json");
  const files = globSync(pathTo(checkpoints, "days/*/*.json")).sort();
  const signed = files.map((file) => {
    const { day, totals } = decodeSignedDay(readFileSync(file))!.report;
    return [day, totals.reduce((sum, each) => sum + Number(each.paid), 0)];
  });
  const sent = Map.groupBy(paid, ({ day }) => day);
  const days = Array.from({ length: lastDay }, (_, day) => utcDayOf(start + day * dayMs));
  expect(days).toEqual(expect.arrayContaining([...sent.keys()]));
  expect(signed).toEqual(days.map((day) => [day, 100 * (sent.get(day)?.length ?? 0)]));
  return `${paid.length} payments on ${sent.size} days`;
});

check("the archived trails of former and present validators have no gap", async () => {
  await copyFiledTrails(swarm, pathTo(checkpoints, "audit"), pathTo("trails"), realNow() - 20_000);
  const report = JSON.parse(await run(`swarm audit verify trails --key auditor/trail.key ${trust} --json`));
  expect(report.trails).toMatchObject(Array(8).fill({ verdict: "intact", from: 0, gaps: [] }));
});

check("the residency report names the zone's validators, the gateways and the archiver", async () => {
  // The gateways have read only from the zone's archive, which reaches the filed trails with their next pass.
  await eventually(async () => {
    const lines = await run(`swarm audit residency ${checkpoints}/audit --zone EU ${trust} --json`);
    const { holders, gaps } = JSON.parse(lines.trim().split("\n").at(-1)!);
    expect(gaps).toEqual([]);
    expect([...new Set(holders.map(({ role, name }: Record<string, string>) => `${role} ${name}`))].sort()).toEqual([
      "reader CN=production-archive,OU=zone-EU,O=default",
      "reader CN=production-gateway,O=default",
      "sender CN=production-gateway,O=default",
      "validator production-eu-north-0",
      "validator production-eu-west-0",
    ]);
  }, 180_000);
});

check("both archives verify, and a changed, a missing and a truncated object are named", async () => {
  async function verify(bucket: string) {
    const { code, stdout } = await swarm.cli(
      "audit",
      "verify-archive",
      `${bucket}.json`,
      "--anchor",
      "anchor.json",
      "--json",
    );
    return { code, ...JSON.parse(stdout) };
  }
  for (const bucket of ["bank-settlement-archive", "bank-settlement-archive-eu"])
    expect(await verify(bucket)).toMatchObject({ code: 0, from: 1, payments: paid.length, faults: [] });
  const cwd = pathTo("store/objects/bank-settlement-archive");
  // An interrupted commit leaves an object that no catalog names, and whose loss is no damage.
  const blobs = createBlobReader(openDirectoryStore(cwd));
  const head = await loadHead(blobs.store, readdirSync(join(cwd, "archive/v1"))[0]!);
  const segments = await Array.fromAsync(walkCatalog(blobs, head!.catalog, () => true));
  const keys = segments.flatMap(({ ranges }) => ranges[0]?.ref.key ?? []).slice(0, 3);
  const objects = keys.map((key) => ({ file: join(cwd, key), bytes: readFileSync(join(cwd, key)) }));
  for (const { file, bytes } of objects) onTestFinished(() => writeFileSync(file, bytes));
  const [changed, missing, truncated] = objects;
  assert(changed && missing && truncated);
  writeFileSync(changed.file, changed.bytes.with(20, changed.bytes[20]! ^ 1));
  rmSync(missing.file);
  writeFileSync(truncated.file, truncated.bytes.subarray(0, -1));
  const faults = ["was changed", "is missing", "is truncated"].map((what, at) => `archive object ${keys[at]} ${what}`);
  expect(await verify("bank-settlement-archive")).toMatchObject({ code: 1, faults });
});
