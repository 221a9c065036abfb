/** The kinds that the API server serves, with their peculiarities. */
import { kinds as definitions } from "../../operator/api/crd/definitions.ts";
import type { StructuralSchema } from "../../operator/api/crd/structural-schema.ts";
import { nettingAgentApi } from "../../operator/api/netting-agent.ts";
import { swarmExportApi } from "../../operator/api/swarm-export.ts";
import {
  configMaps,
  deployments,
  events,
  leases,
  nettingAgents,
  networkPolicies,
  nodes,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
  secrets,
  services,
  statefulSets,
  swarmCheckpoints,
  swarmExports,
  validatorSwarms,
} from "../../operator/kube/kinds.ts";
import type { Kind } from "../../operator/kube/object-types-and-accessors.ts";
import { type Admission, admitCheckpoint, admitExtension, admitSwarm } from "./admission.ts";
import { admitAny, admitConfig, admitPod, type BuiltInAdmission } from "./built-in-admission.ts";
import type { JsonObject } from "./json.ts";
import { builtInMergeSchemas, type MergeSchema, metadataMergeSchema, toMergeSchema } from "./merge-schemas.ts";
import { type Column, columnsOf, nameColumn } from "./printer-columns.ts";
import { coreEvent, type ResourceAlias } from "./resource-alias.ts";

export interface ServedKind {
  readonly kind: Kind;
  readonly singular: string;
  readonly shortNames: readonly string[];
  readonly categories: readonly string[];
  readonly mergeSchema: MergeSchema;
  /** True when the status is written through its own subresource. */
  readonly status: boolean;
  /** True when a status given at creation is kept. */
  readonly statusAtCreation: boolean;
  readonly scale: boolean;
  /** True when the server counts versions of the spec. */
  readonly generation: boolean;
  /** True when a replacement must name the version that was read. */
  readonly versionedUpdates: boolean;
  /** True when a replacement that names no version creates a missing object. */
  readonly createsOnUpdate: boolean;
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
  readonly schema: StructuralSchema | undefined;
  readonly columns: readonly Column[];
  readonly admission: Admission;
  /** Present when the kind only shows objects of another one. */
  readonly view?: ResourceAlias;
}

type KindOverrides = Partial<Omit<ServedKind, "kind" | "admission">> & { readonly admit?: BuiltInAdmission };

export function defineBuiltInKind(kind: Kind, { admit = admitAny, ...overrides }: KindOverrides = {}): ServedKind {
  return {
    kind,
    singular: kind.kind.toLowerCase(),
    shortNames: [],
    categories: [],
    mergeSchema: withMetadata(builtInMergeSchemas[kind.kind] ?? {}),
    status: true,
    statusAtCreation: false,
    scale: false,
    generation: false,
    versionedUpdates: false,
    createsOnUpdate: false,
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
    ...overrides,
  };
}

function defineCustomKind(kind: Kind, admission: Admission): ServedKind {
  const found = definitions.find((each) => each.kind === kind.kind);
  if (!found) throw new Error(`there is no definition of ${kind.kind}`);
  return {
    ...defineBuiltInKind(kind),
    shortNames: [found.shortName],
    categories: ["swarms"],
    mergeSchema: withMetadata(toMergeSchema(found.schema)),
    scale: "scale" in found.subresources,
    generation: true,
    versionedUpdates: true,
    schema: found.schema,
    columns: [nameColumn, ...found.columns.map(({ jsonPath, ...column }) => ({ ...column, cell: jsonPath }))],
    admission,
  };
}

function withMetadata(schema: MergeSchema): MergeSchema {
  return { ...schema, fields: { ...schema.fields, metadata: metadataMergeSchema } };
}

const hourMs = 3_600_000;
const coreEvents: Kind = { ...events, group: "" };

/** All kinds that the devnet serves. */
export const servedKinds: readonly ServedKind[] = [
  defineBuiltInKind(pods, {
    shortNames: ["po"],
    categories: ["all"],
    graceful: true,
    selectable: ["spec.nodeName", "spec.restartPolicy", "status.phase", "status.podIP"],
    initialStatus: { phase: "Pending" },
    admit: admitPod,
  }),
  defineBuiltInKind(persistentVolumeClaims, { shortNames: ["pvc"], initialStatus: { phase: "Pending" } }),
  defineBuiltInKind(services, { shortNames: ["svc"], categories: ["all"], names: "label" }),
  defineBuiltInKind(configMaps, { shortNames: ["cm"], status: false, admit: admitConfig }),
  defineBuiltInKind(secrets, { status: false, selectable: ["type"], admit: admitConfig }),
  defineBuiltInKind(nodes, { shortNames: ["no"], statusAtCreation: true, selectable: ["spec.unschedulable"] }),
  defineBuiltInKind(podDisruptionBudgets, { shortNames: ["pdb"], generation: true }),
  defineBuiltInKind(deployments, { shortNames: ["deploy"], categories: ["all"], generation: true, scale: true }),
  defineBuiltInKind(statefulSets, { shortNames: ["sts"], categories: ["all"], generation: true, scale: true }),
  defineBuiltInKind(networkPolicies, { shortNames: ["netpol"], status: false, generation: true }),
  defineBuiltInKind(leases, { status: false, versionedUpdates: true, createsOnUpdate: true }),
  defineBuiltInKind(events, {
    shortNames: ["ev"],
    status: false,
    lifetimeMs: hourMs,
    selectable: ["regarding.uid", "type"],
  }),
  defineBuiltInKind(coreEvents, {
    shortNames: ["ev"],
    status: false,
    selectable: ["kind", "namespace", "name", "uid"].map((field) => `involvedObject.${field}`).concat("type", "reason"),
    view: coreEvent,
  }),
  defineCustomKind(validatorSwarms, admitSwarm),
  defineCustomKind(swarmCheckpoints, admitCheckpoint),
  defineCustomKind(swarmExports, admitExtension(swarmExportApi)),
  defineCustomKind(nettingAgents, admitExtension(nettingAgentApi)),
];
