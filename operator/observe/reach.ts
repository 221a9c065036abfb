/** Whether archivers and gateways reach their buckets, keys and revocation lists. A pod that is ready may never have. */
import { tryParseJson } from "../../lib/json.ts";
import { type Reach, reachSchema } from "../../lib/service/reach.ts";
import { failed, inProgress, type Progress, patienceMs } from "../api/progress.ts";
import type { StoredObject } from "../kube/object-types-and-accessors.ts";
import { podsOfWorkload } from "../objects/workload-progress.ts";
import { createPodMonitor } from "./pod-monitor.ts";

/** Takes the pods of one Deployment. Returns the last answer, or words such as "does not answer". */
export type ReachLookup = (pods: readonly StoredObject[]) => Reach | string;

export const createReachLookup = (): ReachLookup =>
  createPodMonitor(
    (text) => reachSchema.safeParse(tryParseJson(text)).data,
    (what) => what,
  );

const obstacles = {
  Archiver: { reason: "StoreUnreachable", unknown: "AwaitingStore", needs: "its stores" },
  Gateway: { reason: "KeyOrListUnreachable", unknown: "AwaitingKey", needs: "its keys or revocation lists" },
} as const;

/** Reasons that end without an event, once a person has mended something outside the cluster. */
export const reachReasons: readonly string[] = Object.values(obstacles).map(({ reason }) => reason);

/** More would not fit into a condition's message, and most share their cause. */
const maxNamed = 2;

export interface ReachInput {
  readonly pods: readonly StoredObject[];
  /** Absent where pods are models. */
  readonly reachOf?: ReachLookup | undefined;
}

/**
 * Returns what a running Deployment cannot reach; undefined if nothing. `mustAnswer`: the spec gives it something outside
 * the swarm to reach, so that without its answer it does not count as running.
 */
export function reachObstacle(
  component: keyof typeof obstacles,
  deployment: StoredObject,
  mustAnswer: boolean,
  { pods, reachOf }: ReachInput,
): Progress | undefined {
  const reach = reachOf?.(podsOfWorkload(deployment, pods));
  if (reach === undefined) return undefined;
  const { reason, unknown, needs } = obstacles[component];
  const title = `${component} ${deployment.metadata.name}`;
  if (typeof reach === "string") {
    const message = `${title} ${reach}, so it is unknown whether it reaches ${needs}. If that lasts, let the operator connect to its port 7102.`;
    return mustAnswer ? inProgress(unknown, message) : undefined;
  }
  const { problems, seconds } = reach;
  if (problems.length === 0) return undefined;
  const more = problems.length > maxNamed ? ` In all, ${problems.length} fail.` : "";
  const message = `${title} cannot use ${needs}: ${problems.slice(0, maxNamed).join("; ").replace(/\.$/, "")}.${more}`;
  return (1_000 * seconds >= patienceMs.refusal ? failed : inProgress)(reason, message);
}
