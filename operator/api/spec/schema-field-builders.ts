/**
 * Building blocks of a spec's schema. Each has what the CRD needs in addition to zod's checks: a rule about text
 * becomes a CEL rule with the same sentence, because an API server's message about a `pattern` does not say how to fix
 * it.
 */
import { z } from "zod";
import { satisfies } from "../cel/evaluate.ts";
import { maxQuantityLength, quantityPattern } from "../cel/quantities.ts";

/** Metadata of a schema that the CRD generator reads. */
interface CrdMeta {
  readonly "x-kubernetes-list-type"?: "map" | "set" | "atomic";
  readonly "x-kubernetes-list-map-keys"?: readonly string[];
  readonly "x-kubernetes-preserve-unknown-fields"?: true;
  readonly "x-kubernetes-int-or-string"?: true;
  readonly "x-kubernetes-validations"?: readonly {
    readonly rule: string;
    readonly message: string;
    readonly fieldPath?: string;
  }[];
  readonly pattern?: string;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly maxLength?: number;
  readonly maxProperties?: number;
}

/**
 * Text that matches a regular expression. `requirement` describes it, such as "must be upper-case". `condition` is CEL
 * over `self` for what a regular expression cannot express.
 */
export function text(regex: RegExp, maxLength: number, requirement: string, condition?: string) {
  const matches = `self.matches(${celText(regex.source)})`;
  const meta: CrdMeta = {
    maxLength,
    "x-kubernetes-validations": [
      { rule: condition ? `${matches} && ${condition}` : matches, message: toSentence(requirement) },
    ],
  };
  // The length is checked first, so that the expression never runs on text of unlimited length.
  return z
    .string()
    .refine(
      (value) => value.length <= maxLength && regex.test(value) && (!condition || satisfies(value, condition)),
      requirement,
    )
    .meta({ ...meta });
}

/** Any text up to a length in code points, which is how an API server counts. */
export function anyText(maxLength: number) {
  const fits = (value: string) =>
    value.length <= maxLength || (value.length <= 2 * maxLength && [...value].length <= maxLength);
  return z.string().refine(fits, `must have at most ${maxLength} characters`).meta({ maxLength });
}

/**
 * Adds rules to an object, for zod and for the CRD. Each is CEL over `self`, and is reported at its `field`, or
 * at the object if that is "".
 */
export function withFieldRules<Schema extends z.ZodObject>(
  schema: Schema,
  rules: readonly { readonly field: string; readonly cel: string; readonly message: string }[],
): Schema {
  const meta: CrdMeta = {
    "x-kubernetes-validations": rules.map(({ field, cel, message }) => ({
      rule: cel,
      message,
      ...(field && { fieldPath: `.${field}` }),
    })),
  };
  return schema
    .superRefine((value, context) => {
      for (const { field, cel, message } of rules)
        if (!satisfies(value, cel)) context.addIssue({ code: "custom", path: field ? [field] : [], message });
    })
    .meta({ ...meta });
}

/** A list whose entries are identified by some of their fields; duplicates are refused. */
export function listMap<Entry extends z.ZodObject>(entry: Entry, keys: readonly string[], maxItems: number) {
  const meta: CrdMeta = { "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": keys };
  return z
    .array(entry)
    .max(maxItems)
    .superRefine((entries, context) => {
      const names = entries.map((each) => keys.map((key) => String(each[key])).join(" "));
      for (const twice of findDuplicates(names))
        context.addIssue({ code: "custom", message: `"${twice}" is listed twice. Remove one of the two.` });
    })
    .meta({ ...meta });
}

/**
 * A list of distinct texts without order, as for an API server. It is sorted when read, so that equal sets are equal.
 */
export function setOf<Item extends z.ZodType<string>>(item: Item, maxItems: number) {
  const meta: CrdMeta = { "x-kubernetes-list-type": "set" };
  return z
    .array(item)
    .max(maxItems)
    .superRefine((items, context) => {
      for (const twice of findDuplicates(items))
        context.addIssue({ code: "custom", message: `"${twice}" is listed twice. Remove one of the two.` });
    })
    .overwrite((items) => items.toSorted())
    .meta({ ...meta });
}

/**
 * A map of limited size. An API server does not check its keys; offline tools and the operator refuse malformed ones.
 */
export function mapOf<Value extends z.ZodType>(key: z.ZodType<string, string>, value: Value, maxProperties: number) {
  const meta: CrdMeta = { maxProperties };
  return z
    .record(key, value)
    .refine((entries) => Object.keys(entries).length <= maxProperties, `must have at most ${maxProperties} entries`)
    .meta({ ...meta });
}

