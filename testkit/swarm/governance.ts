/** Changes a chain as its governors and banks do: with the CLI. */
import assert from "node:assert/strict";
import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { governorSeed, publicKeyOf } from "./governor-keys.ts";
import type { Swarm } from "./swarm.ts";

export { governorSeed, publicKeyOf };

/** For `spec.genesis.governance`. `launchSwarm` adds its proof. */
export const oneGovernor = { threshold: 1, keys: [publicKeyOf(governorSeed)] };

/** Runs `swarm governance propose` or `swarm governance order` with a change: a document or its text. `seed`: hexadecimal. */
export async function signChange(
  swarm: Swarm,
  command: "propose" | "order",
  seed: string,
  change: object | string,
  ...flags: readonly string[]
) {
  await swarm.waitForStatus("the governance set", ({ governance }) => Boolean(governance));
  const folder = mkdtempSync(join(swarm.directory, "change-"));
  const keyFile = join(folder, "key.hex");
  const changeFile = join(folder, "change.yaml");
  writeFileSync(keyFile, seed, { mode: 0o600 });
  writeFileSync(changeFile, typeof change === "string" ? change : JSON.stringify(change));
  return swarm.cli("governance", command, swarm.name, "--sign", keyFile, "-f", changeFile, ...flags);
}

/** Proposes a change to a swarm with `oneGovernor`. Rejects unless it is granted. */
export async function govern(swarm: Swarm, change: object | string): Promise<void> {
  const { code, stdout, stderr } = await signChange(swarm, "propose", governorSeed, change);
  assert(code === 0 && stdout.includes("granted"), stdout + stderr);
}
