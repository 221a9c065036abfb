/**
 * `npm run e2e:age`: the production sample lives through 400 days, with all seats and gateway volumes replaced, and
 * must still answer for its first payment. Stages age the swarm; the checks after them are independent of each other.
 */
import { execFile } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { existsSync, globSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { Code } from "@connectrpc/connect";
import { beforeAll, beforeEach, expect } from "vitest";
import { fetchProof } from "../../../cli/client/fetch-payment-proof.ts";
import { ALL_INSTITUTIONS } from "../../../client/block-follower.ts";
import { deriveSalts } from "../../../gateway/chain/institution-keys.ts";
import { startStopwatch } from "../../../lib/testing/cpu-speed-clock.ts";
import { utcDayOf } from "../../../lib/utc-day.ts";
import { configMaps, persistentVolumeClaims, secrets } from "../../../operator/kube/kinds.ts";
import { replaceAnnotation } from "../../../operator/objects/names.ts";
import { decodeSignedDay } from "../../../protocol/audit/daily/signed-day.ts";
import { creditBundle } from "../../../protocol/codec/payment-message.ts";
import { unwrap } from "../../../protocol/codec/testing/unwrap.ts";
import { dayMs } from "../../../protocol/ledger/executed-keys/duplicate-window.ts";
import { eraBlocks } from "../../../protocol/ledger/proofs/receipt-history-tree.ts";
import { decodeProof } from "../../../protocol/ledger/proofs/settlement-proof.ts";
import { scenario, useCleanup } from "../../../testkit/scenario.ts";
import { buildVerifier, runVerifier } from "../../../testkit/verifier/run.ts";
import {
  frankfurt,
  ibanOf,
  messageIdOf,
  moveAnchor,
  newPayment,
  newYork,
  openBanks,
  type Payment,
  singapore,
  stockholm,
} from "./banks.ts";
import { searchDisks } from "./disk-search.ts";
import { eventually, moveClocksTo, pathTo, realNow } from "./environment.ts";
import { type ProductionSwarm, startProductionSwarm, swarmCommand } from "./production-swarm.ts";

const gateways = [0, 1, 2];
/** Less than an anchor's 14 days, and not whole, so that payments are made at all times of day. */
const stepDays = 12.9;
const trails = "store/objects/bank-settlement-checkpoints/production/audit";
const trust = "--genesis genesis.json --anchor anchor.json";
const volumes = pathTo("cluster/production/volumes");

const initial = {
  passed: [] as string[],
  payments: [newPayment(frankfurt), newPayment(stockholm), newPayment(singapore)],
  founders: [] as string[],
  /** What a gateway said about the first payment on its day. */
  answers: {} as Record<string, unknown>,
};
const progressFile = pathTo("progress.json");
const progress: typeof initial = existsSync(progressFile) ? JSON.parse(readFileSync(progressFile, "utf8")) : initial;
const saveProgress = () => writeFileSync(progressFile, JSON.stringify(progress));
const [first, ...erased] = progress.payments.slice(0, 3) as [Payment, Payment, Payment];

const defer = useCleanup();
let swarm: ProductionSwarm;
let banks: ReturnType<typeof openBanks>;
beforeAll(async () => {
  swarm = await startProductionSwarm(defer);
  banks = openBanks(swarm, defer);
  await moveToDay(0);
  // After a restart, archivers answer later than gateways.
  if (progress.passed.length > 0) for (const gateway of gateways) await eventually(() => questions.status(gateway));
  // A resumed run may have been interrupted during a payment.
  if (progress.passed.length > 0 && Date.now() < progress.payments.at(-1)!.time + 3_600_000)
    await banks.settle(progress.payments.at(-1)!, 0);
});

let hasFailedStage = false;
beforeEach(({ skip }) => skip(hasFailedStage));

function stage(name: string, run: () => Promise<unknown>): void {
  scenario(name, async () => {
    if (progress.passed.includes(name)) return "passed before";
    hasFailedStage = true;
    try {
      const figures = await run();
      progress.passed.push(name);
      hasFailedStage = false;
      return figures;
    } finally {
      saveProgress();
    }
  });
}

/** Waits until the chain, the gateways and the operator's anchor have reached the day. */
async function moveToDay(day: number): Promise<void> {
  const time = first.time + Math.round(day * dayMs);
  await moveClocksTo(time);
  for (const gateway of gateways)
    await eventually(async () =>
      expect(Date.parse((await banks.get(newYork, gateway, "/accounts")).time)).toBeGreaterThan(time),
    );
  await eventually(async () => {
    // Stands in for the periodic reconciles of the skipped days.
    swarm.skipMinute();
    await swarm.patch({ metadata: { annotations: { "bank.example/date": new Date().toUTCString() } } });
    const anchor = JSON.parse(await swarm.read(configMaps, "production-anchor", "anchor.json"));
    expect(Date.parse(anchor.time)).toBeGreaterThan(time - 60_000);
    await swarm.expectReady();
  });
}

function record(payment: Payment): Payment {
  progress.payments.push(payment);
  return payment;
}

async function liveUntil(lastDay: number): Promise<void> {
  const today = () => (Date.now() - first.time) / dayMs;
  for (let gateway = 0; today() < lastDay; gateway++) {
    const payment = record(newPayment(frankfurt));
    saveProgress();
    await Promise.all([banks.settle(payment, gateway), moveAnchor(swarm)]);
    await moveToDay(Math.min(lastDay, today() + stepDays));
  }
  await moveAnchor(swarm);
}

const questions = {
  status: async (gateway: number) => ({ ...(await banks.statusOf(first, gateway)), time: 0, timeline: [] }),
  "file's status": async (gateway: number) => ({
    ...(await banks.get(frankfurt, gateway, `/messages/${messageIdOf(first)}`)),
    time: 0,
  }),
  async "pacs.008"(gateway: number) {
    const entry = await banks.firstDelivery(first, gateway);
    expect(entry.xml).toContain(ibanOf(first));
    return { ...entry, xml: entry.xml.replace(ibanOf(first), "") };
  },
};

/** Returns, for each payment, the files from which its debtor's IBAN can be read. */
async function findIbans(payments: readonly Payment[]): Promise<string[][]> {
  const keys = payments.map(async (payment) => {
    const seed = await swarm.read(secrets, "production-institutions", `${payment.from}.hex`);
    const { messageHash } = unwrap(decodeProof(await banks.proofOf(payment)));
    return deriveSalts(Buffer.from(seed.trim(), "hex")).for(ALL_INSTITUTIONS, messageHash, 2);
  });
  return searchDisks(pathTo(), payments.map(ibanOf), await Promise.all(keys));
}

async function expectErased(): Promise<void> {
  const [kept, ...gone] = await findIbans([first, ...erased]);
  expect(gone).toEqual([[], []]);
  expect(kept?.join()).toContain("bank-settlement-archive-eu/");
}

async function expectValidProof({ from, uetr }: Payment): Promise<void> {
  await swarmCommand(`proof ${uetr} --archive ${swarm.archiveUrl} ${await banks.rpcOptions(from)}`);
  const verdict = JSON.parse(await swarmCommand(`verify-proof ${uetr}.proof --anchor anchor.json --json`));
  expect(verdict).toMatchObject({ valid: true, uetr, from, amount: "1.00" });
}

stage("day 0: three payments, whose IBANs the search finds only where they belong", async () => {
  progress.founders = await swarm.identities();
  await swarmCommand(`anchor create anchor.json --genesis genesis.json ${await banks.rpcOptions(frankfurt)}`);
  for (const [gateway, payment] of [first, ...erased].entries()) await banks.settle(payment, gateway);
  for (const [name, ask] of Object.entries(questions)) progress.answers[name] = await ask(0);
  const holders = (paths: string[]) =>
    [
      ...new Set(
        paths.flatMap((path) =>
          path.includes("-gateway-") ? [] : (/(?:eu|us|ap)-[a-z]+|archive(?:-eu)?/.exec(path)?.[0] ?? path),
        ),
      ),
    ].sort();
  const seen = new Set<string>();
  await eventually(async () => {
    const found = await findIbans(erased);
    for (const path of found.flat()) seen.add(path);
    expect(found.map(holders)).toEqual([
      ["archive-eu", "eu-north", "eu-west"],
      ["ap-south", "archive", "eu-north", "eu-west", "us-east"],
    ]);
  });
  // Not asserted: a gateway may have overwritten its copy already.
  return `also in ${[...seen].filter((path) => path.includes("-gateway-")).length} files of gateways`;
});

stage("day 1: an erasure, then fast blocks until an era has closed and every trail has wrapped", async () => {
  await moveToDay(1);
  const erasures = erased.map(({ from, time }) => ({ bic: from, day: utcDayOf(time) }));
  await swarm.patch({ spec: { archive: { personalData: { erasures } } } });
  const height = async (): Promise<number> => (await banks.get(newYork, 0, "/accounts")).height;
  const hasWrapped = (identity: string) => globSync(`${volumes}/${identity}/audit/*/tile/entries/000`).length === 0;
  const [start, watch] = [await height(), startStopwatch()];
  let reached = start;
  for (let count = 1; reached < eraBlocks + 100; count++) {
    const payment = record(newPayment(newYork));
    await Promise.all([eventually(() => banks.submit(payment, 0)), delay(40)]);
    if (count % 20 === 0) reached = await eventually(height);
    expect(watch().scaledMs, `only ${reached} blocks`).toBeLessThan(600_000);
  }
  const { ms } = watch();
  await banks.settle(progress.payments.at(-1)!, 0);
  await eventually(() => expect(progress.founders.filter(hasWrapped)).toEqual(progress.founders), 150_000);
  return `${(((reached - start) * 1_000) / ms).toFixed(1)} blocks a second, ${progress.payments.length} payments`;
});

stage("the erased IBANs have left the volumes that had them", () => eventually(expectErased, 60_000));

stage("to day 200", () => liveUntil(200));

stage("every seat gets new keys and a new volume", async () => {
  await swarm.patch({ metadata: { annotations: { [replaceAnnotation]: progress.founders.join(",") } } });
  await eventually(async () => {
    await swarm.expectReady();
    expect(
      [...(await swarm.identities()), ...readdirSync(volumes)].filter((name) => progress.founders.includes(name)),
    ).toEqual([]);
  }, 240_000);
});

stage("to day 400, on certificates that the operator has renewed", async () => {
  await liveUntil(400);
  for (const secret of ["production-tls", "production-archive-tls"]) {
    const { validFromDate } = new X509Certificate(await swarm.read(secrets, secret, "tls.crt"));
    expect(validFromDate.getTime()).toBeGreaterThan(Date.now() - 90 * dayMs);
  }
});

stage("every gateway gets an empty volume", async () => {
  const claims = () => readdirSync(volumes).filter((name) => name.startsWith("data-production-gateway-"));
  expect(claims()).toHaveLength(3);
  await swarm.patch({ spec: { gateway: { replicas: 0 } } });
  for (const claim of claims()) await swarm.send("DELETE", persistentVolumeClaims, claim);
  await eventually(() => expect(claims()).toEqual([]));
  await swarm.patch({ spec: { gateway: { replicas: 3 } } });
  await moveToDay(400);
});

scenario("status, proof and pacs.008 of the first payment come within 2 s", async () => {
  const times: { name: string; ms: number; scaledMs: number }[] = [];
  async function timed(name: string, ask: () => Promise<unknown>): Promise<unknown> {
    const watch = startStopwatch();
    return ask().finally(() => times.push({ name, ...watch() }));
  }
  for (const [name, ask] of Object.entries(questions))
    for (const gateway of gateways)
      expect.soft(await timed(name, () => ask(gateway)), name).toEqual(progress.answers[name]);
  await timed("proof", () => banks.proofOf(first));
  expect(times.filter(({ scaledMs }) => scaledMs > 2_000)).toEqual([]);
  return [...Map.groupBy(times, ({ name }) => name)]
    .map(([name, all]) => `${name} ${all.map(({ ms }) => Math.round(ms)).join("/")} ms`)
    .join(", ");
});

scenario("no validator has the first payment any more", async () => {
  const { height, kind } = unwrap(decodeProof(await banks.proofOf(first)));
  expect(kind, "the sample bundles single payments").toBe(creditBundle);
  const [validators] = await banks.connect(frankfurt);
  expect(validators).toHaveLength(4);
  for (const validator of validators) {
    expect(await fetchProof([validator], first.uetr, frankfurt)).toMatchObject({ kind: "none", isPruned: true });
    const blocks = validator.watchSettlements({ fromHeight: BigInt(height), institution: 0 });
    await expect(blocks[Symbol.asyncIterator]().next()).rejects.toMatchObject({ code: Code.OutOfRange });
  }
});

scenario("its proof verifies under the bank's anchor, in Go too, and no longer under genesis", async () => {
  await expectValidProof(first);
  const file = pathTo(`${first.uetr}.proof`);
  await swarmCommand(`verify-proof ${file} --genesis genesis.json`, 4);
  const verifier = await buildVerifier(pathTo("programs"));
  const verdicts = runVerifier(verifier, ["-anchor", pathTo("anchor.json"), "-now", String(Date.now()), file]);
  expect(verdicts).toMatchObject([{ payment: { debtor: frankfurt, creditor: stockholm, amount: "100" } }]);
});

scenario("resending it gives its first outcome, and pays nothing", async () => {
  for (const gateway of gateways) {
    await banks.submit(first, gateway);
    for (const [name, ask] of Object.entries(questions)) expect(await ask(gateway)).toEqual(progress.answers[name]);
  }
  const sent = progress.payments.filter(({ from }) => from === frankfurt).length;
  const { accounts } = await banks.get(frankfurt, 0, "/accounts");
  expect(Number(accounts[0].balance)).toBe(500_000_000 - sent + 1);
});

scenario("erased IBANs are on no disk, while their payments stay settled and provable", async () => {
  for (const payment of erased) {
    await expectValidProof(payment);
    for (const gateway of gateways) {
      expect(await banks.statusOf(payment, gateway)).toMatchObject({ status: "ACSC" });
      expect(await banks.firstDelivery(payment, gateway)).toMatchObject({ kind: "erased", xml: "" });
    }
  }
  await expectErased();
});

scenario("400 signed days add up to all that settled", async () => {
  const stores = "bank-settlement-archive.json --checkpoints bank-settlement-checkpoints.json";
  if (!existsSync(pathTo("day.json"))) await swarmCommand(`audit sign ${stores} --keys auditor ${trust} -o day.json`);
  await swarmCommand("audit verify-day day.json --auditor auditor/auditor.pub --genesis genesis.json");
  const files = globSync(pathTo("store/objects/bank-settlement-checkpoints/production/days/*/*.json")).sort();
  const signed = files.map((file) => {
    const { day, totals } = decodeSignedDay(readFileSync(file))!.report;
    return [day, totals.reduce((sum, { paid }) => sum + Number(paid), 0)];
  });
  const sent = Map.groupBy(progress.payments, ({ time }) => utcDayOf(time));
  const days = Array.from({ length: 400 }, (_, day) => utcDayOf(first.time + day * dayMs));
  expect(days).toEqual(expect.arrayContaining([...sent.keys()]));
  expect(signed).toEqual(days.map((day) => [day, 100 * (sent.get(day)?.length ?? 0)]));
  return `${progress.payments.length} payments on ${sent.size} days`;
});

scenario("the archived trails of former and present validators have no gap", async () => {
  // During a pass of the archiver the trails are not of one moment, so the auditor copies them just after one.
  await eventually(async () => {
    const cursors = (await swarm.identities()).map((identity) => globSync(pathTo(trails, "*", identity, "archived")));
    for (const [file = ""] of cursors) expect(realNow() - statSync(file).mtimeMs).toBeLessThan(20_000);
  }, 90_000);
  await promisify(execFile)("cp", ["-alfT", pathTo(trails), pathTo("trails")]);
  const report = JSON.parse(await swarmCommand(`audit verify trails --key auditor/trail.key ${trust} --json`));
  expect(report.trails).toMatchObject(Array(8).fill({ verdict: "intact", from: 0, gaps: [] }));
});

scenario("the residency report names the zone's validators, the gateways and the archiver", async () => {
  const lines = await swarmCommand(`audit residency ${trails} --zone EU ${trust} --json`);
  const { holders, gaps } = JSON.parse(lines.trim().split("\n").at(-1)!);
  expect(gaps).toEqual([]);
  expect([...new Set(holders.map(({ role, name }: Record<string, string>) => `${role} ${name}`))].sort()).toEqual([
    "reader CN=production,O=default",
    "reader CN=production-archive,OU=zone-EU,O=default",
    "sender CN=production,O=default",
    "validator production-eu-north-0",
    "validator production-eu-west-0",
  ]);
});

scenario("both archives verify, and a changed, a missing and a truncated object are named", async () => {
  const verify = async (bucket: string, code = 0) =>
    JSON.parse(await swarmCommand(`archive verify ${bucket}.json --anchor anchor.json --json`, code));
  for (const bucket of ["bank-settlement-archive", "bank-settlement-archive-eu"])
    expect(await verify(bucket)).toMatchObject({ from: 1, payments: progress.payments.length, faults: [] });
  const cwd = pathTo("store/objects/bank-settlement-archive");
  const keys = globSync("archive/v1/*/blocks/**/*-*", { cwd }).sort().slice(0, 3);
  const [changed, missing, truncated] = keys.map((key) => ({
    file: `${cwd}/${key}`,
    bytes: readFileSync(`${cwd}/${key}`),
  }));
  try {
    writeFileSync(changed!.file, changed!.bytes.with(20, changed!.bytes[20]! ^ 1));
    rmSync(missing!.file);
    writeFileSync(truncated!.file, truncated!.bytes.subarray(0, -1));
    expect((await verify("bank-settlement-archive", 1)).faults).toEqual(
      ["was changed", "is missing", "is truncated"].map((fault, at) => `archive object ${keys[at]} ${fault}`),
    );
  } finally {
    for (const each of [changed, missing, truncated]) writeFileSync(each!.file, each!.bytes);
  }
});
