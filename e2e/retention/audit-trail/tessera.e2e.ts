import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect } from "vitest";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { temporaryFolder } from "../../../lib/testing/temporary-folder.ts";
import { buildTrail, sampleRecord } from "../../../protocol/audit/testing/trails.ts";
import { install } from "../../../testkit/programs/programs.ts";
import { scenario } from "../../../testkit/scenario.ts";

scenario("Tessera's checker accepts a trail as a transparency log, and detects a changed byte", async () => {
  const folder = temporaryFolder();
  const { files } = buildTrail(Array.from({ length: 70_000 }, (_, i) => sampleRecord(i)));
  for (const [path, bytes] of files) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), bytes);
  }
  // The checker always exits with 0, so its output decides.
  const check = async () => {
    const options = [
      `--storage_url=${pathToFileURL(folder)}/`,
      `--public_key=${folder}/verifier`,
      "--ui=false",
      "-N=8",
    ];
    const { stdout, stderr } = await runProcess(install("tessera-fsck"), options, { timeout: 60_000 });
    return stdout + stderr;
  };
  expect(await check()).toContain("Successfully fsck'd log with size");
  const bundle = join(folder, "tile/entries/100");
  const bytes = readFileSync(bundle);
  bytes.writeUInt8(bytes.readUInt8(1_000) ^ 1, 1_000);
  writeFileSync(bundle, bytes);
  expect(await check()).toContain("fsck failed: failed: tile/0/100");
});
