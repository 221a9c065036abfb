/** An attacker who has read a validator's volume and signs with its key. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { connectValidator } from "../../client/connect.ts";
import { operatorSubject } from "../../operator/objects/names.ts";
import { digest } from "../../protocol/consensus/types.ts";
import { blsSigner } from "../../protocol/crypto/bls.ts";
import { equivocationOf } from "../../validator/driver/testing/governance-transactions.ts";
import { createNodeDisk } from "../../validator/storage/file-system-disk.ts";
import { loadSecret } from "../../validator/storage/private-payload-encryption.ts";
import type { Validator } from "../swarm/pods.ts";
import type { Swarm } from "../swarm.ts";
import { eventually } from "../wait.ts";

/** Signs votes for two blocks in one view with the victim's key. Resolves when the chain has executed the evidence. */
export async function equivocate(swarm: Swarm, victim: Validator): Promise<void> {
  const path = join(victim.volume(), "identity/bls.key");
  const key = await loadSecret(createNodeDisk(victim.volume()), path, false, () => new Uint8Array());
  if (key.kind === "fault") throw new Error(`${path}: ${key.fault.message}`);
  const transaction = equivocationOf(blsSigner(key.secret), digest(swarm.view.endpoints.chainId)).bytes;
  const tls = await swarm.issue(operatorSubject);
  const { url } = swarm.validators().find(({ seat }) => seat !== victim.seat)!;
  using witness = connectValidator(url, { tls: () => tls });
  // No call reports the outcome of evidence, but it is accepted only until it has been executed.
  await eventually(() => assert.rejects(witness.admin.submitGovernance({ transaction }), /its turn has passed/));
}
