import { Client } from "pg";
import { trustedAuthorities } from "../../lib/net/outgoing/trust.ts";
import type { PostgresConfig } from "../config.ts";
import { readSecretKey } from "../secret-folder.ts";
import { SinkRefusedError } from "../sink.ts";
import type { Database } from "./database.ts";

const connectTimeoutMs = 10_000;
const queryTimeoutMs = 120_000;

/** Connects with the Secret's present content. The URI's parameters are ignored: `sslmode` would override `tls`. */
export async function connectPostgres({ secretFolder, tls }: PostgresConfig): Promise<Database> {
  const read = (key: string) => readSecretKey(secretFolder, key);
  const uri = URL.parse(read("uri") ?? "");
  if (!uri || !/^postgres(ql)?:$/.test(uri.protocol))
    throw new SinkRefusedError("the Secret needs the key uri, as postgresql://USER:PASSWORD@HOST:PORT/DATABASE");
  // The rest of such a password would be read as host or database, which errors name.
  if (`${uri.pathname}${uri.search}${uri.hash}`.includes("@"))
    throw new SinkRefusedError("percent-encode the characters @ / ? # in the password and parameters of the uri");
  const host = uri.hostname.replace(/^\[|\]$/g, "");
  const client = new Client({
    host,
    port: Number(uri.port || 5432),
    database: decodeURIComponent(uri.pathname.slice(1)),
    user: read("username") ?? decodeURIComponent(uri.username),
    password: read("password") ?? decodeURIComponent(uri.password),
    ssl: tls && { host, ca: read("ca.crt") ?? trustedAuthorities(), cert: read("tls.crt"), key: read("tls.key") },
    application_name: "validator-swarm-exporter",
    connectionTimeoutMillis: connectTimeoutMs,
    query_timeout: queryTimeoutMs,
    keepAlive: true,
  });
  // The next query reports a connection that was lost while idle.
  client.on("error", () => {});
  async function close(): Promise<void> {
    // An orderly end waits for the server, which may be unreachable.
    const timer = setTimeout(() => client.connection.stream.destroy(), connectTimeoutMs);
    await client.end().finally(() => clearTimeout(timer));
  }
  await client.connect().catch(async (error: unknown) => {
    await close();
    throw error;
  });
  return { query: (sql, values) => client.query<never>(sql, values), exec: (sql) => client.query(sql), close };
}
