/** Computes memory and volumes from the declared payments per day (docs/operations/sizing.md). */
import {
  blockIdsInWindow,
  busyBlocksPerDay,
  idsInWindow,
  memoryForIds,
} from "../../protocol/ledger/state/remembered-ids/capacity.ts";
import { sharedCapacity } from "../../protocol/ledger/state/shares/allocation.ts";
import { compareQuantities } from "./cel/quantities.ts";
import type { PodTemplate } from "./spec/pod-template.ts";
import type { ValidatorSwarmSpec } from "./spec/spec.ts";
import type { ValidatorSwarmStatus } from "./status.ts";

/** Sizes as Kubernetes quantities, each for one pod. */
export type Sizing = NonNullable<ValidatorSwarmStatus["capacity"]>;

const mebibyte = 2 ** 20;
const gibibyte = 2 ** 30;
/** Bytes on disk, for single payments with names and accounts. */
const bytesOf = { id: 40, payment: 1_124, block: 683 } as const;
/** Bytes of a payment in the archive: measured for blocks, index and lists, and its private payload before compression. */
const archivedPaymentBytes = 135 + 48 + 340 + 876;
/** The oldest run of ids stays until all are forgotten, and a merge keeps its inputs for two more checkpoints. */
const keyFileOverhead = 1.15;
/** The log and the checkpoints of the state. */
const logBytes = 4 * gibibyte;
const archiverMemory = "512Mi";

const inGi = (bytes: number) => `${Math.ceil(bytes / gibibyte)}Gi`;
const inMi = (bytes: number) => `${64 * Math.ceil(bytes / mebibyte / 64)}Mi`;

/** Returns the duplicate window that the spec is sized for, days. */
export const sizedWindowDays = ({ capacity, genesis }: ValidatorSwarmSpec): number =>
  capacity.duplicateWindowDays ?? genesis.duplicateWindowDays;

/** Returns the ids that the ledger can have at any load, with every bank at its share. */
const mostIds = (paymentsPerDay: number, days: number) =>
  sharedCapacity(paymentsPerDay, days).ids + blockIdsInWindow(days);

/** Returns what the declared rate needs if it lasts for the whole window, and every payment is a message of its own. */
export function computeSizing(spec: ValidatorSwarmSpec, duplicateWindowDays = sizedWindowDays(spec)): Sizing {
  const paymentsPerDay = spec.capacity.paymentsPerDay;
  const ids = idsInWindow(paymentsPerDay, duplicateWindowDays);
  const idBytes = mostIds(paymentsPerDay, duplicateWindowDays) * bytesOf.id * keyFileOverhead;
  // An idle chain makes up to a block a second.
  const dayBytes = paymentsPerDay * bytesOf.payment + (busyBlocksPerDay(paymentsPerDay) + 86_400) * bytesOf.block;
  // A trail grows to twice its quota while the archive is away.
  const auditBytes = (spec.archive ? 2 : 1) * (spec.audit?.gigabytes ?? 2) * 1e9;
  return {
    paymentsPerDay,
    duplicateWindowDays,
    validatorMemory: inMi(memoryForIds(ids)),
    // The history takes half of the space that is left, and has to bridge a day without the archive.
    validatorVolume: inGi(idBytes + 2 * dayBytes + auditBytes + logBytes),
    gatewayMemory: "512Mi",
    archiveGrowthPerDay: inMi(paymentsPerDay * archivedPaymentBytes),
  };
}

const larger = (a: string, b: string) => (compareQuantities(a, b) < 0 ? b : a);

/** Returns the size of a validator's volume: the spec's, or else the computed one. */
export const validatorVolumeSize = (spec: ValidatorSwarmSpec): string =>
  spec.storage.size ?? larger("20Gi", computeSizing(spec).validatorVolume);

type Resources = PodTemplate["resources"];

/** What a container requests by default, as Kubernetes quantities. */
export type Requests = Readonly<Record<"cpu" | "memory", string>>;

/** Returns the default requests of a swarm's containers. The CPU is small enough for a trial on any node. */
export function defaultRequests(spec: ValidatorSwarmSpec) {
  const { validatorMemory, gatewayMemory } = computeSizing(spec);
  return {
    validator: { cpu: "100m", memory: validatorMemory },
    gateway: { cpu: "100m", memory: gatewayMemory },
    archiver: { cpu: "50m", memory: archiverMemory },
  };
}

/**
 * Adds the requests that are missing, so that a quota on requests admits the pod. Where there is a limit, Kubernetes
 * requests that. No limit is added: all validators would reach it at the same time.
 */
export function withDefaultRequests({ requests, limits }: Resources, defaults: Requests): Resources {
  const missing = (["cpu", "memory"] as const).filter((name) => (requests[name] ?? limits[name]) === undefined);
  return { requests: { ...requests, ...Object.fromEntries(missing.map((name) => [name, defaults[name]])) }, limits };
}

/** Returns the resources of the containers that are sized by the declared rate. */
export function podResources(spec: ValidatorSwarmSpec) {
  const { validator, gateway } = defaultRequests(spec);
  return {
    validator: withDefaultRequests(spec.podTemplate.resources, validator),
    gateway: withDefaultRequests(spec.gateway.podTemplate.resources, gateway),
  };
}

/** Returns a phrase with both numbers for each field that is too small. */
export function findShortfalls(spec: ValidatorSwarmSpec, needed: Sizing): readonly string[] {
  const { validator, gateway } = podResources(spec);
  const peakMemory = inMi(memoryForIds(mostIds(needed.paymentsPerDay, needed.duplicateWindowDays)));
  const fields = [
    ["storage.size", validatorVolumeSize(spec), needed.validatorVolume],
    ["podTemplate.resources.requests.memory", validator.requests.memory, needed.validatorMemory],
    ["podTemplate.resources.limits.memory", validator.limits.memory, peakMemory],
    ["gateway.podTemplate.resources.requests.memory", gateway.requests.memory, needed.gatewayMemory],
    ["gateway.podTemplate.resources.limits.memory", gateway.limits.memory, needed.gatewayMemory],
    ["archive.podTemplate.resources.limits.memory", spec.archive?.podTemplate.resources.limits.memory, archiverMemory],
  ] as const;
  return fields
    .filter(([field]) => spec.gateway.replicas > 0 || spec.gateway.groups || !field.startsWith("gateway"))
    .filter(([, given, least]) => given !== undefined && compareQuantities(given, least) < 0)
    .map(([field, given, least]) => `${field} is ${given} and needs ${least}`);
}
