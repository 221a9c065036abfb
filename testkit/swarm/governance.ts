/** Changes a chain as its governors and banks do: with the CLI. */
import assert from "node:assert/strict";
import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { keyFileSigner } from "../../lib/keys/hybrid.ts";
import { readSeed } from "../../operator/apply/read-key-secrets.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { keyOfProof } from "../../protocol/ledger/state/governance/key-proof.ts";
import { keyProofOf } from "../../protocol/ledger/testing/chain.ts";
import type { Swarm } from "./swarm.ts";

export const governorSeed = "09".repeat(32);
export const publicKeyOf = (seed: string): string => readSeed(seed)!.publicKey;
/** For `spec.genesis.governance`. `launchSwarm` adds its proof. */
export const oneGovernor = { threshold: 1, keys: [publicKeyOf(governorSeed)] };

/** Returns a governor's proof for a chain's id or name. `keyFile`: the text of a key file, such as a seed. */
export function proveKeyFile(keyFile: string, chain: string): string {
  const { publicKey, sign } = keyFileSigner(keyFile);
  return keyProofOf(chain, toHex(publicKey), sign);
}

/** Adds the proof of `governorSeed` to a manifest's `genesis.governance`, if that names its key. */
export function addGovernorsProof(chain: string, governance: { keys?: string[]; proofs?: string[] } = {}): void {
  const key = publicKeyOf(governorSeed);
  if (!governance.keys?.includes(key)) return;
  const others = governance.proofs?.filter((proof) => keyOfProof(proof) !== key) ?? [];
  governance.proofs = [...others, proveKeyFile(governorSeed, chain)];
}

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
