/** Reads wrapping keys from a key file, and from `FILE.previous` during a rotation. Either may name a device. */
import { readFile } from "node:fs/promises";
import { deriveSecret } from "./derived-secret.ts";
import { parseReference } from "./key-reference-parser.ts";
import { createKeyring } from "./keyring.ts";
import { publicWrappingKeys, type WrappingKey, type WrappingKeys, wrappingKeyId } from "./wrapping.ts";

/** The reason names the file, and contains no secret. Trying again later is always safe. */
type Failed = { readonly kind: "failed"; readonly reason: string };

export type WrappingKeysRead =
  /** `problem`: why one of the two files cannot be used; otherwise "". */
  { readonly kind: "ok"; readonly keys: WrappingKeys; readonly problem: string } | Failed;

type KeyRead = { readonly kind: "ok"; readonly key: WrappingKey } | Failed;

const label = Buffer.from("validator-swarm/v1/wrapping-key");

/**
 * Returns a function that reads the files anew. Once a device has answered, it is not asked again for the same file.
 * Without a file it returns the key that protects nothing.
 */
export function createWrappingKeyReader(file: string | undefined): () => Promise<WrappingKeysRead> {
  if (file === undefined) return async () => ({ kind: "ok", keys: publicWrappingKeys, problem: "" });
  let known: readonly WrappingKey[] = [];

  async function read(path: string): Promise<KeyRead | undefined> {
    const text = await readFile(path, "utf8").catch(() => undefined);
    if (text === undefined) return undefined;
    const key = known.find(({ id }) => id === wrappingKeyId(text));
    const opened = key ? ({ kind: "ok", key } as const) : await openKey(text);
    return opened.kind === "ok" ? opened : { kind: "failed", reason: `${path}: ${opened.reason}` };
  }

  return async () => {
    const [current, previous] = await Promise.all([read(file), read(`${file}.previous`)]);
    known = [current, previous].flatMap((each) => (each?.kind === "ok" ? [each.key] : []));
    if (!current) return { kind: "failed", reason: `${file} cannot be read` };
    // A rotation to a key that cannot be reached yet must not lock volumes that the previous one opens.
    if (current.kind === "failed")
      return previous?.kind === "ok" ? { kind: "ok", keys: [previous.key], problem: current.reason } : current;
    const problem = previous?.kind === "failed" ? previous.reason : "";
    return { kind: "ok", keys: [current.key, ...known.slice(1)], problem };
  };
}

async function openKey(text: string): Promise<KeyRead> {
  const parsed = parseReference(text);
  if (parsed.kind === "invalid") return { kind: "failed", reason: parsed.reason };
  const keyring = createKeyring();
  try {
    const opened = await keyring.open(parsed.reference);
    if (opened.kind === "failed") return opened;
    const derived = await deriveSecret(parsed.reference, opened.signer, label);
    if (derived.kind === "failed") return derived;
    return { kind: "ok", key: { id: wrappingKeyId(text), secret: derived.secret } };
  } finally {
    keyring.close();
  }
}
