/** A PostgreSQL primary and a synchronous standby on loopback, with the fastest settings that lose no commit. */

import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { openSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Client } from "pg";
import { anySignal } from "../../../lib/async/any-signal.ts";
import {
  canEnter,
  environmentOf,
  findPrograms,
  obtainPostgres,
  prepareServerFolder,
} from "../../../testkit/programs/postgres.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import { createWorkload, openingBalance } from "../../load/peers/workload.ts";
import type { Context } from "../../options.ts";
import type { Chain, System } from "../../system.ts";

/** Tables and indexes stay in memory, and no checkpoint falls into a run. */
const settings = {
  listen_addresses: "127.0.0.1",
  unix_socket_directories: "",
  fsync: "on",
  synchronous_commit: "on",
  synchronous_standby_names: "*",
  shared_buffers: "1GB",
  wal_buffers: "64MB",
  work_mem: "64MB",
  max_wal_size: "16GB",
  checkpoint_timeout: "1h",
  jit: "off",
};

const variants = [
  {
    name: "postgresql",
    summary: "a transaction for each bundle or message",
    figures: ["files", "singles", "alone"],
    singlesWindow: 32_768,
    client: { batched: true, connections: 4 },
  },
  {
    name: "postgresql, unbatched",
    summary: "a transaction for each payment",
    figures: ["singles"],
    singlesWindow: 64,
    client: { batched: false, connections: 64 },
  },
] as const;
type ClientOptions = (typeof variants)[number]["client"];

const startMs = 60_000;

/** Variants of the PostgreSQL ledger. Downloads the server first if necessary. */
export function preparePostgres(progress: (line: string) => void): readonly System[] {
  const root = obtainPostgres();
  const version = execFileSync(`${findPrograms(root)}/postgres`, ["--version"], { env: environmentOf(root) });
  return variants.map(({ summary, client, ...variant }) => ({
    ...variant,
    description: `PostgreSQL ${/[\d.]+/.exec(String(version))}, primary and synchronous standby, both synced; ${summary}`,
    isCompiled: true,
    start(options) {
      const directory = canEnter(options.directory) ? options.directory : "/var/tmp";
      if (directory !== options.directory) progress(`PostgreSQL cannot enter ${options.directory}; using ${directory}`);
      return startCluster(root, client, { ...options, directory });
    },
  }));
}

async function startCluster(installed: string, client: ClientOptions, options: Context): Promise<Chain> {
  const { own, password, programs, asUser, run } = prepareServerFolder(installed, options.directory);
  const signal = anySignal(options.signal, AbortSignal.timeout(startMs));
  const ports = await reservePorts();
  const logFile = join(own, "log");
  const log = openSync(logFile, "a");
  const servers: ChildProcess[] = [];

  async function startServer(name: string, port: number): Promise<string> {
    const flags = Object.entries({ ...settings, port }).map(([key, value]) => `--${key}=${value}`);
    servers.push(spawn(`${programs}/postgres`, ["-D", name, ...flags], { ...asUser, stdio: ["ignore", log, log] }));
    const url = `postgresql://bench:${password}@127.0.0.1:${port}/postgres`;
    while (!(await query(url, "SELECT 1").catch(() => false))) {
      if (servers.some(({ exitCode }) => exitCode !== null)) throw new Error("a server exited");
      await delay(50, undefined, { signal });
    }
    return url;
  }
  /** SIGQUIT ends a server and its children without a checkpoint. Returns those that were running. */
  const stopAll = () => servers.filter((server) => server.kill("SIGQUIT"));
  process.once("exit", stopAll);
  const close = async () => {
    await Promise.all(stopAll().map((server) => once(server, "exit")));
    process.removeListener("exit", stopAll);
    ports.release();
    rmSync(own, { recursive: true, force: true });
  };

  try {
    run("initdb", "-D primary -U bench --pwfile password --auth scram-sha-256 --no-locale --no-sync");
    const primary = await startServer("primary", ports.base);
    run("pg_basebackup", `-D standby -U bench -h 127.0.0.1 -p ${ports.base} -R --checkpoint fast --no-sync`);
    const standby = await startServer("standby", ports.base + 1);
    const synchronous = "SELECT 1 FROM pg_stat_replication WHERE sync_state = 'sync'";
    while ((await query(primary, synchronous)).rowCount === 0) await delay(50, undefined, { signal });
    const workload = createWorkload();
    const accounts = `INSERT INTO accounts SELECT generate_series(0, ${workload.accounts.length - 1}), ${openingBalance}`;
    await query(primary, `${readFileSync(join(import.meta.dirname, "ledger.sql"))} ${accounts}; ANALYZE accounts`);
    return {
      target: { system: "postgresql", urls: [primary, standby], ...workload, ...client },
      [Symbol.asyncDispose]: close,
    };
  } catch (error) {
    const output = readFileSync(logFile, "utf8").slice(-2_000);
    await close();
    throw new Error(`PostgreSQL did not start: ${error}\n${output}`);
  }
}

async function query(url: string, sql: string) {
  const client = new Client(url);
  await client.connect();
  return client.query(sql).finally(() => client.end());
}
