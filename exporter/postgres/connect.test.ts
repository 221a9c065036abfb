import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { connectPostgres } from "./connect.ts";

test.each(["/", "?", "#"])("no part of a password with an unencoded %s is taken for the host", async (character) => {
  const secretFolder = mkdtempSync(join(tmpdir(), "secret-"));
  onTestFinished(() => rmSync(secretFolder, { recursive: true }));
  writeFileSync(join(secretFolder, "uri"), `postgresql://books:a@localhost${character}b@127.0.0.1:1/books`);
  await expect(connectPostgres({ secretFolder, schema: "swarm", tls: true })).rejects.toThrow("percent-encode");
});
