/**
 * Combines a swarm's objects and live figures into one report. Anything unreadable is shown as absent, never as good.
 */

import { z } from "zod";
import {
  arrayAt,
  isRecord,
  numberAt,
  type StoredObject,
  textAt,
} from "../../operator/kube/object-types-and-accessors.ts";
import { mainContainerStatus } from "../../operator/objects/containers.ts";
import { isReady, podsOf, readinessOf } from "../cluster/pods.ts";
import type { LiveMetrics } from "./live-metrics.ts";
import { type RegionReport, type SeatReport, type SwarmReport, statusParts } from "./status-schema.ts";

const count = z.int().min(0);
const specPart = z.object({
  replicas: count,
  regions: z.array(z.object({ name: z.string() })).default([]),
  consensus: z
    .object({ coverage: z.object({ requiredRegions: z.record(z.string(), count).optional() }).default({}) })
    .default({ coverage: {} }),
});

type Seat = z.infer<typeof statusParts.seat>;

/** A list that drops its invalid entries. */
const lenientArray = <T extends z.ZodType>(entry: T) =>
  z
    .array(z.unknown())
    .catch([])
    .transform((all) => all.flatMap((each) => entry.safeParse(each).data ?? []));

/** Each absent or invalid part gets an empty value; the others are kept. */
const statusPart = z.object({
  observedGeneration: count.catch(0),
  conditions: lenientArray(statusParts.condition),
  replicas: count.catch(0),
  chainId: z.string().catch(""),
  epoch: count.catch(0),
  power: statusParts.power.nullable().catch(null),
  seats: lenientArray(statusParts.seat),
  sites: lenientArray(statusParts.site),
  requiredRegions: statusParts.requiredRegions.catch(undefined),
  roles: statusParts.roles.catch(undefined),
  disruptionLock: statusParts.disruptionLock.nullable().catch(null),
  membershipChange: statusParts.membershipChange.nullable().catch(null),
  rollout: statusParts.rollout.nullable().catch(null),
  canary: statusParts.canary.nullable().catch(null),
  archive: statusParts.archive.catch(undefined),
  recoveryPoint: statusParts.recoveryPoint.catch(undefined),
  unreachablePeers: statusParts.unreachablePeers.catch(undefined),
  announcedChanges: statusParts.announcedChanges.catch(undefined),
  lastCheckpoint: statusParts.checkpoint.nullable().catch(null),
});

/** Reports every swarm, each with its own pods and extensions. `extensions`: undefined if they are unknown. */
export function buildSwarmReports(
  swarms: readonly StoredObject[],
  pods: readonly StoredObject[],
  live: ReadonlyMap<string, LiveMetrics>,
  extensions: readonly StoredObject[] | undefined,
): readonly SwarmReport[] {
  return swarms.map((swarm) => {
    const { name } = swarm.metadata;
    const own = extensions?.filter(({ spec }) => textAt(spec, "swarm") === name);
    return { ...buildSwarmReport(swarm, podsOf(name, pods), live), extensions: own?.map(extensionReport) };
  });
}

function extensionReport({ kind, metadata, status }: StoredObject): NonNullable<SwarmReport["extensions"]>[number] {
  const { name, generation } = metadata;
  if (numberAt(status, "observedGeneration") !== generation)
    return {
      kind,
      name,
      ready: false,
      reason: "AwaitingOperator",
      message: "The operator has not seen its newest spec yet.",
    };
  const condition = (type: string) => arrayAt(status, "conditions").find((each) => textAt(each, "type") === type);
  const ready = textAt(condition("Ready"), "status") === "True";
  const progress = condition("Reconciling");
  return { kind, name, ready, reason: textAt(progress, "reason"), message: textAt(progress, "message") };
}

