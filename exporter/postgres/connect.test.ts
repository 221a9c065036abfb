import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { connectPostgres } from "./connect.ts";

test.each(["/", "?", "#"])("no part of a password with an unencoded %s is taken for the host", async (character) => {
  const secretFolder = temporaryFolder();
  writeFileSync(join(secretFolder, "uri"), `postgresql://books:a@localhost${character}b@127.0.0.1:1/books`);
  await expect(connectPostgres({ secretFolder, schema: "swarm", tls: true })).rejects.toThrow("percent-encode");
});
