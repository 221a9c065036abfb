/** The quickstart manifest as a user applies it to a cluster. */
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { ed25519Signer } from "../../../lib/keys/ed25519.ts";
import { arrayAt, isRecord, type JsonRecord } from "../../../operator/kube/object-types-and-accessors.ts";

const root = join(import.meta.dirname, "../../..");

/** Loads the manifest and adds the institutions' public keys; institutions keep the private keys. */
export function loadQuickstartManifest(): JsonRecord {
  const manifest: unknown = parse(readFileSync(join(root, "manifests/quickstart.yaml"), "utf8"));
  // These suites run no Deployments, and former validators would wait for the archiver.
  const { archive: _, ...spec } = isRecord(manifest) && isRecord(manifest["spec"]) ? manifest["spec"] : {};
  const genesis = isRecord(spec["genesis"]) ? spec["genesis"] : {};
  const withKey = (each: unknown) => {
    const key = Buffer.from(ed25519Signer(randomBytes(32)).publicKey).toString("hex");
    return isRecord(each) ? { ...each, key } : each;
  };
  const institutions = arrayAt(genesis, "institutions").map(withKey);
  const delegate = withKey(genesis["delegate"]);
  return {
    ...(isRecord(manifest) ? manifest : {}),
    spec: { ...spec, genesis: { ...genesis, institutions, delegate } },
  };
}
