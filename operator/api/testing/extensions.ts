/** An export and a netting agent as their builders get them. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { checkExtension, type ExtensionApi } from "../extension.ts";

/** Returns the document of the kind's sample in `manifests/extensions/`. `spec` replaces fields of its spec. */
export function readSample(kind: ExtensionApi<unknown>["kind"], spec: object = {}) {
  const file = kind === "SwarmExport" ? "export.yaml" : "netting-agent.yaml";
  const document = parse(readFileSync(join(import.meta.dirname, "../../../manifests/extensions", file), "utf8"));
  return JSON.parse(JSON.stringify({ ...document, spec: { ...document.spec, ...spec } }));
}

/** Throws if the changed sample is invalid. */
export function sampleExtension<Spec>(api: ExtensionApi<Spec>, spec: object = {}) {
  const document = readSample(api.kind, spec);
  const checked = checkExtension(api, document);
  if (checked.kind === "invalid") throw new Error(JSON.stringify(checked.problems));
  const metadata = { ...document.metadata, namespace: "bank", uid: "e", resourceVersion: "1" };
  return { object: { ...document, metadata }, spec: checked.spec, image: "extensions" };
}
