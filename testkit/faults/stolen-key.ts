/** An attacker who has read a validator's volume and its wrapping key, and signs with its key. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { connectValidator } from "../../client/connect.ts";
import { type WrappingKeys, wrappingKeyOfSeed } from "../../lib/keys/wrapping.ts";
import { secrets } from "../../operator/kube/kinds.ts";
import { wrappingKeyFiles } from "../../operator/objects/mounts.ts";
import { operatorSubject, wrappingKeySecret } from "../../operator/objects/names.ts";
import { digest } from "../../protocol/consensus/types.ts";
import { blsSigner } from "../../protocol/crypto/bls.ts";
import { equivocationOf } from "../../validator/driver/testing/governance-transactions.ts";
import { createNodeDisk } from "../../validator/storage/file-system-disk.ts";
import { keyFiles, loadSecret } from "../../validator/storage/key-files.ts";
import type { Validator } from "../swarm/pods.ts";
import type { Swarm } from "../swarm/swarm.ts";
import { eventually } from "../wait.ts";

/** Reads the key that the operator has generated for the swarm's volumes. */
export async function readWrappingKeys({ objects, name }: Pick<Swarm, "objects" | "name">): Promise<WrappingKeys> {
  const text = await objects.read(secrets, wrappingKeySecret(name), wrappingKeyFiles.current);
  return [wrappingKeyOfSeed(Buffer.from(text.trim(), "hex"))];
}

/** Signs votes for two blocks in one view with the victim's key. Resolves when the chain has executed the evidence. */
export async function equivocate(swarm: Swarm, victim: Validator): Promise<void> {
  const path = join(victim.volume(), keyFiles.bls);
  const key = await loadSecret(createNodeDisk(victim.volume()), path, await readWrappingKeys(swarm));
  if (key.kind === "fault") throw new Error(`${path}: ${key.fault.message}`);
  const transaction = equivocationOf(blsSigner(key.secret), digest(swarm.view.endpoints.chainId)).bytes;
  const tls = await swarm.issue(operatorSubject);
  const { url } = swarm.validators().find(({ seat }) => seat !== victim.seat)!;
  using witness = connectValidator(url, { tls: () => tls });
  // No call reports the outcome of evidence, but it is accepted only until it has been executed.
  await eventually(() => assert.rejects(witness.admin.submitGovernance({ transaction }), /its turn has passed/));
}
