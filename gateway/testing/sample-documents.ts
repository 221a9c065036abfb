/** The shipped sample documents, as fixtures. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

/** The UETR of `first-payment`, to which the other samples refer. */
export const SAMPLE_UETR = "7d1f0c52-3b8e-4a46-9c17-5e2a6b90d4f3";

/** Returns a sample's `Document`, dated today, with all occurrences of texts replaced. Throws if one has none. */
export function sample(name: string, changes: Readonly<Record<string, string>> = {}): string {
  const file = readFileSync(join(import.meta.dirname, `../../manifests/samples/${name}.xml`), "utf8");
  const plain = file.slice(file.indexOf("<Document")).trim().replace(/>\s+</g, "><");
  const changed = Object.entries(changes).reduce((xml, [from, to]) => {
    if (!xml.includes(from)) throw new Error(`${name} has no ${from}`);
    return xml.replaceAll(from, to);
  }, plain);
  return changed.replaceAll("2026-11-23", new Date().toISOString().slice(0, 10));
}
