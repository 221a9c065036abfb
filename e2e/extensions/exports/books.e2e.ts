/** One swarm's life in all three sinks. The scenarios build on each other. `PAYMENTS` and `BLOCKS` shorten a trial. */
import { Code } from "@connectrpc/connect";
import { beforeAll, expect } from "vitest";
import { exportedChainOf } from "../../../exporter/chain.ts";
import type { ExporterSettings } from "../../../exporter/config.ts";
import { advance } from "../../../exporter/cursor.ts";
import { type ExporterProcess, startExporterProcess } from "../../../exporter/testing/exporter-process.ts";
import { forgeries } from "../../../exporter/testing/forgeries.ts";
import { allocatorEnv } from "../../../operator/objects/pod.ts";
import { peakResidentBytes } from "../../../testkit/process-stats.ts";
import { scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { type PostgresServer, startPostgres } from "../../../testkit/servers/postgres.ts";
import { bundleInto } from "../../../tools/image/bundle.ts";
import { banks } from "../../faults/attacks/mtls-swarm-fixture.ts";
import { type ArchivedSwarm, startArchivedSwarm } from "./archived-swarm.ts";
import { startFabric } from "./fabric-harness.ts";
import { startKafka } from "./kafka-harness.ts";
import { eventually, govern, holdAndDecide, payments, settle, submit } from "./traffic.ts";

const total = Number(process.env["PAYMENTS"] ?? 1_000_000);
const blocks = Number(process.env["BLOCKS"] ?? 4_200);
const kills = 20;
const ports = { swarm: 12_000, restored: 12_020, postgres: 12_040, kafka: 12_050, fabric: 12_060, exporters: 12_070 };
const podEnv = Object.fromEntries(allocatorEnv.map(({ name, value }) => [name, value]));
const account = { institution: banks.payer, currency: "EUR" };

const directory = useLogDirectory("books-");
const defer = useCleanup();
let swarm: ArchivedSwarm;
let postgres: PostgresServer;
let kafka: Awaited<ReturnType<typeof startKafka>>;
let fabric: Awaited<ReturnType<typeof startFabric>>;
let sinks: { readonly settings: Partial<ExporterSettings>; readonly exporters: ExporterProcess[]; conflicts: number }[];
/** Openings, fundings and withdrawals. The ledger counts the payments. */
let otherBookings = Object.keys(banks).length;

function startExporter(sink: Partial<ExporterSettings>): ExporterProcess {
  const exporter = startExporterProcess(directory, ports.exporters++, { ...swarm.settings, ...sink }, podEnv);
  defer(() => exporter.stop("SIGKILL"));
  return exporter;
}

const inSchema = (schema: string) => ({ postgres: { secretFolder: postgres.secretFolder, schema } });
const settledHeight = async () => Number((await swarm.status()).settledHeight);

async function caughtUp(exporters = sinks.flatMap((sink) => sink.exporters)): Promise<void> {
  const top = await settledHeight();
  await Promise.all(exporters.map(({ until }) => until(({ phase, height }) => phase === "Exporting" && height >= top)));
}

async function postgresBooks(schema: string) {
  const [counts] = await postgres.query(`select count(*) filter (where not reversal)::int as bookings,
    count(*) filter (where reversal)::int as reversals,
    (count(uetr) - count(distinct uetr) - count(uetr) filter (where reversal))::int as duplicates from ${schema}.bookings`);
  const sums = await postgres.query(`select bic, (100 * sum(net))::bigint as cents, sum(net) = balance as agrees
    from ${schema}.daily_totals join ${schema}.balances using (bic) group by bic, balance`);
  expect(sums.filter(({ agrees }) => !agrees)).toEqual([]);
  return { ...counts, balances: Object.values(banks).map((bic) => BigInt(sums.find((row) => row.bic === bic).cents)) };
}

async function ledgerBooks(reversals = 0) {
  const bookings = Number((await swarm.status()).settledPayments) + otherBookings + reversals;
  return { bookings, reversals, balances: await swarm.balances(), duplicates: 0 };
}

async function expectLedgerInAllSinks(reversals = 0): Promise<void> {
  await caughtUp();
  const expected = await ledgerBooks(reversals);
  expect(await Promise.all([postgresBooks("swarm"), kafka.books("books")])).toEqual([expected, expected]);
  expect({ ...(await fabric.books()), duplicates: 0 }).toMatchObject(expected);
}

/** Sends files, with a funding or withdrawal, holds, returns and rejected payments beside them. */
async function trade(count: number, kind: "fund" | "withdraw"): Promise<void> {
  await govern(swarm, { kind, ...account, amount: 1_000_000 });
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
  for (const admin of swarm.admins)
    await eventually(async () => expect((await admin.getStatus({})).queuedPayments).toBe(0));
  await settle(swarm, payments(1));
}

beforeAll(async () => {
  await bundleInto(directory, ["exporter"]);
  postgres = await startPostgres(ports.postgres);
  defer(postgres.close);
  kafka = await startKafka(directory, ports.kafka);
  defer(kafka.close);
  swarm = await startArchivedSwarm(directory, ports.swarm);
  defer(swarm.close);
  fabric = await startFabric(directory, ports.fabric, swarm.genesis);
  defer(fabric.close);
});

scenario("each of 1,000 changed or omitted records of a validator's range is refused", async () => {
  await trade(200, "fund");
  const [chain, top] = [exportedChainOf(swarm), await settledHeight()];
  const response = await eventually(async () => {
    const answer = await swarm.validators[0]!.getBlockRange({ fromHeight: 1n });
    const next = advance(undefined, answer, chain);
    expect(next.kind === "advanced" && next.after.height >= top).toBe(true);
    return answer;
  });
  for (const forged of forgeries(response, 1_000))
    expect(advance(undefined, forged.response, chain), forged.what).toMatchObject({
      reason: expect.stringContaining("history"),
    });
});

scenario("two exporters for each sink go on through 20 kills, an epoch change and a database crash", async () => {
  sinks = [inSchema("swarm"), { kafka: kafka.settings("books") }, { fabric: fabric.settings }].map((settings) => {
    return { settings, exporters: [startExporter(settings), startExporter(settings)], conflicts: 0 };
  });
  const { epoch } = await swarm.status();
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
    if (round === 5) await govern(swarm, { kind: "set-parameters", parameters: { checkpointInterval: 200 } });
    if (round === 10) await postgres.crash().then(postgres.start);
    await trading;
  }
  expect((await swarm.status()).epoch).toBeGreaterThan(epoch);
  expect(sinks.map(({ conflicts }) => conflicts)).not.toContain(0);
  const peaks = sinks.map(({ exporters }) => Math.max(...exporters.map(({ pid }) => peakResidentBytes(pid))));
  for (const { exporters } of sinks) await exporters.pop()!.stop();
  return `peak memory for PostgreSQL, Kafka and Fabric: ${peaks.map((bytes) => Math.round(bytes / 1e6)).join(", ")} MB`;
});

