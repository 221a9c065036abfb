/** The life of a SwarmExport, with Secrets as CloudNativePG writes them, and `swarm sql`. */
import { beforeAll, expect } from "vitest";
import { createHome } from "../../../cli/testing/run-cli-process.ts";
import { secrets, swarmExports } from "../../../operator/kube/kinds.ts";
import { scenario, step, useCleanup, useSwarm } from "../../../testkit/scenario.ts";
import { type PostgresServer, startPostgres } from "../../../testkit/servers/postgres.ts";
import { readExtension } from "../../../testkit/swarm/extensions.ts";
import { frankfurt, manifestPath, stockholm } from "../../../testkit/swarm/manifests.ts";
import type { Swarm } from "../../../testkit/swarm.ts";
import { eventually } from "../../../testkit/wait.ts";

const shared = useSwarm("quickstart", { archive: { intervalSeconds: 1 } });
const defer = useCleanup();
let swarm: Swarm;
let postgres: PostgresServer;

beforeAll(async () => {
  swarm = await shared();
  postgres = await startPostgres(swarm.cluster.ports.port("postgres"));
  defer(postgres.close);
});

const exporter = () => swarm.pods("exporter")[0]!;
const readExport = () => readExtension(swarm.objects, swarmExports, "books");
const expectExport = (expected: object) => eventually(async () => expect(await readExport()).toMatchObject(expected));
const expectStopped = (text: string) =>
  expectExport({ state: "Stopped", stalled: true, message: expect.stringContaining(text) });
const setSecret = (name: string, key: string, text: string) =>
  swarm.objects.patch(secrets, name, { data: { [key]: btoa(text) } });

const exporting = step("a new export names what its Secrets lack, and catches up once they are corrected", async () => {
  const pids = () => swarm.validators().map((validator) => validator.pid());
  const before = pids();
  await postgres.query("create role clerk login password 'right-word'; create schema swarm authorization clerk");
  await swarm.objects.createSecret("books-ca", { "ca.crt": swarm.tls.ca });
  expect(await swarm.cli("apply", "-f", manifestPath("extensions/export"))).toMatchObject({ code: 0 });
  await expectStopped("uri");

  const uri = `postgresql://clerk:outdated@${new URL(postgres.secret.uri).host}/postgres?sslmode=no-verify`;
  await swarm.objects.createSecret("books-app", { uri });
  await expectExport({ state: "Stopped", reason: "SinkUnavailable", message: expect.stringContaining("certificate") });
  await setSecret("books-ca", "ca.crt", postgres.secret["ca.crt"]);
  await expectStopped("password");
  expect(JSON.stringify(await readExport())).not.toContain("outdated");
  await setSecret("books-app", "password", "right-word\n");
  await expectExport({ state: "Current", ready: true, stalled: false });
  expect((await swarm.cli("status", swarm.name)).stdout).toContain("export  books Exporting: The sink is less than");
  expect((await swarm.cli("logs", "books")).stdout).toContain("SinkUnavailable");

  const { accounts } = swarm.view.swarm.spec.genesis;
  expect(await postgres.query("select from swarm.balances")).toHaveLength(accounts.length);
  expect(await exporter().metrics()).toMatch(/^swarm_exporter_lag_seconds\{export="books"\} \d/m);
  await eventually(async () => {
    expect(await exporter().metric("swarm_exporter_lag_blocks")).toBe(0);
    expect(await exporter().metric("swarm_exporter_lag_seconds")).toBeLessThan(10);
  });
  expect(pids()).toEqual(before);
});

scenario("a kill between the bookings and the cursor leaves neither", async () => {
  await exporting();
  const booked = () => postgres.query("select count(uetr)::int, max(number)::int from swarm.journal");
  // Each account has its opening entry.
  const max = swarm.view.swarm.spec.genesis.accounts.length;
  const blocker = await postgres.connect();
  await blocker.query("begin; lock swarm.accounts in exclusive mode");
  await swarm.bank(frankfurt).pay(stockholm, { count: 100, perFile: 100 }).expectSettledOnce();
  await eventually(async () => expect(await postgres.query("select from pg_locks where not granted")).toHaveLength(1));
  await exporter().hold();
  await blocker.end();
  expect(await booked()).toEqual([{ count: 0, max }]);
  await exporter().release();
  await eventually(async () => expect(await booked()).toEqual([{ count: 100, max: max + 100 }]));
});

scenario("the status follows a crash of the database, and has no password", async () => {
  await exporting();
  await postgres.crash();
  await expectExport({ state: "Stopped", reason: "SinkUnavailable" });
  expect(JSON.stringify(await readExport())).not.toContain("right-word");
  await postgres.start();
  await expectExport({ state: "Current" });
});

scenario("deleting the export removes its pod, and leaves the books", async () => {
  await exporting();
  await swarm.objects.delete(swarmExports, "books");
  await eventually(() => expect(swarm.pods("exporter")).toEqual([]));
  expect(await postgres.query("select from swarm.balances")).not.toEqual([]);
});

scenario("`swarm sql` sees a payment that just settled, keeps its copy, and only reads", async () => {
  using home = createHome();
  const files = { ...swarm.tlsFiles, genesis: swarm.view.layout.genesis };
  const options = Object.entries(files).flatMap(([option, file]) => [`--${option}`, file]);
  const urls = swarm.validators().map(({ url }) => url);
  const sql = (...args: string[]) => home.run(["sql", "--validator", ...urls, ...options, ...args]);
  const query = "select amount, 'a,\"b' as text, null as nothing from journal where amount = 10.50";
  expect(await sql(query)).toEqual({
    code: 0,
    out: "amount  text  nothing\n",
    err: expect.stringMatching(/^Creating/),
  });
  await swarm.bank(frankfurt).pay(stockholm, { cents: 1_050 }).expectSettledOnce();
  const [json, csv] = await Promise.all([sql(query, "--json"), sql(query, "--csv")]);
  expect(JSON.parse(json.out)).toEqual({ amount: "10.50", text: 'a,"b', nothing: null });
  expect(csv.out).toBe('amount,text,nothing\n10.50,"a,""b",\n');
  expect(json.err + csv.err).not.toContain("Creating");
  expect(await sql("select 1; commit; drop view journal")).toMatchObject({ code: 2 });
  const balances = await sql("select * from balances");
  const late = await sql("select * from balances", "--rebuild", "--start-from-balances");
  expect(late).toEqual({ code: 0, out: balances.out, err: expect.stringContaining("balances of block") });
  await swarm.close();
  expect(await sql(query)).toMatchObject({ code: 6, out: "" });
});
