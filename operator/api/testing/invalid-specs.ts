/**
 * Specs with one fault each, and the one sentence that reports it. The API server, the planner and offline tools are
 * all tested against this table.
 */
import { invalidChanges } from "./invalid-changes.ts";
import { invalidRules } from "./invalid-field-combinations.ts";
import { invalidFields } from "./invalid-fields.ts";
import { invalidObjectStores } from "./invalid-object-stores.ts";
import { invalidPodTemplates } from "./invalid-pod-templates.ts";
import type { Edits, InvalidSpec } from "./invalid-spec-types.ts";

export const invalidSpecs: readonly InvalidSpec[] = [
  ...invalidFields,
  ...invalidRules,
  ...invalidObjectStores,
  ...invalidPodTemplates,
  ...invalidChanges,
].map((each) => ({ layer: "schema", ...each }));

/** Returns a copy of a manifest with some edits. */
export function withEdits(manifest: unknown, edits: Edits): unknown {
  const copy = structuredClone(manifest);
  for (const [path, value] of Object.entries(edits)) {
    const keys = path.split(".");
    const last = keys.pop() ?? "";
    let holder = copy as Record<string, unknown>;
    for (const key of keys) {
      holder[key] ??= {};
      holder = holder[key] as Record<string, unknown>;
    }
    if (value === undefined) delete holder[last];
    else holder[last] = structuredClone(value);
  }
  return copy;
}
