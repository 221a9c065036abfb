/** A swarm's exports and netting agents. */
import { nettingAgents } from "../../operator/kube/kinds.ts";
import { arrayAt, type Kind, numberAt, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { deriveManifest } from "./manifests.ts";
import type { Objects } from "./objects.ts";

/** Creates the sample's agent `retail`, whose key is in the Secret `retail-agent`. `spec`: a merge patch. */
export function createAgent({ name, objects }: { name: string; objects: Objects }, spec: object = {}) {
  return objects.create(nettingAgents, "retail", deriveManifest("extensions/netting-agent", { swarm: name, ...spec }));
}

/** Returns the fields of the status, with the conditions condensed. It is not `ready` until its newest spec is. */
export async function readExtension(objects: Objects, kind: Kind, name: string) {
  const { metadata, status } = await objects.get(kind, name);
  const condition = (type: string) => arrayAt(status, "conditions").find((each) => textAt(each, "type") === type);
  const holds = (type: string) => textAt(condition(type), "status") === "True";
  return {
    state: textAt(status, "state"),
    image: textAt(status, "image"),
    ready: holds("Ready") && numberAt(status, "observedGeneration") === metadata.generation,
    reconciling: holds("Reconciling"),
    stalled: holds("Stalled"),
    reason: textAt(condition("Reconciling"), "reason"),
    message: textAt(condition("Reconciling"), "message"),
  };
}
