/** The PostgreSQL sink's connection and transactions, and `swarm sql`, on a small swarm. */
import { execFile } from "node:child_process";
import { cpSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { beforeAll, expect } from "vitest";
import { startExporterProcess } from "../../../exporter/testing/exporter-process.ts";
import { scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { type PostgresServer, startPostgres } from "../../../testkit/servers/postgres.ts";
import { type ArchivedSwarm, startArchivedSwarm } from "./archived-swarm.ts";
import { eventually, payments, settle } from "./traffic.ts";

const port = 12_200;
const directory = useLogDirectory("postgres-");
const defer = useCleanup();
let swarm: ArchivedSwarm;
let postgres: PostgresServer;

function startExporter(secretFolder: string, schema: string) {
  const exporter = startExporterProcess(directory, port + 21, {
    ...swarm.settings,
    postgres: { secretFolder, schema },
  });
  defer(() => exporter.stop("SIGKILL"));
  return exporter;
}

beforeAll(async () => {
  postgres = await startPostgres(port + 20);
  defer(postgres.close);
  swarm = await startArchivedSwarm(directory, port);
  defer(swarm.close);
});

scenario("an unverified server and a wrong password stop the export until the Secret is corrected", async () => {
  await postgres.query("create role clerk login password 'right'; create schema own authorization clerk");
  const folder = join(directory, "secret");
  const write = (key: string, text: string) => writeFileSync(join(folder, key), text);
  cpSync(postgres.secretFolder, folder, { recursive: true });
  rmSync(join(folder, "ca.crt"));
  write("uri", `postgresql://clerk:outdated@127.0.0.1:${port + 20}/postgres?sslmode=no-verify`);
  const { until, stop } = startExporter(folder, "own");
  expect((await until(({ reason }) => reason === "SinkUnavailable")).message).toContain("certificate");
  write("ca.crt", postgres.secret["ca.crt"]);
  expect((await until(({ message }) => message.includes("password"))).message).not.toContain("outdated");
  write("password", "right\n");
  await until(({ lagBlocks, lagSeconds = 99 }) => lagBlocks === 0 && lagSeconds < 10);
  expect(await stop()).toBe(0);
});

scenario("a kill between the bookings and the cursor leaves neither", async () => {
  const first = startExporter(postgres.secretFolder, "swarm");
  await first.until(({ height }) => height > 0);
  const blocker = await postgres.connect();
  await blocker.query("begin; lock swarm.accounts in exclusive mode");
  await settle(swarm, payments(100));
  await eventually(async () => expect(await postgres.query("select from pg_locks where not granted")).toHaveLength(1));
  await first.stop("SIGKILL");
  await blocker.end();
  const booked = () => postgres.query("select count(uetr)::int, max(number)::int from swarm.journal");
  expect(await booked()).toEqual([{ count: 0, max: 3 }]);
  const second = startExporter(postgres.secretFolder, "swarm");
  await eventually(async () => expect(await booked()).toEqual([{ count: 100, max: 103 }]));
  await second.stop();
});

scenario("`swarm sql` sees a payment that just settled, keeps its copy, and only reads", async () => {
  const genesis = join(directory, "genesis.json");
  writeFileSync(genesis, swarm.genesis);
  const files = Object.entries({ ...swarm.tls, genesis }).flatMap(([option, file]) => [`--${option}`, file]);
  const command = [join(import.meta.dirname, "../../../cli/main.ts"), "sql", "--validator", ...swarm.urls, ...files];
  const sql = (...args: string[]) =>
    promisify(execFile)(process.execPath, [...command, ...args], { env: { XDG_CACHE_HOME: directory } });
  const query = "select amount, 'a,\"b' as text, null as nothing from journal where kind = 'return'";
  expect(await sql(query)).toEqual({ stdout: "amount  text  nothing\n", stderr: expect.stringMatching(/^Creating/) });
  await settle(swarm, payments(1, { type: "return", amount: 1_050 }));
  const [json, csv] = await Promise.all([sql(query, "--json"), sql(query, "--csv")]);
  expect(JSON.parse(json.stdout)).toEqual({ amount: "10.50", text: 'a,"b', nothing: null });
  expect(csv.stdout).toBe('amount,text,nothing\n10.50,"a,""b",\n');
  expect(json.stderr + csv.stderr).not.toContain("Creating");
  await expect(sql("select 1; commit; drop view journal")).rejects.toMatchObject({ code: 2 });
  const balances = await sql("select * from balances");
  const late = await sql("select * from balances", "--rebuild", "--start-from-balances");
  expect(late).toEqual({ stdout: balances.stdout, stderr: expect.stringContaining("balances of block") });
  await swarm.close();
  await expect(sql(query)).rejects.toMatchObject({ code: 6, stdout: "" });
});
