/**
 * `swarm key public KEY`: prints the public key to register on the chain, and proves that this machine can sign with
 * it.
 */
import { bytesToHex } from "@noble/hashes/utils.js";
import { createKeyring } from "../../lib/keys/keyring.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import type { PublicKeyResult } from "./json-output-schemas.ts";

export async function showPublicKey(key: string, output: Output): Promise<ExitCode> {
  const keyring = createKeyring();
  try {
    const opened = await keyring.openArgument(key);
    // A device may show a key but refuse to sign with it.
    const signed = opened.kind === "opened" ? await opened.signer.sign(new Uint8Array(32)) : opened;
    if (opened.kind === "failed" || signed.kind === "failed")
      return output.fail(exitCodes.usage, `The key cannot be used: ${signed.kind === "failed" ? signed.reason : ""}.`);
    const publicKey = bytesToHex(opened.signer.publicKey);
    if (output.json) writeJson(output, { publicKey } satisfies PublicKeyResult);
    else output.line(publicKey);
    return exitCodes.ok;
  } finally {
    keyring.close();
  }
}
