/** `swarm key prove KEY --chain CHAIN`: prints the proof with which a key becomes a governor's. It needs no cluster. */
import { claimBytes, keyProofLifetimeMs, proveKey } from "../../protocol/ledger/state/governance/key-proof.ts";
import { siteSchema } from "../../protocol/ledger/state/membership/site.ts";
import { type Failed, failed } from "../cluster/api-error-messages.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import type { KeyProofResult } from "./json-output-schemas.ts";
import { signWithKeys } from "./sign-with-keys.ts";

/** `reference`: a key file, or what one can contain. `chain`: an id, or the name of a chain that is not founded yet. */
export async function makeKeyProof(
  reference: string,
  chain: string,
): Promise<({ readonly kind: "proven" } & KeyProofResult) | Failed> {
  if (!/^[0-9a-f]{64}$/.test(chain) && !siteSchema.shape.name.safeParse(chain).success)
    return failed(
      exitCodes.usage,
      "--chain takes a running chain's whole id, or the name of one that is to be founded.",
    );
  const expiresAt = Date.now() + keyProofLifetimeMs;
  const signed = await signWithKeys([reference], (key) => claimBytes({ chain, key, expiresAt }));
  if (signed.kind === "failed") return signed;
  const { key, sign } = signed.signers[0]!;
  const proof = proveKey({ chain, key, expiresAt }, sign);
  return { kind: "proven", publicKey: key, expiresAt: new Date(expiresAt).toISOString(), proof };
}

export async function showKeyProof(reference: string, chain: string, output: Output): Promise<ExitCode> {
  const made = await makeKeyProof(reference, chain);
  if (made.kind === "failed") return output.fail(made.code, made.reason);
  const { publicKey, expiresAt, proof } = made;
  if (output.json) {
    writeJson(output, { publicKey, expiresAt, proof } satisfies KeyProofResult);
    return exitCodes.ok;
  }
  output.error(`With this proof, the key ${publicKey} can become a governor of ${chain} until ${expiresAt}.`);
  output.line(proof);
  return exitCodes.ok;
}
