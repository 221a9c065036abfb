/** Shapes of a kind's lists and maps: how they are merged, and which of their parts can be owned. */
import type { Structural } from "../../operator/api/crd/structural.ts";

export interface Shape {
  /** For lists: entries are identified by their value, or by these fields. Absent: the list is one value. */
  readonly list?: "set" | readonly string[];
  /** For objects: the object is one value. */
  readonly atomic?: true;
  readonly fields?: Readonly<Record<string, Shape>>;
  /** Shape of a list's entries. */
  readonly items?: Shape;
  /** Shape of the values of a map with free keys. */
  readonly values?: Shape;
}

const named = (...keys: readonly string[]): Shape => ({ list: keys });
const atomic: Shape = { atomic: true };

/** Shape of the metadata of all kinds. */
export const metadataShape: Shape = { fields: { finalizers: { list: "set" }, ownerReferences: named("uid") } };

const container: Shape = {
  fields: {
    ports: named("containerPort", "protocol"),
    env: named("name"),
    volumeMounts: named("mountPath"),
    volumeDevices: named("devicePath"),
  },
};
const containers: Shape = { list: ["name"], items: container };

const podSpec: Shape = {
  fields: {
    containers,
    initContainers: containers,
    volumes: named("name"),
    imagePullSecrets: named("name"),
    hostAliases: named("ip"),
    topologySpreadConstraints: named("topologyKey", "whenUnsatisfiable"),
    nodeSelector: atomic,
  },
};
const status: Shape = { fields: { conditions: named("type") } };

const replicated: Shape = {
  fields: { spec: { fields: { selector: atomic, template: { fields: { spec: podSpec } } } }, status },
};

/** Shapes by kind; other kinds have no lists outside their metadata. */
export const builtInShapes: Readonly<Record<string, Shape>> = {
  Pod: { fields: { spec: podSpec, status } },
  Deployment: replicated,
  StatefulSet: replicated,
  Service: { fields: { spec: { fields: { ports: named("port", "protocol"), selector: atomic } }, status } },
  PersistentVolumeClaim: { fields: { spec: { fields: { selector: atomic } }, status } },
  PodDisruptionBudget: { fields: { spec: { fields: { selector: atomic } }, status } },
  Node: { fields: { status: { fields: { conditions: named("type"), addresses: named("type") } } } },
};

/** Derives the shape from a CRD's schema. */
export function shapeOf(schema: Structural): Shape {
  const keys = schema["x-kubernetes-list-map-keys"];
  const type = schema["x-kubernetes-list-type"];
  return {
    ...(type === "set" ? { list: "set" } : {}),
    ...(type === "map" && keys ? { list: keys } : {}),
    ...(schema.items ? { items: shapeOf(schema.items) } : {}),
    ...(schema.additionalProperties ? { values: shapeOf(schema.additionalProperties) } : {}),
    ...(schema.properties
      ? {
          fields: Object.fromEntries(Object.entries(schema.properties).map(([name, each]) => [name, shapeOf(each)])),
        }
      : {}),
  };
}

/** Returns the shape of an object's field. */
export function below(shape: Shape | undefined, field: string): Shape | undefined {
  const fields = shape?.fields;
  return fields && Object.hasOwn(fields, field) ? fields[field] : shape?.values;
}