/** `pods` are the swarm's own. */
export function buildSwarmReport(
  swarm: StoredObject,
  pods: readonly StoredObject[],
  live: ReadonlyMap<string, LiveMetrics>,
): SwarmReport {
  const { name, namespace = "", generation = 0, deletionTimestamp } = swarm.metadata;
  const spec = specPart.safeParse(swarm["spec"]).data;
  const status = statusPart.parse(isRecord(swarm["status"]) ? swarm["status"] : {});
  const { observedGeneration, seats, replicas, rollout, requiredRegions, ...rest } = status;
  const heightOf = (identity: string) => live.get(identity)?.height ?? null;
  const newest = Math.max(0, ...[...live.values()].map(({ height }) => height));
  const degraded = new Set([...live.values()].flatMap(({ degradedRegions }) => degradedRegions));
  const names = new Set([...(spec?.regions ?? []).map((region) => region.name), ...seats.map(({ region }) => region)]);
  // A chain's status leaves out the requirement that its only region signs.
  const ofChain = requiredRegions ?? seats.map(({ region }) => ({ name: region, power: 1 }));
  const required =
    status.chainId === ""
      ? spec?.consensus.coverage.requiredRegions
      : Object.fromEntries(ofChain.map((region) => [region.name, region.power]));
  const regions = [...names].map((region): RegionReport => {
    const here = seats.filter((seat) => seat.region === region);
    return {
      name: region,
      power: here.reduce((sum, { power }) => sum + power, 0),
      required: required ? (required[region] ?? 0) : 1,
      degraded: degraded.has(region),
      seats: here.map((seat) => {
        const pod = pods.find(({ metadata }) => metadata.name === seat.identity);
        return seatReport(seat, pod, live.get(seat.identity), newest, seat.runBy === undefined);
      }),
    };
  });
  return {
    name,
    namespace,
    deleting: deletionTimestamp !== undefined,
    observed: observedGeneration > 0 && observedGeneration === generation,
    ready: status.conditions.some(({ type, status: holds }) => type === "Ready" && holds === "True"),
    replicas: { wanted: spec?.replicas ?? 0, inForce: replicas },
    ...rest,
    rollout: rollout && {
      ...rollout,
      seats: rollout.seats.map((pair) => ({
        ...pair,
        blueHeight: heightOf(pair.blue),
        greenHeight: heightOf(pair.green),
      })),
    },
    regions,
    gateways: (["gateway", "group-gateway", "netting-writer"] as const)
      .flatMap((component) => podsOf(name, pods, component))
      .map(podReport)
      .toSorted((a, b) => (a.name < b.name ? -1 : 1)),
  };
}

function seatReport(
  seat: Seat,
  pod: StoredObject | undefined,
  figures: LiveMetrics | undefined,
  newest: number,
  managed: boolean,
): SeatReport {
  const { replacedAt, runBy: _, successor: __, ...rest } = seat;
  const shown = pod ? podReport(pod) : null;
  const health = healthOf(seat);
  return {
    ...rest,
    managed,
    health,
    problem: describeProblem(seat, shown, figures, managed),
    height: figures?.height ?? null,
    lag: figures ? newest - figures.height : null,
    replacedAt: replacedAt ?? null,
    pod: shown,
  };
}

function healthOf({ identity, replacedAt, role, voting }: Seat): SeatReport["health"] {
  if (replacedAt !== undefined) return "missed";
  if (role === "validator") return voting === "yes" ? "healthy" : voting === "no" ? "silent" : "unseen";
  return role === "learner" && identity !== "" ? "joining" : "absent";
}

function describeProblem(
  { replacedAt }: Seat,
  pod: SeatReport["pod"],
  figures: LiveMetrics | undefined,
  managed: boolean,
): string {
  if (figures?.quarantined === true)
    return "stopped itself: its ledger differs from the others' (runbook ValidatorMisbehaves)";
  if (replacedAt !== undefined) return `will be replaced at ${replacedAt} unless it comes back`;
  if (!managed) return "";
  if (!pod) return "has no pod";
  if (pod.ready && pod.state === "Running") return "";
  const what = pod.state === "Running" ? "not ready" : pod.state;
  return pod.message === "" ? `pod ${what}` : `pod ${what}: ${pod.message}`;
}

function podReport(pod: StoredObject): SwarmReport["gateways"][number] {
  const status = isRecord(pod["status"]) ? pod["status"] : {};
  const spec = isRecord(pod["spec"]) ? pod["spec"] : {};
  const container = mainContainerStatus(pod);
  const state = isRecord(container) && isRecord(container["state"]) ? container["state"] : {};
  const stopped = [state["waiting"], state["terminated"]];
  const reason = stopped.map((each) => textAt(each, "reason")).find((text) => text !== "");
  const readiness = readinessOf(pod);
  const ready = isReady(pod);
  const lastMessage = [...stopped, readiness].map((each) => textAt(each, "message")).find((text) => text !== "");
  return {
    name: pod.metadata.name,
    state:
      pod.metadata.deletionTimestamp === undefined ? (reason ?? (textAt(status, "phase") || "Pending")) : "Terminating",
    ready,
    message: ready ? "" : (lastMessage ?? "").slice(0, maxMessageLength),
    restarts: Math.max(0, Math.trunc(numberAt(container, "restartCount") ?? 0)),
    node: textAt(spec, "nodeName"),
  };
}

/** Maximum characters shown of a container's last message. */
const maxMessageLength = 300;
