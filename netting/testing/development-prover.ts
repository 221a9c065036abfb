/** The real prover with keys from a single party, cached in `.cache/netting/`. Needs Go. */
import { execFile } from "node:child_process";
import { hash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { buildProver, proverSources } from "../build-prover.ts";
import type { ProverPaths } from "../prover-process.ts";

const cache = join(import.meta.dirname, "../../.cache/netting");

/** New keys take half a second of CPU for each slot. */
export async function developmentProver(slots = 16): Promise<ProverPaths> {
  const circuit = Buffer.concat(["circuit.go", "go.sum"].map((name) => readFileSync(join(proverSources, name))));
  const program = join(cache, "netting-prover");
  const keys = join(cache, `keys-${hash("sha256", circuit).slice(0, 12)}-${slots}`);
  await buildProver(program);
  if (!existsSync(join(keys, "verifying.key")))
    await promisify(execFile)(program, ["insecure-setup", keys, `${slots}`]);
  return { program, keys };
}
