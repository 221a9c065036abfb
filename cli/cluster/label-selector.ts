import { arrayAt, isRecord, textAt } from "../../operator/kube/object-types-and-accessors.ts";

/** Evaluates `matchLabels` and `matchExpressions`. An empty selector matches everything, a missing one nothing. */
export function matchesSelector(selector: unknown, labels: Readonly<Record<string, string>>): boolean {
  if (!isRecord(selector)) return false;
  const { matchLabels } = selector;
  if (isRecord(matchLabels) && !Object.entries(matchLabels).every(([key, value]) => labels[key] === value))
    return false;
  return arrayAt(selector, "matchExpressions").every((rule) => {
    const value = labels[textAt(rule, "key")];
    const values = arrayAt(rule, "values");
    switch (textAt(rule, "operator")) {
      case "In":
        return value !== undefined && values.includes(value);
      case "NotIn":
        return value === undefined || !values.includes(value);
      case "Exists":
        return value !== undefined;
      case "DoesNotExist":
        return value === undefined;
      default:
        return false;
    }
  });
}
