/** Runs the scripts of roles in docs/integration/exports.md, as they are written there. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { readSections } from "../../../testkit/docs/command-runner.ts";
import { install } from "../../../testkit/programs/programs.ts";
import type { PostgresServer } from "../../../testkit/servers/postgres.ts";

/** What is typed at each prompt for a password. */
export const password = "right-word";

export const uriOf = (postgres: PostgresServer, role: string, database = "books"): string =>
  `postgresql://${role}:${password}@${new URL(postgres.secret.uri).host}/${database}`;

/** `uri`: the administrator's. Rejects with psql's message at the first error. */
export async function createRoles(of: "exporter" | "readers", uri: string): Promise<void> {
  const section = readSections("integration/exports.md").find(({ link }) => link.endsWith("#create-the-roles"));
  const [exporter, readers] = section?.text.match(/(?<=^```sql\n).*?(?=^```$)/gms) ?? [];
  assert(exporter && readers, "the page lacks a script");
  // Without a terminal, psql reads the answers to its prompts from the next lines.
  const typed = { exporter, readers }[of].replace(/^\\password .*\n/gm, `$&${password}\n${password}\n`);
  const psql = spawn(install("psql"), ["--no-psqlrc", "--quiet", "--set=ON_ERROR_STOP=1", uri], { detached: true });
  psql.stdin.end(typed);
  const [errors, [code]] = await Promise.all([text(psql.stderr), once(psql, "close")]);
  // A grant that the administrator may not make is only a warning.
  assert(code === 0 && !errors.includes("WARNING"), errors);
}
