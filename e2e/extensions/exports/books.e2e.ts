/** One swarm's life in all three sinks. The test runs the exporters: it needs seven, and a manifest has four. */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Code } from "@connectrpc/connect";
import { beforeAll, expect } from "vitest";
import { exportedChainOf } from "../../../exporter/chain.ts";
import type { ExporterSettings } from "../../../exporter/config.ts";
import { advance } from "../../../exporter/cursor.ts";
import { type ExporterProcess, startExporterProcess } from "../../../exporter/testing/exporter-process.ts";
import { forgeries } from "../../../exporter/testing/forgeries.ts";
import { allocatorEnv } from "../../../operator/objects/pod.ts";
import { newReference } from "../../../protocol/ledger/testing/chain.ts";
import { peakResidentBytes } from "../../../testkit/process-stats.ts";
import { scenario, step, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { type PostgresServer, startPostgres } from "../../../testkit/servers/postgres.ts";
import { type ObjectStoreServer, startObjectStore } from "../../../testkit/servers/s3.ts";
import { isLong, sized } from "../../../testkit/size.ts";
import { bucketOf, restoreSwarm, storeCredentials, takeCheckpoint } from "../../../testkit/swarm/checkpoints.ts";
import { govern, oneGovernor } from "../../../testkit/swarm/governance.ts";
import { frankfurt, newYork } from "../../../testkit/swarm/manifests.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import { holdAndDecide, payments, settle, submit } from "../../../testkit/swarm/signed-payments.ts";
import { type Swarm, type SwarmOptions, startSwarm } from "../../../testkit/swarm/swarm.ts";
import { banks, threeBanks } from "../../../testkit/swarm/three-banks.ts";
import { eventually } from "../../../testkit/wait.ts";
import { bundleInto } from "../../../tools/image/bundle.ts";
import { type Fabric, startFabric } from "./fabric-harness.ts";
import { type Kafka, startKafka } from "./kafka-harness.ts";

/** The long run goes beyond the first era of 4,096 blocks. */
const { total, blocks, kills } = sized({
  usual: { total: 12_000, blocks: 0, kills: 6 },
  long: { total: 1_000_000, blocks: 4_200, kills: 20 },
});
const { base } = await reservePorts();
const ports = { store: base, postgres: base + 1, kafka: base + 10, fabric: base + 20, exporters: base + 30 };
const podEnv = Object.fromEntries(allocatorEnv.map(({ name, value }) => [name, value]));

const directory = useLogDirectory("books-");
const defer = useCleanup();
let swarm: Swarm;
let store: ObjectStoreServer;
let postgres: PostgresServer;
let kafka: Kafka;
let fabric: Fabric;
let sinks: { readonly settings: Partial<ExporterSettings>; readonly exporters: ExporterProcess[]; conflicts: number }[];
/** Openings, fundings and withdrawals. The ledger counts the payments. */
let otherBookings = banks.length;

const spec = () => ({
  genesis: { ...threeBanks({ [newYork]: { confirmInstant: true } }).genesis, governance: oneGovernor },
  gateway: { replicas: 0 },
  objectStores: ["archive", "keys", "checkpoints"].map((name) => ({ name, ...bucketOf(store, name) })),
  archive: {
    destination: { pvc: null, objectStore: "archive" },
    keyStore: "keys",
    intervalSeconds: 1,
  },
});

/** Validators keep as little history as they can. */
const optionsOf = (name: string): SwarmOptions => ({
  directory: join(directory, name),
  prepare: storeCredentials(store),
  configure: ({ program }, config) => (program === "validator" ? { ...config, historyBytes: 64 << 20 } : config),
});

const genesis = () => readFileSync(swarm.view.layout.genesis, "utf8");
const validatorSources = () => swarm.validators().map(({ name, url }) => ({ name, url }));
function archiveSource() {
  return { name: "archive", url: `https://localhost:${swarm.pods("archiver")[0]!.port("rpc")}`, archive: true };
}

const settingsOf = (sink: Partial<ExporterSettings>): ExporterSettings => ({
  name: "books",
  genesis: genesis(),
  sources: [...validatorSources(), archiveSource()],
  tls: swarm.tlsFiles,
  restoredChainId: swarm.view.swarm.spec.restoreFrom && swarm.status()?.chainId,
  ...sink,
});

function startExporter(sink: Partial<ExporterSettings>): ExporterProcess {
  const exporter = startExporterProcess(directory, ports.exporters++, settingsOf(sink), podEnv);
  defer(() => exporter.stop("SIGKILL"));
  return exporter;
}

const inSchema = (schema: string) => ({ postgres: { secretFolder: postgres.secretFolder, schema } });
const status = () => swarm.validator(0).admin.getStatus({});
const settledHeight = async () => Number((await status()).settledHeight);

async function caughtUp(exporters = sinks.flatMap((sink) => sink.exporters)): Promise<void> {
  const top = await settledHeight();
  await Promise.all(exporters.map(({ until }) => until(({ phase, height }) => phase === "Exporting" && height >= top)));
}

async function postgresBooks(schema: string) {
  const [counts] = await postgres.query(`select count(*) filter (where not reversal)::int as bookings,
    count(*) filter (where reversal)::int as reversals,
    (count(payment_id) - count(distinct payment_id) - count(payment_id) filter (where reversal))::int as duplicates
    from ${schema}.journal`);
  const changes = `select bic, net from ${schema}.daily_totals
    union all select bic, credit from ${schema}.account_statement where height = 0`;
  const sums = await postgres.query(`select bic, (100 * sum(net))::bigint as cents, sum(net) = balance as agrees
    from (${changes}) changes join ${schema}.balances using (bic) group by bic, balance`);
  expect(sums.filter(({ agrees }) => !agrees)).toEqual([]);
  return { ...counts, balances: banks.map((bic) => BigInt(sums.find((row) => row.bic === bic).cents)) };
}

async function ledgerBooks(reversals = 0) {
  const bookings = Number((await status()).settledPayments) + otherBookings + reversals;
  const balances = await Array.fromAsync(banks.keys(), async (institution) => {
    const { accounts } = await swarm.validator(0).settlement.getAccounts({ institution });
    return accounts[0]!.balance;
  });
  return { bookings, reversals, balances, duplicates: 0 };
}

async function expectLedgerInAllSinks(reversals = 0): Promise<void> {
  await caughtUp();
  const expected = await ledgerBooks(reversals);
  expect(await Promise.all([postgresBooks("swarm"), kafka.books("books")])).toEqual([expected, expected]);
  expect({ ...(await fabric.books()), duplicates: 0 }).toMatchObject(expected);
}

/** Sends files, with a funding or withdrawal, holds, returns and rejected payments beside them. */
async function trade(count: number, kind: "fund" | "withdraw"): Promise<void> {
  await govern(swarm, { kind, institution: frankfurt, currency: "EUR", amount: "10000.00", reference: newReference() });
  otherBookings += 1;
  async function sendFiles(): Promise<void> {
    for (let left = count / 2; left > 0; left -= 5_000) await settle(swarm, payments(Math.min(left, 5_000)));
  }
  const returns = payments(10, { type: "return", debtor: 1, creditor: 0 });
  const others = [holdAndDecide(swarm), settle(swarm, returns, 1), settle(swarm, payments(5, { amount: 0 }))];
  await Promise.all([sendFiles(), sendFiles(), ...others]);
}

/** Sends single payments, which fill one block each, until the condition holds. */
async function tickUntil(isDone: () => Promise<boolean>): Promise<void> {
  while (!(await isDone())) for (let i = 0; i < 100; i++) await submit(swarm, payments(1));
  for (const { admin } of swarm.validators())
    await eventually(async () => expect((await admin.getStatus({})).queuedPayments).toBe(0));
  await settle(swarm, payments(1));
}

async function changeEpoch(checkpointInterval: number): Promise<void> {
  const { epoch } = await status();
  await swarm.patchSpec({ consensus: { checkpointInterval } });
  await eventually(async () => expect((await status()).epoch).toBeGreaterThan(epoch));
}

beforeAll(async () => {
  await bundleInto(directory, ["exporter"]);
  store = await startObjectStore(join(directory, "store"), ports.store);
  defer(store.close);
  for (const bucket of ["archive", "keys", "checkpoints"]) await store.createBucket(bucket, false);
  postgres = await startPostgres(ports.postgres);
  defer(postgres.close);
  kafka = await startKafka(directory, ports.kafka);
  defer(kafka.close);
  swarm = await startSwarm("quickstart", spec(), optionsOf("first"));
  defer(swarm.close);
  fabric = await startFabric(directory, ports.fabric, genesis());
  defer(fabric.close);
});

const traded = step("each of 1,000 changed or omitted records of a validator's range is refused", async () => {
  await trade(200, "fund");
  const chain = exportedChainOf({ genesis: genesis() });
  const top = await settledHeight();
  const response = await eventually(async () => {
    const answer = await swarm.validator(0).settlement.getBlockRange({ fromHeight: 1n });
    const next = advance(undefined, answer, chain);
    expect(next.kind === "advanced" && next.after.height >= top).toBe(true);
    return answer;
  });
  for (const forged of forgeries(response, 1_000))
    expect(advance(undefined, forged.response, chain), forged.what).toMatchObject({
      reason: expect.stringContaining("history"),
    });
});

const killed = step(
  "two exporters for each sink go on through kills, an epoch change and a database crash",
  async () => {
    await traded();
    sinks = [inSchema("swarm"), { kafka: kafka.settings("books") }, { fabric: fabric.settings }].map((settings) => {
      return { settings, exporters: [startExporter(settings), startExporter(settings)], conflicts: 0 };
    });
    for (let round = 0; round < kills; round++) {
      const sink = sinks[round % sinks.length]!;
      const read = (name: Parameters<ExporterProcess["metric"]>[0]) =>
        Promise.all(sink.exporters.map(async ({ metric }) => (await metric(name)) ?? 0));
      const before = await read("swarm_exporter_bookings_total");
      const trading = trade(total / kills, round % 2 === 0 ? "fund" : "withdraw");
      const writer = await eventually(async () => {
        const at = (await read("swarm_exporter_bookings_total")).findIndex((count, i) => count > before[i]!);
        expect(at, `a writer in round ${round}`).toBeGreaterThanOrEqual(0);
        return at;
      });
      sink.conflicts = Math.max(sink.conflicts, ...(await read("swarm_exporter_conflicts_total")));
      expect(await sink.exporters[writer]!.stop("SIGKILL")).toBe("SIGKILL");
      sink.exporters[writer] = startExporter(sink.settings);
      if (round === Math.floor(kills / 4)) await changeEpoch(500);
      if (round === kills / 2) await postgres.crash().then(postgres.start);
      await trading;
    }
    expect(sinks.map(({ conflicts }) => conflicts)).not.toContain(0);
    const peaks = sinks.map(({ exporters }) => Math.max(...exporters.map(({ pid }) => peakResidentBytes(pid))));
    for (const { exporters } of sinks) await exporters.pop()!.stop();
    return `peak memory for PostgreSQL, Kafka and Fabric: ${peaks.map((bytes) => Math.round(bytes / 1e6)).join(", ")} MB`;
  },
);

const exported = step("every sink has each booking once, and the ledger's balances", async () => {
  await killed();
  await tickUntil(async () => (await settledHeight()) > blocks);
  await expectLedgerInAllSinks();
  const kinds = await postgres.query("select kind, count(*)::int from swarm.bookings group by 1");
  const counts = Object.fromEntries(kinds.map(({ kind, count }) => [kind, count]));
  expect(counts).toMatchObject({ opening: 3, fund: kills / 2 + 1, withdraw: kills / 2, return: 10 * (kills + 1) });
  expect(counts["customer-transfer"]).toBeGreaterThan(total);
  return `${(await ledgerBooks()).bookings} bookings in ${await settledHeight()} blocks`;
});

/** It takes a million payments to fill the smallest history. */
async function startStoppedByPruning(): Promise<ExporterProcess> {
  for (let sent = total; sent < 1_050_000; sent += 8_000) await settle(swarm, payments(8_000, { amount: 0 }));
  const giveUpAt = (await settledHeight()) + 3_000;
  await tickUntil(async () => {
    expect(await settledHeight(), "the height by which validators prune").toBeLessThan(giveUpAt);
    const asked = swarm.validators().map(({ settlement }) => settlement.getBlockRange({ fromHeight: 1n }));
    const answers = await Promise.allSettled(asked);
    return answers.every((answer) => answer.status === "rejected" && answer.reason.code === Code.OutOfRange);
  });
  const late = startExporter({ ...inSchema("late"), sources: validatorSources() });
  expect(await late.until(({ phase }) => phase !== "Starting")).toMatchObject({ reason: "RangeMissing", height: 0 });
  late.configure(settingsOf(inSchema("late")));
  return late;
}

const archived = step("an empty database catches up with the archive", async () => {
  await exported();
  const late = isLong
    ? await startStoppedByPruning()
    : startExporter({ ...inSchema("late"), sources: [archiveSource()] });
  await caughtUp([late]);
  const megabytes = Math.round(peakResidentBytes(late.pid) / 1e6);
  expect(await late.stop()).toBe(0);
  expect(await postgresBooks("late")).toEqual(await ledgerBooks());
  expect(megabytes).toBeLessThanOrEqual(250);
  return `peak memory ${megabytes} MB`;
});

scenario("after a restore, every sink reverses the lost bookings, and a database that was behind goes on", async () => {
  await archived();
  await settle(swarm, payments(10));
  const kept = await settledHeight();
  // The end of an epoch makes a checkpoint, and later blocks prove it.
  await changeEpoch(1_000);
  for (let i = 0; i < 3; i++) await settle(swarm, payments(1, { amount: 0 }));
  const s3 = bucketOf(store, "checkpoints");
  await swarm.objects.createSecret("own-keys", store.credentials);
  const checkpoint = await takeCheckpoint(swarm, "before-disaster", { s3: { ...s3, credentialsSecret: "own-keys" } });
  expect(checkpoint.height).toBeGreaterThanOrEqual(kept);
  const atCheckpoint = await ledgerBooks();
  await trade(10_000, "fund");
  await caughtUp();
  const lost = (await ledgerBooks()).bookings - atCheckpoint.bookings;
  expect(lost).toBe(10_000 + 12);
  await eventually(async () => expect((await status()).archive?.height).toBeGreaterThan(checkpoint.height!));
  const backup = { checkpoint, s3, seeds: await swarm.seeds(), settledHeight: (await status()).settledHeight };
  const earlier = genesis();
  await swarm.close();
  const { until, metric } = sinks[0]!.exporters[0]!;
  expect(await until(({ reason }) => reason === "SourcesUnavailable")).not.toHaveProperty("lagSeconds");
  expect(await metric("swarm_exporter_lag_seconds")).toBeUndefined();

  swarm = await restoreSwarm(spec(), backup, optionsOf("restored"));
  defer(swarm.close);
  otherBookings -= 1;
  await fabric.approve([earlier, genesis()]);
  for (const { settings, exporters } of sinks) exporters[0]!.configure(settingsOf(settings));
  const late = startExporter(inSchema("late"));
  await trade(100, "withdraw");
  await expectLedgerInAllSinks(lost);
  await caughtUp([late]);
  expect(await postgresBooks("late")).toEqual(await ledgerBooks());
  return `${lost} reversals`;
});
