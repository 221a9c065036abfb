/** `swarm key generate FILE`: writes a key file with an Ed25519 and an ML-DSA-65 key (docs/operations/post-quantum.md#second-keys). */
import { writeFileSync } from "node:fs";
import { generateKeyFile } from "../../lib/keys/hybrid.ts";
import { isDeviceReference, parseReference } from "../../lib/keys/key-reference-parser.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import type { Output } from "../output/output.ts";
import { showPublicKey } from "./public-key.ts";

export async function generateKey(file: string, device: string | undefined, output: Output): Promise<ExitCode> {
  if (device !== undefined && !isDeviceReference(device))
    return output.fail(exitCodes.usage, "--device takes a pkcs11: URI or the ARN of a KMS key.");
  const text = generateKeyFile(device);
  const read = parseReference(text);
  if (read.kind === "invalid") return output.fail(exitCodes.usage, `--device: ${read.reason}.`);
  try {
    writeFileSync(file, text, { flag: "wx", mode: 0o600, flush: true });
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return output.fail(
      exitCodes.usage,
      `${file} ${code === "EEXIST" ? "exists already" : `cannot be written: ${code}`}.`,
    );
  }
  return showPublicKey(file, output);
}
