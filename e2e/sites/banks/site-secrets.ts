/** Finds the secrets of a devnet site, and searches folders for them. */
import { createPrivateKey } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { secrets } from "../../../operator/kube/kinds.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";

const filesIn = (directory: string) =>
  readdirSync(directory, { recursive: true, withFileTypes: true }).flatMap((entry) =>
    entry.isFile() ? join(entry.parentPath, entry.name) : [],
  );

/** Returns a secret's file and its key material, each as bytes, in hexadecimal and in base64. */
function encodingsOf(content: Buffer): Buffer[] {
  const text = content.toString("latin1").trim();
  const key = text.includes("PRIVATE KEY")
    ? Buffer.from(createPrivateKey(text).export({ format: "jwk" }).d!, "base64url")
    : /^[0-9a-f]{64}$/.test(text)
      ? Buffer.from(text, "hex")
      : content.subarray(0, 32);
  return [content, key].flatMap((bytes) => [
    bytes,
    Buffer.from(bytes.toString("hex")),
    Buffer.from(bytes.toString("base64")),
  ]);
}

/** Returns the encodings of everything private in the site's Secrets and key files, and of its API token, by name. */
export async function secretsOf({ objects, directory, cluster }: Swarm) {
  const found = new Map<string, Buffer[]>();
  for (const { metadata, data } of await objects.list(secrets))
    for (const [key, value] of Object.entries<string>(Object(data)))
      if (!key.endsWith(".crt")) found.set(`${metadata.name}/${key}`, encodingsOf(Buffer.from(value, "base64")));
  for (const file of filesIn(directory))
    if (/\.(key|hex)$/.test(file)) found.set(file, encodingsOf(readFileSync(file)));
  const { token } = JSON.parse(readFileSync(cluster.kubeconfig, "utf8")).users[0].user;
  return found.set("API token", [Buffer.from(token)]);
}

/** Returns the names of the secrets that some file under the directory contains. */
export function findSecrets(directory: string, wanted: ReadonlyMap<string, readonly Buffer[]>): ReadonlySet<string> {
  const found = new Set<string>();
  for (const file of filesIn(directory)) {
    const content = readFileSync(file);
    for (const [name, encodings] of wanted) if (encodings.some((each) => content.includes(each))) found.add(name);
  }
  return found;
}
