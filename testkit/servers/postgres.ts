/** Debian's PostgreSQL with its default settings, which accepts only TLS and SCRAM. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { chownSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Client } from "pg";
import { issueCertificate, makeAuthority } from "../../lib/testing/certificates.ts";
import { obtainPostgres, prepareServerFolder } from "../programs/postgres.ts";

export type PostgresServer = Awaited<ReturnType<typeof startPostgres>>;

/** `secret` has the keys of an export's Secret, and `secretFolder` has them as files. */
export async function startPostgres(port: number) {
  const installed = obtainPostgres();
  const { own, password, programs, asUser, run } = prepareServerFolder(installed, "/var/tmp");
  run("initdb", "-D data -U books --pwfile password --auth scram-sha-256 --no-locale --no-sync");
  const authority = await makeAuthority();
  const { cert, key } = await issueCertificate(authority, "CN=postgres");
  const files = { "server.crt": cert, "server.key": key, "pg_hba.conf": "hostssl all all all scram-sha-256\n" };
  for (const [name, text] of Object.entries(files)) {
    writeFileSync(join(own, "data", name), text, { mode: 0o600 });
    chownSync(join(own, "data", name), asUser.uid ?? -1, asUser.gid ?? -1);
  }
  const secret = { uri: `postgresql://books:${password}@127.0.0.1:${port}/postgres`, "ca.crt": authority.cert };
  const secretFolder = join(own, "secret");
  mkdirSync(secretFolder);
  for (const [name, text] of Object.entries(secret)) writeFileSync(join(secretFolder, name), text);

  async function connect(): Promise<Client> {
    const client = new Client({ connectionString: secret.uri, ssl: { ca: authority.cert } });
    await client.on("error", () => {}).connect();
    return client;
  }
  async function query(sql: string) {
    const client = await connect();
    return (await client.query(sql).finally(() => client.end())).rows;
  }
  let server: ChildProcess;
  const log = openSync(join(own, "log"), "a");
  async function start(): Promise<void> {
    const flags = ["-D", "data", "-h", "127.0.0.1", "-p", `${port}`, "--ssl=on", "--unix_socket_directories="];
    server = spawn(`${programs}/postgres`, flags, { ...asUser, stdio: ["ignore", log, log] });
    for (const deadline = Date.now() + 120_000; !(await query("select").catch(() => false)); await delay(100))
      if (server.exitCode !== null || Date.now() > deadline)
        throw new Error(`PostgreSQL did not start:\n${readFileSync(join(own, "log"), "utf8").slice(-2_000)}`);
  }
  /** Ends the server without a checkpoint, so that its next start is a crash recovery. */
  async function crash(): Promise<void> {
    if (server.kill("SIGQUIT")) await once(server, "exit");
  }
  process.once("exit", crash);
  await start();
  async function close(): Promise<void> {
    await crash();
    process.off("exit", crash);
    rmSync(own, { recursive: true, force: true });
  }
  return { secret, secretFolder, connect, query, start, crash, close };
}
