/** Reads what a report is made of. It never asks for a Secret, and a failed read only leaves a gap. */
import type { ApiFailure } from "../../../operator/kube/api-client.ts";
import {
  certificates,
  childKinds,
  deployments,
  events,
  extensionKinds,
  pods,
  swarmCheckpoints,
} from "../../../operator/kube/kinds.ts";
import { listPages } from "../../../operator/kube/list-pages.ts";
import {
  arrayAt,
  type Kind,
  numberAt,
  pathOf,
  type StoredObject,
  textAt,
} from "../../../operator/kube/object-types-and-accessors.ts";
import { mainContainerName } from "../../../operator/objects/containers.ts";
import { operatorApp, seatOfIdentity } from "../../../operator/objects/names.ts";
import { noSignal, requestTimeoutMs } from "../../cluster/api-reads.ts";
import { instanceLabel } from "../../cluster/pods.ts";
import type { ApiAccess } from "../../cluster/select-api-server.ts";
import type { ReportResult } from "../json-output-schemas.ts";

export type Gap = ReportResult["gaps"][number];

/** The server's own message names the user, so it is not quoted. */
function describeFailure({ kind, status }: ApiFailure): string {
  if (kind !== "refused") return `the request failed (${kind})`;
  return status === 401 || status === 403 ? "you lack the right to read it" : `the API server answered ${status}`;
}

const maxObjectsOfKind = 1_000;

/** Returns the objects by the name of their file, and adds to `gaps`. */
export async function collectObjects(cluster: ApiAccess, swarm: string, operatorNamespace: string, gaps: Gap[]) {
  async function list(kind: Kind, labelSelector?: string, namespace = cluster.namespace) {
    const selection = { kind, namespace, ...(labelSelector === undefined ? {} : { labelSelector }) };
    const listed = await listPages({
      api: cluster.api,
      selection,
      pageSize: 500,
      deadlineMs: requestTimeoutMs,
      signal: noSignal,
    });
    if (listed.kind !== "failed") return listed.objects;
    // Few clusters have cert-manager.
    if (kind !== certificates || listed.failure.status !== 404)
      gaps.push({ what: `${kind.plural} in namespace ${namespace}`, why: describeFailure(listed.failure) });
    return [];
  }
  const files = new Map<string, readonly StoredObject[]>();
  function add(file: string, objects: readonly StoredObject[]): void {
    const left = objects.length - maxObjectsOfKind;
    if (left > 0) gaps.push({ what: `${left} of ${file}`, why: `only the newest ${maxObjectsOfKind} are kept` });
    const createdAt = ({ metadata }: StoredObject) => metadata.creationTimestamp ?? "";
    const newest = objects.toSorted((a, b) => createdAt(a).localeCompare(createdAt(b))).slice(-maxObjectsOfKind);
    if (newest.length > 0) files.set(file, newest);
  }

  for (const kind of [...childKinds, certificates])
    add(`objects/${kind.plural}`, await list(kind, `${instanceLabel}=${swarm},app.kubernetes.io/name=validator-swarm`));
  for (const kind of [swarmCheckpoints, ...extensionKinds])
    add(
      `objects/${kind.plural}`,
      (await list(kind)).filter(({ spec }) => textAt(spec, "swarm") === swarm),
    );
  add("events", eventsAbout(swarm, [...files.values()].flat(), await list(events)));
  // The devnet's operator is no pod.
  if (cluster.isDevnet) return files;
  const gapsBefore = gaps.length;
  for (const kind of [deployments, pods])
    add(`operator/${kind.plural}`, await list(kind, `app.kubernetes.io/name=${operatorApp}`, operatorNamespace));
  if (!files.has("operator/pods") && gaps.length === gapsBefore)
    gaps.push({ what: "the operator", why: `it has no pod in ${operatorNamespace}; try --operator-namespace` });
  return files;
}

/** Includes the events of pods that are gone, and of ReplicaSets: their names begin with a seat's or a Deployment's. */
function eventsAbout(swarm: string, objects: readonly StoredObject[], all: readonly StoredObject[]) {
  const names = new Set([swarm, ...objects.map(({ metadata }) => metadata.name)]);
  const prefixes = objects.flatMap(({ kind, metadata: { name } }) => {
    if (kind === deployments.kind) return `${name}-`;
    return seatOfIdentity(name) === name ? [] : `${seatOfIdentity(name)}-g`;
  });
  return all.filter(({ regarding }) => {
    const name = textAt(regarding, "name");
    return names.has(name) || prefixes.some((prefix) => name.startsWith(prefix));
  });
}

export interface LogSource {
  readonly pod: StoredObject;
  readonly container: string;
  /** Whether it is the log from before the container's last restart. */
  readonly previous: boolean;
}

/** Only the pod's own container is read, because nothing is known about what a sidecar logs. */
export function logSourcesOf(pod: StoredObject, container = mainContainerName(pod)): readonly LogSource[] {
  const status = arrayAt(pod["status"], "containerStatuses").find((each) => textAt(each, "name") === container);
  const hasRestarted = (numberAt(status, "restartCount") ?? 0) > 0;
  return [false, ...(hasRestarted ? [true] : [])].map((previous) => ({ pod, container, previous }));
}

/** Gives `onLine` each of the last `tail` lines, until it returns false. Returns why the log is incomplete, or "". */
export async function readLog(
  { api }: ApiAccess,
  { pod: { metadata }, container, previous }: LogSource,
  tail: number,
  onLine: (line: string) => boolean,
): Promise<string> {
  const answer = await api.stream({
    method: "GET",
    path: pathOf(pods, metadata.namespace, metadata.name, "log"),
    query: { container: container || undefined, previous: previous || undefined, tailLines: tail },
    signal: AbortSignal.timeout(4 * requestTimeoutMs),
    deadlineMs: requestTimeoutMs,
    idleMs: requestTimeoutMs,
  });
  if (answer.kind === "failed")
    return answer.failure.status === 400 ? "its container has not started" : describeFailure(answer.failure);
  for await (const item of answer.items) {
    if (item.kind === "failed") return describeFailure(item.failure);
    if (item.kind === "line" && !onLine(item.text)) return "its newest lines do not fit; lower --tail";
  }
  return "";
}
