/** The keys that a command line names. */
import { createKeyring } from "../../lib/keys/keyring.ts";
import type { Signer } from "../../lib/keys/signer.ts";
import type { RecoverySigner } from "../../protocol/checkpoint/recovery-statement.ts";
import { type Failed, failed } from "../cluster/api-error-messages.ts";
import { exitCodes } from "../output/exit-codes.ts";

class KeyError extends Error {}

/** Opens the keys for `use`. Fails if one cannot be opened, or does not sign. */
export async function withSigners<Result>(
  keys: readonly string[],
  use: (signers: readonly RecoverySigner[]) => Promise<Result>,
): Promise<Result | Failed> {
  const keyring = createKeyring();
  try {
    const signers = await Array.fromAsync(keys, async (key) => {
      const opened = await keyring.openArgument(key);
      if (opened.kind === "failed") throw new KeyError(opened.reason);
      return { publicKey: opened.signer.publicKey, sign: (bytes: Uint8Array) => signWith(opened.signer, bytes) };
    });
    return await use(signers);
  } catch (error) {
    if (!(error instanceof KeyError)) throw error;
    return failed(exitCodes.usage, `Nothing was signed: ${error.message}.`);
  } finally {
    keyring.close();
  }
}

async function signWith(signer: Signer, bytes: Uint8Array): Promise<Uint8Array> {
  const signed = await signer.sign(bytes);
  if (signed.kind === "failed") throw new KeyError(signed.reason);
  return signed.signature;
}
