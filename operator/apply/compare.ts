/** Compares API objects as JSON: absent and undefined are equal, and the order of keys does not matter. */
import { compareQuantities } from "../api/cel/quantities.ts";

/**
 * Whether an object contains every desired field. Ignores fields added by other managers, and the API server's
 * normalization: it drops empty strings, lists and objects, writes a resource of `1000m` as `1`, and replaces lone
 * surrogates. It cannot see a field that is no longer desired, so compare owned objects with `isApplied`.
 */
export function contains(actual: unknown, desired: unknown): boolean {
  if (Array.isArray(desired)) {
    const there = actual ?? [];
    return (
      Array.isArray(there) && there.length === desired.length && desired.every((each, i) => contains(there[i], each))
    );
  }
  if (typeof desired !== "object" || desired === null)
    return sameValue(actual, desired) || (desired === "" && actual === undefined);
  if (typeof (actual ?? {}) !== "object") return false;
  const there: Record<string, unknown> = { ...(actual ?? {}) };
  return Object.entries(desired).every(([key, value]) => {
    if (value === undefined) return true;
    if (quantityFields.has(key)) return hasQuantities(there[key], value);
    return atomicFields.has(key) ? sameJson(there[key], value) : contains(there[key], value);
  });
}

/** Fields that Kubernetes treats as one value, and gives no defaults. Whoever adds to one changes whom it selects. */
const atomicFields: ReadonlySet<string> = new Set(["selector", "podSelector", "ingress"]);

/** Fields of Kubernetes types that hold quantities by resource. */
const quantityFields: ReadonlySet<string> = new Set(["requests", "limits"]);

function hasQuantities(found: unknown, wanted: unknown): boolean {
  const there: Record<string, unknown> = { ...(found ?? {}) };
  return Object.entries(wanted ?? {}).every(([resource, quantity]) => {
    const kept = there[resource];
    return kept !== undefined && compareQuantities(String(kept), String(quantity)) === 0;
  });
}

/**
 * Whether two values are equal as a server stores them: it replaces half of a surrogate pair, which a text may end with
 * after it was cut, by U+FFFD.
 */
const sameValue = (a: unknown, b: unknown) =>
  a === b || (typeof a === "string" && typeof b === "string" && a.toWellFormed() === b.toWellFormed());

/** Whether two values are equal in every field. */
export function sameJson(a: unknown, b: unknown): boolean {
  if (sameValue(a, b)) return true;
  if (Array.isArray(a) && Array.isArray(b)) return a.length === b.length && a.every((each, i) => sameJson(each, b[i]));
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return false;
  if (Array.isArray(a) || Array.isArray(b)) return false;
  const left: Record<string, unknown> = { ...a };
  const right: Record<string, unknown> = { ...b };
  return [...new Set([...Object.keys(left), ...Object.keys(right)])].every((key) => sameJson(left[key], right[key]));
}