scenario("beyond the first era, every sink has each booking once and the ledger's balances", async () => {
  // Rejected payments fill the validators' smallest history, so that the next scenario finds it pruned.
  for (let sent = total; sent < 1_050_000; sent += 8_000) await settle(swarm, payments(8_000, { amount: 0 }));
  await tickUntil(async () => (await settledHeight()) > blocks);
  await expectLedgerInAllSinks();
  const kinds = await postgres.query("select kind, count(*)::int from swarm.bookings group by 1");
  const counts = Object.fromEntries(kinds.map(({ kind, count }) => [kind, count]));
  expect(counts).toMatchObject({ opening: 3, fund: 11, withdraw: 10, return: 210 });
  expect(counts["customer-transfer"]).toBeGreaterThan(total);
  return `${(await ledgerBooks()).bookings} bookings in ${await settledHeight()} blocks`;
});

scenario(
  "after validators have pruned, an empty database stops without the archive and catches up with it",
  async () => {
    const giveUpAt = (await settledHeight()) + 3_000;
    await tickUntil(async () => {
      expect(await settledHeight(), "the height by which validators prune").toBeLessThan(giveUpAt);
      const answers = await Promise.allSettled(swarm.validators.map((each) => each.getBlockRange({ fromHeight: 1n })));
      return answers.every((answer) => answer.status === "rejected" && answer.reason.code === Code.OutOfRange);
    });
    const late = startExporter({ ...inSchema("late"), sources: swarm.settings.sources.slice(0, -1) });
    expect(await late.until(({ phase }) => phase !== "Starting")).toMatchObject({ reason: "RangeMissing", height: 0 });
    late.configure({ ...swarm.settings, ...inSchema("late") });
    await caughtUp([late]);
    const megabytes = Math.round(peakResidentBytes(late.pid) / 1e6);
    expect(await late.stop()).toBe(0);
    expect(await postgresBooks("late")).toEqual(await ledgerBooks());
    expect(megabytes).toBeLessThanOrEqual(250);
    return `peak memory ${megabytes} MB`;
  },
);

scenario(
  "after a restore, lost bookings are reversed in every sink, and a database that was behind goes on",
  async () => {
    await settle(swarm, payments(10));
    const kept = await settledHeight();
    // The end of an epoch makes a checkpoint.
    await govern(swarm, { kind: "set-parameters", parameters: { checkpointInterval: 1_000 } });
    const checkpoint = await swarm.takeCheckpoint(kept);
    const atCheckpoint = await ledgerBooks();
    await trade(10_000, "fund");
    await caughtUp();
    const lost = (await ledgerBooks()).bookings - atCheckpoint.bookings;
    expect(lost).toBe(10_000 + 12);
    await eventually(async () => expect((await swarm.status()).archive?.height).toBeGreaterThan(checkpoint.height));
    await swarm.close();
    const { until, metric } = sinks[0]!.exporters[0]!;
    expect(await until(({ reason }) => reason === "SourcesUnavailable")).not.toHaveProperty("lagSeconds");
    expect(await metric("swarm_exporter_lag_seconds")).toBeUndefined();

    const earlier = swarm.genesis;
    swarm = await startArchivedSwarm(directory, ports.restored, checkpoint);
    defer(swarm.close);
    otherBookings -= 1;
    await fabric.approve([earlier, swarm.genesis]);
    for (const { settings, exporters } of sinks) exporters[0]!.configure({ ...swarm.settings, ...settings });
    const late = startExporter(inSchema("late"));
    await trade(100, "withdraw");
    await expectLedgerInAllSinks(lost);
    await caughtUp([late]);
    expect(await postgresBooks("late")).toEqual(await ledgerBooks());
    return `${lost} reversals`;
  },
);
