/**
 * Specs with one fault each, and the one sentence that reports it. The API server, the planner and offline tools are
 * all tested against this table.
 */
import { invalidChanges } from "./invalid-changes.ts";
import { invalidFields } from "./invalid-fields.ts";
import { invalidRules } from "./invalid-rules.ts";

/** Values by dotted path in the object; a number is a position in a list. */
export type Edits = Readonly<Record<string, unknown>>;

export interface InvalidSpec {
  readonly name: string;
  /** Differences from the quickstart's manifest; `undefined` removes a field. */
  readonly set: Edits;
  /** When present, the object itself is valid, but not as a change of one with these edits. */
  readonly before?: Edits;
  /** `schema`: refused at admission. `planner`: admitted, and reported as a condition. */
  readonly layer: "schema" | "planner";
  /** Dotted path, such as `spec.regions.0.name`; an API server writes `spec.regions[0].name`. */
  readonly field: string;
  readonly message: string;
  /** Part of the API server's own message, where it checks the type or the bounds itself. */
  readonly server?: string;
}

export const invalidSpecs: readonly InvalidSpec[] = [...invalidFields, ...invalidRules, ...invalidChanges];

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
