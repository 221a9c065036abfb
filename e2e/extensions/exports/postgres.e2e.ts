/** The life of a SwarmExport, with Secrets as CloudNativePG writes them. */

import { randomUUID } from "node:crypto";
import { beforeAll, expect } from "vitest";
import { contentOf } from "../../../gateway/iso20022/statement/writer.ts";
import { uuidFromBytes } from "../../../gateway/iso20022/uetr.ts";
import { newId, writeReturn } from "../../../gateway/testing/follow-up-documents.ts";
import { writeInstant } from "../../../gateway/testing/instant-fixtures.ts";
import { utcDayOf } from "../../../lib/utc-day.ts";
import { secrets, swarmExports } from "../../../operator/kube/kinds.ts";
import { scenario, step, useCleanup, useSwarm } from "../../../testkit/scenario.ts";
import { type PostgresServer, startPostgres } from "../../../testkit/servers/postgres.ts";
import { readExtension } from "../../../testkit/swarm/extensions.ts";
import { frankfurt, manifestPath, stockholm } from "../../../testkit/swarm/manifests.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";
import { threeBanks } from "../../../testkit/swarm/three-banks.ts";
import { eventually } from "../../../testkit/wait.ts";

// These accounts take an instant payment without a confirmation, unlike those of the quickstart.
const shared = useSwarm("quickstart", { genesis: threeBanks().genesis, archive: { intervalSeconds: 1 } });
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
  const booked = () => postgres.query("select count(payment_id)::int, max(number)::int from swarm.journal");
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

/** Returns a date that is today somewhere on Earth, but not in UTC. */
function dateElsewhere(): string {
  const now = new Date();
  return utcDayOf(now.setUTCDate(now.getUTCDate() + (now.getUTCHours() >= 11 ? 1 : -1)));
}

scenario("the journal joins statement and feeds, for a payment that names another day and for its return", async () => {
  await exporting();
  const [payer, payee] = [swarm.bank(frankfurt), swarm.bank(stockholm)];
  const payment = { uetr: randomUUID(), amount: "777.00", date: dateElsewhere() };
  // Only an instant payment settles at once with such a date, whatever the hour.
  const file = writeInstant({ messageId: newId(), payments: [payment] });
  expect((await payer.post(file, "?wait=30")).body).toContain("ACSC");
  expect((await payee.post(writeReturn({ uetr: payment.uetr, amount: "7.00" }), "?wait=30")).body).toContain("ACSC");

  const entries = await eventually(async () => {
    const { body } = await payee.send("/accounts/EUR/report");
    const found = body.split("<Ntry>").filter((entry) => entry.includes(payment.uetr));
    expect(found).toHaveLength(2);
    return found;
  });
  const [paid, returned] = entries.map((entry) => ({
    reference: contentOf(entry, "AcctSvcrRef").slice(0, -1),
    day: contentOf(contentOf(entry, "BookgDt"), "Dt"),
  }));
  expect(paid?.day).not.toBe(payment.date);
  const [paidId] = (await payee.feed("feed")).at(-1)!.uetrs;
  const [returnId] = (await payer.feed("feed")).at(-1)!.ids!.map((id) => uuidFromBytes(Buffer.from(id, "hex")));
  const journal = `select height || '-' || index as reference, value_date::text as day, amount, payment_id, original_id
    from swarm.journal where uetr = '${payment.uetr}' order by number`;
  await eventually(async () =>
    expect(await postgres.query(journal)).toEqual([
      { ...paid, amount: "777.00", payment_id: paidId, original_id: null },
      { ...returned, amount: "7.00", payment_id: returnId, original_id: paidId },
    ]),
  );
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
