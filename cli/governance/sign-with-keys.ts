/** Signs with keys in files or devices (lib/keys/key-reference-parser.ts). */
import { bytesToHex } from "@noble/hashes/utils.js";
import { createKeyring } from "../../lib/keys/keyring.ts";
import type { GovernanceTransaction } from "../../protocol/consensus/types.ts";
import type { Action } from "../../protocol/ledger/state/governance/action.ts";
import { parseTransaction, type Signer } from "../../protocol/ledger/state/governance/transaction.ts";
import { type Failed, failed } from "../cluster/api-error-messages.ts";
import { exitCodes } from "../output/exit-codes.ts";

/** Returns one finished signature for each distinct key. `bytesFor` gets the public key, and may reject it. */
export async function signWithKeys(
  references: readonly string[],
  bytesFor: (key: string) => Uint8Array | Failed,
): Promise<{ readonly kind: "signed"; readonly signers: readonly Signer[] } | Failed> {
  const unusable = (reason: string) => failed(exitCodes.usage, `The key cannot be used: ${reason}.`);
  const signers = new Map<string, Signer>();
  const keyring = createKeyring();
  try {
    for (const reference of references) {
      const opened = await keyring.openArgument(reference);
      if (opened.kind === "failed") return unusable(opened.reason);
      const key = bytesToHex(opened.signer.publicKey);
      const bytes = bytesFor(key);
      if ("kind" in bytes) return bytes;
      const signed = await opened.signer.sign(bytes);
      if (signed.kind === "failed") return unusable(signed.reason);
      signers.set(key, { key, sign: () => signed.signature });
    }
    return { kind: "signed", signers: [...signers.values()] };
  } finally {
    keyring.close();
  }
}

/**
 * Builds a transaction that one key signs. Devices sign asynchronously, so `build` runs twice, first for a draft with
 * the bytes to sign. `review` gets the public key and the draft's action before the key signs, and may reject them.
 */
export async function signTransaction(
  reference: string,
  build: (signer: Signer) => GovernanceTransaction,
  review?: (key: string, action: Action) => Failed | undefined,
): Promise<{ readonly kind: "signed"; readonly bytes: Uint8Array } | Failed> {
  const signed = await signWithKeys([reference], (key) => {
    const draft = parseTransaction(build({ key, sign: () => new Uint8Array(64) }).bytes);
    if (draft.kind === "refused") return failed(exitCodes.usage, `The change cannot be signed: ${draft.error.reason}.`);
    return review?.(key, draft.value.action) ?? draft.value.signedBytes;
  });
  return signed.kind === "failed" ? signed : { kind: "signed", bytes: build(signed.signers[0]!).bytes };
}
