/**
 * The objects that the operator will make for a spec, built by the very functions that make them later. What depends on
 * a chain is left empty, and one validator stands for all.
 */
import { linkOf } from "../api/spec/links.ts";
import { bucketNamed } from "../api/spec/object-stores.ts";
import { checkpointDestination } from "../api/spec/storage.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import {
  isRecord,
  type JsonRecord,
  type KubeObject,
  numberAt,
  type StoredObject,
} from "../kube/object-types-and-accessors.ts";
import { archiverObjects } from "../objects/archiver.ts";
import { type RunInput, runName, runObjects } from "../objects/checkpoint-job-pod.ts";
import { gatewayObjects } from "../objects/gateway.ts";
import { checkpointVolume } from "../objects/names.ts";
import type { Platform } from "../objects/platform-interface.ts";
import { podObject } from "../objects/pod.ts";
import { relayerObjects } from "../objects/relayer.ts";
import { volumeObject } from "../objects/volume.ts";

export interface PlannedSwarm {
  readonly swarm: StoredObject;
  readonly spec: ValidatorSwarmSpec;
  readonly platform: Platform;
}

/** Leaves out workloads without replicas, such as the gateways of a swarm whose banks run their own. */
export function plannedObjects({ swarm, spec: given, platform }: PlannedSwarm): readonly KubeObject[] {
  // A swarm that hibernates needs everything again when it wakes.
  const spec = { ...given, hibernate: false };
  const { archive } = spec;
  const link = linkOf({ spec });
  const client = { swarm, spec, validators: [] };
  const identity = { name: swarm.metadata.name, seat: swarm.metadata.name, generation: 1 };
  const place = { region: spec.regions[0]?.name ?? "", zone: undefined, node: undefined };
  const others = [
    ...gatewayObjects({ ...client, serving: { revision: "", spec }, green: undefined }, platform),
    ...(archive ? archiverObjects({ swarm, spec, archive, genesis: "", anchor: "", identities: [] }, platform) : []),
    ...plannedRuns(swarm, spec).flatMap((run) => runObjects(run, platform)),
    ...(link ? relayerObjects(client, link, client, platform) : []),
  ];
  return [
    podObject({ swarm, spec, identity, revision: "", place }, platform),
    volumeObject(swarm, spec, identity),
    ...others.map(({ object }) => object).filter((object) => numberAt(object["spec"], "replicas") !== 0),
  ];
}

/** The runs of the checkpoint program: one that takes a checkpoint, and one that restores from a bucket. */
function plannedRuns(swarm: StoredObject, spec: ValidatorSwarmSpec): readonly RunInput[] {
  const { name } = swarm.metadata;
  const run = { swarm, spec, owner: swarm, labels: {}, claim: checkpointVolume(name), settings: {}, validators: [] };
  const runs: RunInput[] = [];
  const destination = checkpointDestination(spec);
  if (destination) runs.push({ ...run, name: runName("checkpoint", name), command: "take", destination });
  const { objectStore, manifest } = spec.restoreFrom ?? {};
  if (objectStore === undefined) return runs;
  // A restore only reads, so it needs no lock.
  const { objectLock: _, ...s3 } = bucketNamed(spec, objectStore);
  const restore = { name: runName("restore", name), destination: { s3 }, settings: { manifest } };
  return [...runs, { ...run, ...restore, command: "restore" }];
}

/** Returns the metadata and spec of a pod, or of a workload's pods; undefined for other objects. */
export function podTemplateOf(object: KubeObject): JsonRecord | undefined {
  if (object.kind === "Pod") return object;
  const template = isRecord(object["spec"]) ? object["spec"]["template"] : undefined;
  return isRecord(template) ? template : undefined;
}
