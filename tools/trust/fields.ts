/** The fields of the four resources, and the patterns by which the table names several things at once. */
import { kinds } from "../../operator/api/crd/definitions.ts";
import { fieldsOf } from "../../operator/api/crd/reference-docs.ts";
import type { StructuralSchema } from "../../operator/api/crd/structural-schema.ts";
import type { FieldRow } from "./table.ts";

export interface ResourceField {
  readonly kind: string;
  /** Below `spec`, with `[]` for an entry of a list. */
  readonly path: string;
  readonly schema: StructuralSchema;
  /** False for a group of other fields. */
  readonly isLeaf: boolean;
}

/** Lists every field and group in the specs of these CRDs. */
export function resourceFields(crds: readonly { kind: string; schema: StructuralSchema }[] = kinds): ResourceField[] {
  return crds.flatMap(({ kind, schema: root }) =>
    fieldsOf(root.properties?.["spec"] ?? {}).map(({ path, schema }) => ({
      kind,
      path,
      schema,
      isLeaf: (schema.items ?? schema).properties === undefined,
    })),
  );
}

/** Expands braces as a shell does: `a.{b,c}` names `a.b` and `a.c`. There is no wildcard, so nothing new matches. */
export function expand(pattern: string): readonly string[] {
  const [, before, choices, after] = /^(.*?)\{([^{}]*)\}(.*)$/s.exec(pattern) ?? [];
  if (choices === undefined) return [pattern];
  return [...new Set(choices.split(",").flatMap((choice) => expand(`${before}${choice.trim()}${after}`)))];
}

/** Returns `KIND path` for each field that a row names. */
export const fieldsOfRow = ({ of, fields }: FieldRow): readonly string[] =>
  of.flatMap((place) => fields.flatMap(expand).map((path) => `${place}${place.endsWith(".") ? "" : " "}${path}`));
