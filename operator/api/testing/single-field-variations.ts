/** Single-field changes, for tests that check how each of them is validated. */

export interface Variations {
  /** Dotted path with indices, as `withEdits` takes it. */
  readonly path: string;
  /** The present value, then others; `undefined` removes the field. Some do not fit its schema. */
  readonly values: readonly unknown[];
}

/** Returns the variations of a value and of everything inside it. */
export function variationsOf(value: unknown, path: string): readonly Variations[] {
  const inner =
    typeof value === "object" && value !== null
      ? Object.entries(value).flatMap(([name, each]) => variationsOf(each, `${path}.${name}`))
      : [];
  return [{ path, values: [value, ...alternativesTo(value), undefined] }, ...inner];
}

function alternativesTo(value: unknown): readonly unknown[] {
  if (Array.isArray(value)) return [value.toReversed(), value.slice(1)];
  if (typeof value === "number") return [value + 1];
  if (typeof value !== "string") return [];
  const next = value.replace(/.$/, (last) => String.fromCharCode(last.charCodeAt(0) + 1));
  return [enumAlternatives[value] ?? next, ""];
}

/** Alternative values for enum-like strings. */
const enumAlternatives: Readonly<Record<string, string>> = { EUR: "JPY", Byzantine: "Crash" };
