/** The kinds that the API server serves, with their peculiarities. */
import { kinds as definitions } from "../../operator/api/crd/definitions.ts";
import type { Structural } from "../../operator/api/crd/structural.ts";
import {
  configMaps,
  deployments,
  events,
  leases,
  networkPolicies,
  nodes,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
  secrets,
  services,
  statefulSets,
  swarmCheckpoints,
  validatorSwarms,
} from "../../operator/kube/kinds.ts";
import type { Kind } from "../../operator/kube/objects.ts";
import { type Admission, admitCheckpoint, admitSwarm } from "./admission.ts";
import { admitConfig, admitPod, type BuiltInAdmission, nothingMore } from "./built-in.ts";
import { columnsOf, nameColumn } from "./columns.ts";
import type { Json, JsonObject } from "./json.ts";
import { builtInShapes, metadataShape, type Shape, shapeOf } from "./shapes.ts";
import { coreEvent, type View } from "./view.ts";

export interface Column {
  readonly name: string;
  readonly type: string;
  /** The cell's value: a JSON path, or a function. */
  readonly cell: string | ((object: JsonObject, nowMs: number) => Json);
  readonly description: string;
  readonly priority?: number;
}

export interface ServedKind {
  readonly kind: Kind;
  readonly singular: string;
  readonly shortNames: readonly string[];
  readonly categories: readonly string[];
  readonly shape: Shape;
  /** True when the status is written through its own subresource. */
  readonly status: boolean;
  /** True when a status given at creation is kept. */
  readonly statusAtCreation: boolean;
  readonly scale: boolean;
  /** True when the server counts versions of the spec. */
  readonly generation: boolean;
  /** True when a replacement must name the version that was read. */
  readonly versionedUpdates: boolean;
  /** True when deletion waits for the kubelet, as for pods. */
  readonly graceful: boolean;
  /** Fields other than metadata that field selectors may name. */
  readonly selectable: readonly string[];
  /** Status of new objects whose creator gives none. */
  readonly initialStatus: JsonObject | undefined;
  /** Time after its last change at which an object is deleted; undefined: never. */
  readonly lifetimeMs: number | undefined;
  /** Rule for names: DNS subdomains may have dots, labels (as for services) may not. */
  readonly names: "subdomain" | "label";
  /** Absent: every field is accepted unchanged. */
  readonly schema: Structural | undefined;
  readonly columns: readonly Column[];
  readonly admission: Admission;
  /** Present when the kind only shows objects of another one. */
  readonly view?: View;
}

type Special = Partial<Omit<ServedKind, "kind" | "admission">> & { readonly admit?: BuiltInAdmission };

function builtIn(kind: Kind, { admit = nothingMore, ...special }: Special = {}): ServedKind {
  return {
    kind,
    singular: kind.kind.toLowerCase(),
    shortNames: [],
    categories: [],
    shape: withMetadata(builtInShapes[kind.kind] ?? {}),
    status: true,
    statusAtCreation: false,
    scale: false,
    generation: false,
    versionedUpdates: false,
    graceful: false,
    selectable: [],
    initialStatus: undefined,
    lifetimeMs: undefined,
    names: "subdomain",
    schema: undefined,
    columns: columnsOf(kind.kind),
    admission: (object, old) => {
      const { object: admitted = object, causes } = admit(object, old);
      return causes.length > 0 ? { kind: "invalid", causes } : { kind: "ok", object: admitted };
    },
    ...special,
  };
}

function custom(kind: Kind, admission: Admission): ServedKind {
  const found = definitions.find((each) => each.kind === kind.kind);
  if (!found) throw new Error(`there is no definition of ${kind.kind}`);
  return {
    ...builtIn(kind),
    shortNames: [found.shortName],
    categories: ["swarms"],
    shape: withMetadata(shapeOf(found.schema)),
    scale: "scale" in found.subresources,
    generation: true,
    versionedUpdates: true,
    schema: found.schema,
    columns: [nameColumn, ...found.columns.map(({ jsonPath, ...column }) => ({ ...column, cell: jsonPath }))],
    admission,
  };
}

function withMetadata(shape: Shape): Shape {
  return { ...shape, fields: { ...shape.fields, metadata: metadataShape } };
}

const hour = 3_600_000;
const coreEvents: Kind = { ...events, group: "" };

/** All kinds of the embedded world. */
export const servedKinds: readonly ServedKind[] = [
  builtIn(pods, {
    shortNames: ["po"],
    categories: ["all"],
    graceful: true,
    selectable: ["spec.nodeName", "spec.restartPolicy", "status.phase", "status.podIP"],
    initialStatus: { phase: "Pending" },
    admit: admitPod,
  }),
  builtIn(persistentVolumeClaims, { shortNames: ["pvc"], initialStatus: { phase: "Pending" } }),
  builtIn(services, { shortNames: ["svc"], categories: ["all"], names: "label" }),
  builtIn(configMaps, { shortNames: ["cm"], status: false, admit: admitConfig }),
  builtIn(secrets, { status: false, selectable: ["type"], admit: admitConfig }),
  builtIn(nodes, { shortNames: ["no"], statusAtCreation: true, selectable: ["spec.unschedulable"] }),
  builtIn(podDisruptionBudgets, { shortNames: ["pdb"], generation: true }),
  builtIn(deployments, { shortNames: ["deploy"], categories: ["all"], generation: true, scale: true }),
  builtIn(statefulSets, { shortNames: ["sts"], categories: ["all"], generation: true, scale: true }),
  builtIn(networkPolicies, { shortNames: ["netpol"], status: false, generation: true }),
  builtIn(leases, { status: false }),
  builtIn(events, { shortNames: ["ev"], status: false, lifetimeMs: hour }),
  builtIn(coreEvents, {
    shortNames: ["ev"],
    status: false,
    selectable: ["kind", "namespace", "name", "uid"].map((field) => `involvedObject.${field}`).concat("type", "reason"),
    view: coreEvent,
  }),
  custom(validatorSwarms, admitSwarm),
  custom(swarmCheckpoints, admitCheckpoint),
];
