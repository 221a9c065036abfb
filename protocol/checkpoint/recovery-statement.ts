/** The file with a recovery statement, by which a chain's governance set allows one genesis to continue the chain. */

import { z } from "zod";
import { parseUnambiguousJson } from "../../lib/json.ts";
import { toHex } from "../codec/binary-reader-writer.ts";
import { signatureSchema } from "../codec/signature.ts";
import { type Recovery, recoveryBytes } from "../ledger/restore/disaster-recovery.ts";
import { maxSites } from "../ledger/state/membership/site.ts";

const hex = (bytes: number) => z.string().regex(new RegExp(`^[0-9a-f]{${2 * bytes}}$`));

const recoverySchema = z.strictObject({
  genesis: hex(32),
  signatures: z.array(z.strictObject({ key: hex(32), signature: signatureSchema })).max(maxSites),
});

export interface RecoverySigner {
  readonly publicKey: Uint8Array;
  /** Returns a signature. Rejects when the key cannot be used. */
  readonly sign: (bytes: Uint8Array) => Uint8Array | Promise<Uint8Array>;
}

/** `genesis`: the new chain's id. */
export async function signRecovery(genesis: string, signers: readonly RecoverySigner[]): Promise<Recovery> {
  const signatures = await Array.fromAsync(signers, async ({ publicKey, sign }) => ({
    key: toHex(publicKey),
    signature: toHex(await sign(recoveryBytes(genesis))),
  }));
  return { genesis, signatures };
}

/** Returns undefined when the text is not a signed statement. */
export function parseRecovery(text: string): Recovery | undefined {
  return recoverySchema.safeParse(parseUnambiguousJson(text)).data;
}
