/** Columns of `kubectl get` for Kubernetes' own kinds, like those of a real server. */
import { isObject, type Json, type JsonObject, listAt, objectAt, stringAt } from "./json.ts";

export interface Column {
  readonly name: string;
  readonly type: string;
  /** The cell's value: a JSON path, or a function. */
  readonly cell: string | ((object: JsonObject, nowMs: number) => Json);
  readonly description: string;
  readonly priority?: number;
}

/** Returns a duration in roughly kubectl's form. */
export function formatAge(time: string, nowMs: number): string {
  const milliseconds = nowMs - Date.parse(time);
  if (Number.isNaN(milliseconds)) return "<unknown>";
  const seconds = Math.max(0, Math.floor(milliseconds / 1_000));
  if (seconds < 120) return `${seconds}s`;
  if (seconds < 7_200) return `${Math.floor(seconds / 60)}m`;
  if (seconds < 172_800) return `${Math.floor(seconds / 3_600)}h`;
  return `${Math.floor(seconds / 86_400)}d`;
}

type Cell = (object: JsonObject, nowMs: number) => Json;

const column = (name: string, cell: Cell, priority: 0 | 1 = 0): Column => ({
  name,
  type: "string",
  cell,
  description: `${name}.`,
  priority,
});
const nameOf: Cell = (object) => stringAt(objectAt(object, "metadata"), "name");
export const nameColumn = column("Name", nameOf);
const ageColumn = column("Age", (object, now) =>
  formatAge(stringAt(objectAt(object, "metadata"), "creationTimestamp"), now),
);

/** Returns the text at a path, or `<none>`. */
const textCell =
  (...path: readonly string[]): Cell =>
  (object) => {
    let value: Json | undefined = object;
    for (const field of path) value = isObject(value) ? value[field] : undefined;
    return value === undefined || value === null || value === "" ? "<none>" : String(value);
  };
const keyCountCell =
  (field: string): Cell =>
  (object) =>
    String(Object.keys(objectAt(object, field)).length);
const formatLabels = (selector: JsonObject) =>
  Object.entries(selector)
    .map(([label, value]) => `${label}=${value}`)
    .join(",") || "<none>";

const readyReplicas = column(
  "Ready",
  (object) => `${count(object, "status", "readyReplicas")}/${count(object, "spec", "replicas")}`,
);

/** Columns between name and age, by kind. */
const columnsByKind: Readonly<Record<string, readonly Column[]>> = {
  Pod: [column("Ready", readyContainers), column("Status", podStatus), column("Restarts", formatRestarts)],
  PersistentVolumeClaim: [
    column("Status", textCell("status", "phase")),
    column("Volume", textCell("spec", "volumeName")),
    column("Capacity", textCell("status", "capacity", "storage")),
    column("StorageClass", textCell("spec", "storageClassName")),
  ],
  Service: [
    column("Type", (object) => stringAt(objectAt(object, "spec"), "type") || "ClusterIP"),
    column("Cluster-IP", textCell("spec", "clusterIP")),
    column("Port(s)", (object) =>
      listAt(objectAt(object, "spec"), "ports")
        .map((port) => `${isObject(port) ? port["port"] : ""}/${stringAt(port, "protocol") || "TCP"}`)
        .join(","),
    ),
  ],
  ConfigMap: [column("Data", keyCountCell("data"))],
  Secret: [column("Type", textCell("type")), column("Data", keyCountCell("data"))],
  Node: [column("Status", nodeStatus)],
  PodDisruptionBudget: [
    column("Min Available", textCell("spec", "minAvailable")),
    column("Max Unavailable", textCell("spec", "maxUnavailable")),
    column("Allowed Disruptions", textCell("status", "disruptionsAllowed")),
  ],
  Deployment: [
    readyReplicas,
    column("Up-to-date", (object) => String(count(object, "status", "updatedReplicas"))),
    column("Available", (object) => String(count(object, "status", "availableReplicas"))),
  ],
  StatefulSet: [readyReplicas],
  NetworkPolicy: [
    column("Pod-Selector", (object) =>
      formatLabels(objectAt(objectAt(objectAt(object, "spec"), "podSelector"), "matchLabels")),
    ),
  ],
  Lease: [column("Holder", textCell("spec", "holderIdentity"))],
};

/** More columns for `-o wide`, by kind. */
const wideColumnsByKind: Readonly<Record<string, readonly Column[]>> = {
  Pod: [column("IP", textCell("status", "podIP"), 1), column("Node", textCell("spec", "nodeName"), 1)],
};

/** Columns of Events, whose names mean nothing to people. */
const eventColumns: readonly Column[] = [
  column("Last Seen", (event, now) =>
    formatAge(stringAt(objectAt(event, "series"), "lastObservedTime") || stringAt(event, "eventTime"), now),
  ),
  column("Type", textCell("type")),
  column("Reason", textCell("reason")),
  column("Object", (event) => {
    const about = objectAt(event, "involvedObject");
    return `${stringAt(about, "kind").toLowerCase()}/${stringAt(about, "name")}`;
  }),
  column("Message", (event) => stringAt(event, "message").trim()),
  column("Count", (event) => String(objectAt(event, "series")["count"] ?? 1), 1),
  column("Name", nameOf, 1),
];

export function columnsOf(kind: string): readonly Column[] {
  return kind === "Event"
    ? eventColumns
    : [nameColumn, ...(columnsByKind[kind] ?? []), ageColumn, ...(wideColumnsByKind[kind] ?? [])];
}

function count(object: JsonObject, part: "spec" | "status", field: string): number {
  return Number(objectAt(object, part)[field] ?? 0);
}

const containers = (pod: JsonObject) => listAt(objectAt(pod, "status"), "containerStatuses").filter(isObject);

function readyContainers(pod: JsonObject): string {
  const ready = containers(pod).filter((each) => each["ready"] === true).length;
  return `${ready}/${listAt(objectAt(pod, "spec"), "containers").length}`;
}

/** Returns why a container waits or ended if known, since that says more than the pod's phase. */
function podStatus(pod: JsonObject): string {
  const status = objectAt(pod, "status");
  const phase = stringAt(status, "phase");
  const isTerminal = phase === "Succeeded" || phase === "Failed";
  if (objectAt(pod, "metadata")["deletionTimestamp"] !== undefined && !isTerminal) return "Terminating";
  const reasons = containers(pod).flatMap((each) => {
    const state = objectAt(each, "state");
    return stringAt(objectAt(state, "waiting"), "reason") || stringAt(objectAt(state, "terminated"), "reason") || [];
  });
  return reasons[0] ?? (stringAt(status, "reason") || phase);
}

function formatRestarts(pod: JsonObject, nowMs: number): string {
  const times = containers(pod).reduce((sum, each) => sum + Number(each["restartCount"] ?? 0), 0);
  const ends = containers(pod).map((each) =>
    stringAt(objectAt(objectAt(each, "lastState"), "terminated"), "finishedAt"),
  );
  const last = ends.toSorted().at(-1) ?? "";
  return times === 0 || last === "" ? String(times) : `${times} (${formatAge(last, nowMs)} ago)`;
}

function nodeStatus(node: JsonObject): string {
  const ready = listAt(objectAt(node, "status"), "conditions").find((each) => stringAt(each, "type") === "Ready");
  const words = [stringAt(ready, "status") === "True" ? "Ready" : "NotReady"];
  return [...words, ...(objectAt(node, "spec")["unschedulable"] === true ? ["SchedulingDisabled"] : [])].join(",");
}
