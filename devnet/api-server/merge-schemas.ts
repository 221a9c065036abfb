/** Merge strategies of a kind's lists and maps, which also determine the parts that can be owned. */
import type { StructuralSchema } from "../../operator/api/crd/structural-schema.ts";

export interface MergeSchema {
  /** For lists: entries are identified by their value, or by these fields. Absent: the list is one value. */
  readonly list?: "set" | readonly string[];
  /** For objects: the object is one value. */
  readonly atomic?: true;
  readonly fields?: Readonly<Record<string, MergeSchema>>;
  /** Schema of a list's entries. */
  readonly items?: MergeSchema;
  /** Schema of the values of a map with arbitrary keys. */
  readonly values?: MergeSchema;
}

const keyedList = (...keys: readonly string[]): MergeSchema => ({ list: keys });
const atomic: MergeSchema = { atomic: true };

/** Shared by all kinds. */
export const metadataMergeSchema: MergeSchema = {
  fields: { finalizers: { list: "set" }, ownerReferences: keyedList("uid") },
};

const container: MergeSchema = {
  fields: {
    ports: keyedList("containerPort", "protocol"),
    env: keyedList("name"),
    volumeMounts: keyedList("mountPath"),
    volumeDevices: keyedList("devicePath"),
  },
};
const containers: MergeSchema = { list: ["name"], items: container };

const podSpec: MergeSchema = {
  fields: {
    containers,
    initContainers: containers,
    volumes: keyedList("name"),
    imagePullSecrets: keyedList("name"),
    hostAliases: keyedList("ip"),
    topologySpreadConstraints: keyedList("topologyKey", "whenUnsatisfiable"),
    nodeSelector: atomic,
  },
};
const status: MergeSchema = { fields: { conditions: keyedList("type") } };

const replicated: MergeSchema = {
  fields: { spec: { fields: { selector: atomic, template: { fields: { spec: podSpec } } } }, status },
};

/** By kind; other kinds have no lists outside their metadata. */
export const builtInMergeSchemas: Readonly<Record<string, MergeSchema>> = {
  Pod: { fields: { spec: podSpec, status } },
  Deployment: replicated,
  StatefulSet: replicated,
  Service: { fields: { spec: { fields: { ports: keyedList("port", "protocol"), selector: atomic } }, status } },
  PersistentVolumeClaim: { fields: { spec: { fields: { selector: atomic } }, status } },
  PodDisruptionBudget: { fields: { spec: { fields: { selector: atomic } }, status } },
  Node: { fields: { status: { fields: { conditions: keyedList("type"), addresses: keyedList("type") } } } },
};

/** Derives the merge schema from a CRD's schema. */
export function toMergeSchema(schema: StructuralSchema): MergeSchema {
  const keys = schema["x-kubernetes-list-map-keys"];
  const type = schema["x-kubernetes-list-type"];
  const fields = Object.entries(schema.properties ?? {}).map(([name, each]) => [name, toMergeSchema(each)] as const);
  return {
    ...(type === "set" ? { list: "set" } : {}),
    ...(type === "map" && keys ? { list: keys } : {}),
    ...(schema.items ? { items: toMergeSchema(schema.items) } : {}),
    ...(schema.additionalProperties ? { values: toMergeSchema(schema.additionalProperties) } : {}),
    ...(schema.properties ? { fields: Object.fromEntries(fields) } : {}),
  };
}

/** Returns the merge schema of an object's field. */
export function fieldSchemaOf(schema: MergeSchema | undefined, field: string): MergeSchema | undefined {
  const fields = schema?.fields;
  return fields && Object.hasOwn(fields, field) ? fields[field] : schema?.values;
}