export const bic = () =>
  text(/^[A-Z0-9]{4}[A-Z]{2}[A-Z0-9]{2}[A-Z0-9]{3}$/, 11, "must be a BIC of 11 characters, such as QSWADEFFXXX");

/** Key of a label, an annotation or a taint. */
export const labelKey = () =>
  text(
    /^([a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?\/)?[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$/,
    317,
    "must be the key of a label, such as topology.kubernetes.io/zone",
  );

/** Value of a label or a taint. */
export const labelValue = () =>
  text(
    /^([A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?)?$/,
    63,
    "must be the value of a label: at most 63 letters, digits, dots, dashes and underscores",
  );

export const labels = (maxProperties: number) => mapOf(labelKey(), labelValue(), maxProperties).default({});

export const annotations = (maxProperties: number) => mapOf(labelKey(), anyText(16_384), maxProperties).default({});

/** Deepest nesting inside an embedded type, levels; Kubernetes' own types have fewer than 12. */
const maxDepth = 32;
const isWithin = (value: unknown, depth: number): boolean =>
  typeof value !== "object" ||
  value === null ||
  (depth > 0 && Object.values(value).every((each) => isWithin(each, depth - 1)));

/** An embedded Kubernetes type, which the API server checks when the pod or service is created. */
export function embedded(type: string) {
  const meta: CrdMeta = { "x-kubernetes-preserve-unknown-fields": true };
  return z
    .record(z.string(), z.unknown())
    .refine((value) => isWithin(value, maxDepth), `must be nested at most ${maxDepth} levels deep`)
    .meta({ ...meta, description: `A Kubernetes ${type}.` });
}

const celQuantity = celText(quantityPattern.source);

/**
 * A Kubernetes quantity as text or whole number, such as `500m`. `byPattern`: validate without a rule and its sentence.
 * The API server assumes the longest request for such a field, so the CRD's cost budget allows few of these rules, and
 * none in a list.
 */
export function quantityOrNumber(byPattern = false) {
  const what = "must be a quantity such as 500m, 2 or 4Gi";
  const meta: CrdMeta = {
    "x-kubernetes-int-or-string": true,
    ...(byPattern
      ? { pattern: quantityPattern.source, minimum: 0, maximum: 10 ** 15 - 1 }
      : { "x-kubernetes-validations": [{ rule: `string(self).matches(${celQuantity})`, message: toSentence(what) }] }),
  };
  return z
    .union([z.int(), z.string()])
    .refine((value) => quantityPattern.test(String(value)), what)
    .meta({ ...meta });
}

/** Size of a volume, at least 1Gi. */
export const volumeSize = () =>
  text(
    quantityPattern,
    maxQuantityLength,
    "must be a quantity of at least 1Gi, such as 20Gi",
    "quantity(self).compareTo(quantity('1Gi')) >= 0",
  );

/** A whole number within bounds. */
export const integer = (min: number, max: number) => z.int().min(min).max(max);

/** Lower-case name of a swarm or a region. */
export const shortName = () =>
  text(
    /^[a-z]([a-z0-9-]{0,38}[a-z0-9])?$/,
    40,
    "must be lower-case letters, digits and dashes, start with a letter, and be at most 40 characters",
  );

/** Name of another object in the same namespace (RFC 1123 subdomain). */
export const objectName = () =>
  text(
    /^[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$/,
    253,
    "must be the name of an object: lower-case letters, digits, dots and dashes, at most 253 characters",
  );

/** Residency zone, such as EU. */
export const residencyZone = () => text(/^[A-Z][A-Z0-9-]{0,31}$/, 32, "must be upper-case, such as EU");

/** A public key or proof in lower-case hexadecimal. */
export const hex = (bytes: number, what: string) =>
  text(
    new RegExp(`^[0-9a-f]{${2 * bytes}}$`),
    2 * bytes,
    `must be ${what}, ${2 * bytes} lower-case hexadecimal digits`,
  );

/** Turns "a lower-case sentence" into "A lower-case sentence." */
export function toSentence(what: string): string {
  return `${what.charAt(0).toUpperCase()}${what.slice(1)}.`.replace(/\.\.$/, ".");
}

/** Writes a text as a CEL literal. */
export function celText(value: string): string {
  return `'${value.replaceAll("\\", "\\\\").replaceAll("'", "\\'")}'`;
}

function findDuplicates(values: readonly string[]): ReadonlySet<string> {
  const seen = new Set<string>();
  return new Set(values.filter((value) => seen.size === seen.add(value).size));
}
