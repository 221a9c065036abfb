/** The quickstart's manifest as a fixture. Each call returns a new copy. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { parseValidatorSwarm, type ValidatorSwarm } from "../validator-swarm.ts";

export const quickstartText = readFileSync(join(import.meta.dirname, "../../../manifests/quickstart.yaml"), "utf8");

/** Returns the document as written, untyped, for tests to edit. */
export const readQuickstartDocument = () => parse(quickstartText);

/** Returns the swarm with its defaults. Throws if the manifest is invalid. */
export function readQuickstart(): ValidatorSwarm {
  const parsed = parseValidatorSwarm(quickstartText);
  if (parsed.kind !== "ok") throw new Error(JSON.stringify(parsed.problems));
  return parsed.swarm;
}

/** A swarm's stored object without its spec, as the owner of other objects. */
export const storedSwarm = (name: string, namespace: string) => ({
  apiVersion: "validatorswarm.io/v1alpha1",
  kind: "ValidatorSwarm",
  metadata: { name, namespace, uid: "u", resourceVersion: "1" },
});
