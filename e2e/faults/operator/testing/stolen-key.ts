/** Simulates an attacker who has read a validator's volume and signs with its key. */
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { createClient } from "@connectrpc/connect";
import { createValidatorTransport } from "../../../../client/transport.ts";
import { createSession } from "../../../../lib/net/http2-session.ts";
import type { StoredObject } from "../../../../operator/kube/object-types-and-accessors.ts";
import { portAddress } from "../../../../operator/objects/pod.ts";
import { digest } from "../../../../protocol/consensus/types.ts";
import { blsSigner } from "../../../../protocol/crypto/bls.ts";
import { AdminService } from "../../../../protocol/proto/validator/v1/validator_pb.js";
import { equivocationOf } from "../../../../validator/driver/testing/governance-transactions.ts";
import { createNodeDisk } from "../../../../validator/storage/file-system-disk.ts";
import { loadSecret } from "../../../../validator/storage/private-payload-encryption.ts";

/** Signs votes for two blocks in one view with the volume's key, and returns the evidence of it. */
export async function equivocate(volume: string, chain: string): Promise<Uint8Array> {
  const path = join(volume, "identity/bls.key");
  const key = await loadSecret(createNodeDisk(volume), path, false, () => new Uint8Array());
  if (key.kind === "fault") throw new Error(`${path}: ${key.fault.message}`);
  return equivocationOf(blsSigner(key.secret), digest(chain)).bytes;
}

/** Submits evidence to a devnet validator, and resolves when that validator has executed it. */
export async function submitEvidence(pod: StoredObject, transaction: Uint8Array): Promise<void> {
  const url = `http://${portAddress(pod, "rpc")}`;
  const session = createSession(url, () => ({}));
  const admin = createClient(AdminService, createValidatorTransport(url, session, 2 ** 20));
  try {
    // No call reports the outcome of evidence, but it is accepted only until it has been executed.
    for (;;) await admin.submitGovernance({ transaction }).then(() => delay(50));
  } catch (error) {
    if (!String(error).includes("its turn has passed")) throw error;
  } finally {
    session.end();
  }
}
