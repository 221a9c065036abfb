import { readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { watchSyncs } from "../../lib/testing/fsync-spy.ts";
import { runProcess } from "../../lib/testing/run-process.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { makeAuditorKeys } from "./auditor-key-folder.ts";

test("an auditor's keys are created once a full disk has space again", async () => {
  const folder = temporaryFolder();
  const swarm = join(import.meta.dirname, "../main.ts");
  // Files can be created, but not written.
  const full = ["-c", 'ulimit -f 0; exec "$0" "$@"', process.execPath, swarm, "audit", "keys", folder];
  const { code, stderr } = await runProcess("sh", full, { env: { ...process.env, XDG_CACHE_HOME: folder } });
  expect(code).not.toBe(0);
  expect(stderr).toContain("EFBIG");
  expect(readdirSync(folder)).not.toContain("ed25519.key");
  await makeAuditorKeys(folder);
  expect(readdirSync(folder)).toContain("auditor.pub");
});

test("an auditor's private keys survive a power cut, because trails sealed to a lost key are lost too", async () => {
  const root = temporaryFolder();
  const unsynced = await watchSyncs(root);
  await makeAuditorKeys(join(root, "keys"));
  expect(unsynced().filter((path) => !path.endsWith(".pub"))).toEqual([]);
});
