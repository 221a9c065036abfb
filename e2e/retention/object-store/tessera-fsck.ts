/**
 * Verifies a trail with Tessera's checker, which has to accept it as a transparency log and to detect a changed byte.
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { runProcess } from "../../../lib/testing/run-process.ts";
import { buildTrail, sampleRecord } from "../../../protocol/audit/testing/trails.ts";
import { install } from "../../../testkit/programs.ts";

export async function testTesseraFsck(directory: string): Promise<string> {
  const folder = join(directory, "trail");
  const { files } = buildTrail(Array.from({ length: 70_000 }, (_, i) => sampleRecord(i)));
  for (const [path, bytes] of files) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), bytes);
  }
  // The checker always exits with 0, so its output decides.
  const check = async () => {
    const options = [`--storage_url=${pathToFileURL(folder)}/`, `--public_key=${folder}/verifier`, "--ui=false"];
    const { stdout, stderr } = await runProcess(install("tessera-fsck"), options, { timeout: 60_000 });
    return /Successfully fsck'd log with size \d+/.exec(stdout + stderr)?.[0];
  };
  const intact = await check();
  const bundle = join(folder, "tile/entries/100");
  const bytes = readFileSync(bundle);
  bytes.writeUInt8(bytes.readUInt8(1_000) ^ 1, 1_000);
  writeFileSync(bundle, bytes);
  const changed = await check();
  if (intact === undefined || changed !== undefined) throw new Error(`whole: ${intact}; changed: ${changed}`);
  return intact;
}
