/** The roles of docs/integration/exports.md on a real PostgreSQL: what each can do, and what it cannot. */
import { join } from "node:path";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { connectPostgres } from "../../../exporter/postgres/connect.ts";
import { createPostgresSink } from "../../../exporter/postgres/sink.ts";
import { createSignedChain, restorePoint } from "../../../protocol/ledger/testing/signed-chain.ts";
import { useCleanup } from "../../../testkit/scenario.ts";
import { type PostgresServer, startPostgres } from "../../../testkit/servers/postgres.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import { createRoles, password, uriOf } from "./documented-roles.ts";
import { writeFolder } from "./server-process.ts";
import { catchUp, pay, reopen } from "./sink-driver.ts";

const INSUFFICIENT_PRIVILEGE = "42501";

describe.for([
  // Hosted databases have no superuser.
  ["createrole createdb", "before"],
  ["superuser", "after"],
] as const)("made by an administrator with %s, and the readers' %s the first export", ([rights, when]) => {
  const defer = useCleanup();
  let postgres: PostgresServer;
  const sink = createPostgresSink(() => connect("swarm_exporter"), "swarm");

  function connect(role: string) {
    const secret = { ...postgres.secret, uri: uriOf(postgres, role) };
    const secretFolder = writeFolder(join(postgres.secretFolder, role), secret);
    return connectPostgres({ secretFolder, schema: "swarm", tls: true });
  }

  /** The session lasts until the test ends. */
  async function queryAs(role: string, sql: string) {
    const database = await connect(role);
    onTestFinished(database.close);
    return (await database.query(sql)).rows;
  }

  beforeAll(async () => {
    postgres = await startPostgres((await reservePorts()).base);
    defer(postgres.close);
    defer(sink.close);
    await postgres.query(`create role administrator login ${rights} password '${password}'`);
    await postgres.query(`create role stranger login password '${password}'`);
    const administrator = uriOf(postgres, "administrator", "postgres");
    await createRoles("exporter", administrator);
    if (when === "before") await createRoles("readers", administrator);

    const chain = createSignedChain();
    pay(chain, 3);
    const restored = createSignedChain(...restorePoint(chain.ledger()));
    pay(chain, 2);
    // Of two exporters that find the schema empty, one creates the tables.
    const rival = createPostgresSink(() => connect("swarm_exporter"), "swarm");
    await Promise.all([sink.open(), rival.open().finally(rival.close)]);
    await catchUp(sink, chain);
    await catchUp(sink, restored);
    if (when === "after") await createRoles("readers", administrator);
  });

  test("a reader sees the exporter's bookings and reversals, every view and the cursor", async () => {
    const counts = "select reversal, count(payment_id)::int from swarm.journal group by 1 order by 1";
    expect(await queryAs("analyst", counts)).toEqual([
      { reversal: false, count: 5 },
      { reversal: true, count: 2 },
    ]);
    for (const name of ["account_statement", "balances", "trial_balance", "daily_totals", "export_cursor"])
      expect(await queryAs("analyst", `select * from swarm.${name}`), name).not.toEqual([]);
  });

  test("a reader sees a view that a later release adds", async () => {
    await queryAs("swarm_exporter", "create view swarm.later as select 1 as one");
    expect(await queryAs("analyst", "select * from swarm.later")).toEqual([{ one: 1 }]);
  });

  test("a reader that takes the lock of migrations, as any role can, does not keep an exporter from starting", async () => {
    await queryAs("analyst", "select pg_advisory_lock(hashtext('validator-swarm swarm'))");
    expect(await reopen(sink)).toMatchObject({ height: 1 });
  });

  test.for([
    ["analyst", "insert into swarm.bookings select * from swarm.bookings"],
    ["analyst", "update swarm.balances set bic = ''"],
    ["analyst", "truncate swarm.bookings"],
    ["analyst", "select from swarm.export_cursor for update"],
    ["analyst", "drop view swarm.journal"],
    ["analyst", "create table swarm.own ()"],
    ["analyst", "create temporary table own ()"],
    ["analyst", "set role swarm_exporter"],
    ["swarm_exporter", "create schema other"],
    ["swarm_exporter", "create role other"],
    ["swarm_exporter", "drop database books"],
    ["stranger", "select"],
  ] as const)("%s may not %s", async ([role, sql]) => {
    await expect(queryAs(role, sql)).rejects.toMatchObject({ code: INSUFFICIENT_PRIVILEGE });
  });
});
