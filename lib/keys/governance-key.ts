/** Governance keys given on a command line. */
import { bytesToHex } from "@noble/hashes/utils.js";
import type { Keyring } from "./keyring.ts";

/**
 * Opens a key of the governance set: `POSITION:KEY`, from 0, or only the key if `governing` lists the set's public keys
 * in hexadecimal. Rejects with a message for the user.
 */
export async function openGovernanceKey(keyring: Keyring, text: string, governing: readonly string[] = []) {
  const [, position, name = ""] = /^(?:(\d+):)?(.*)$/s.exec(text) ?? [];
  if (position === undefined && governing.length === 0)
    throw new Error("A key is given as its position in the governance set, from 0, and its file: 0:seed.hex");
  const opened = await keyring.openArgument(name);
  if (opened.kind === "failed") throw new Error(opened.reason);
  const key = position === undefined ? governing.indexOf(bytesToHex(opened.signer.publicKey)) : Number(position);
  if (key < 0) throw new Error(`${name} is none of the ${governing.length} that govern the chain`);
  return {
    key,
    async sign(bytes: Uint8Array): Promise<Uint8Array> {
      const signed = await opened.signer.sign(bytes);
      if (signed.kind === "failed") throw new Error(signed.reason);
      return signed.signature;
    },
  };
}
