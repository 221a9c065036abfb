/** The types of the official schemas, read from the generated tables (`node e2e/payments/schemas/write-tables.ts`). */
import { ROOTS, TYPES } from "./generated-xsd-tables.ts";
import { type ValueType, valueType } from "./simple-type-validation.ts";

/** An element as listed in its parent's type. */
export interface Particle {
  /** `*` stands for any element of any namespace. */
  readonly name: string;
  readonly minOccurs: number;
  readonly maxOccurs: number;
  /** Line number of the element's type; -1 for any element. */
  readonly type: number;
}

export type SchemaType =
  | {
      readonly kind: "value";
      readonly value: ValueType;
      /** Type of the attribute `Ccy`; undefined without one. */
      readonly currency: ValueType | undefined;
    }
  | { readonly kind: "sequence" | "choice"; readonly particles: readonly Particle[] };

const lines = TYPES.trim().split("\n");

/** Returns the root element of a namespace, e.g. `FIToFICstmrCdtTrf`; undefined when the tables have no such schema. */
export function rootOf(namespace: string): Particle | undefined {
  const [name, type] = Object.hasOwn(ROOTS, namespace) ? ROOTS[namespace]!.split(":") : [];
  return name === undefined ? undefined : { name, minOccurs: 1, maxOccurs: 1, type: Number(type) };
}

function valueAt(line: number): ValueType {
  const [kind = "", ...facets] = lines[line]!.split(" ");
  return valueType(kind, facets);
}

/** Returns the type on a line of the tables. */
export function typeAt(line: number): SchemaType {
  const [kind, ...parts] = lines[line]!.split(" ");
  if (kind === "sequence" || kind === "choice") return { kind, particles: parts.map(parseParticle) };
  if (kind === "amount")
    return { kind: "value", value: valueAt(Number(parts[0])), currency: valueAt(Number(parts[1])) };
  return { kind: "value", value: valueAt(line), currency: undefined };
}

const PARTICLE = /^(\*|\w+)([?*+]?)(?:\{(\d+)\})?(?::(\d+))?$/;

function parseParticle(text: string): Particle {
  const [, name = "", times = "", max, type = "-1"] = PARTICLE.exec(text) ?? [];
  const many = times === "*" || times === "+" ? Number.POSITIVE_INFINITY : 1;
  return {
    name,
    minOccurs: times === "?" || times === "*" ? 0 : 1,
    maxOccurs: max === undefined ? many : Number(max),
    type: Number(type),
  };
}
