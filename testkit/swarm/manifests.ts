/** The shipped manifests, from which tests derive theirs. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { mergePatch } from "../../devnet/api-server/json.ts";

/** The quickstart's banks. */
export const frankfurt = "QSWADEFFXXX";
export const newYork = "QSWBUS33XXX";
export const singapore = "QSWCSGSGXXX";
export const stockholm = "QSWDSESSXXX";

export const manifestPath = (name: string) => join(import.meta.dirname, `../../manifests/${name}.yaml`);

/** Returns the document of `manifests/NAME.yaml`, unchecked. */
export const readManifest = (name: string) => parse(readFileSync(manifestPath(name), "utf8"));

/** Returns a copy of the manifest, with a merge patch applied to its spec. */
export function deriveManifest(manifest: string | object, spec: object) {
  const copy = (value: object) => JSON.parse(JSON.stringify(value));
  const derived = typeof manifest === "string" ? readManifest(manifest) : copy(manifest);
  derived.spec = mergePatch(derived.spec, copy(spec));
  return derived;
}
