/** Collects a swarm's checkpoints and their runs from the API, without evaluating them. */

import { z } from "zod";
import { decodeOutcome } from "../../protocol/checkpoint/pod-termination-message.ts";
import { parseStored } from "../api/common.ts";
import { objectStores } from "../api/spec/object-stores.ts";
import {
  checkpointDestination,
  namedDestination,
  destination as ownDestination,
  resolveDestination,
} from "../api/spec/storage.ts";
import { checkSwarmCheckpoint, readCheckpointStatus, type SwarmCheckpoint } from "../api/swarm-checkpoint.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { refuseReferences } from "../extensions/admission.ts";
import type { ObjectCache } from "../kube/informers.ts";
import { persistentVolumeClaims, pods, swarmCheckpoints } from "../kube/kinds.ts";
import { idOf, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import { isAbandoned, readTermination } from "../objects/checkpoint-job-pod.ts";
import { checkpointLabel, scheduledLabel } from "../objects/names.ts";
import { podProgress, type Surroundings } from "../objects/workload-progress.ts";
import type { PlacedCheckpoint } from "../plan/checkpoints/destination.ts";
import type { CheckpointPolicy, ObservedCheckpoint, ObservedRun, RunResult } from "../plan/checkpoints/input.ts";
import { refuseOwnBucket } from "./own-bucket.ts";

/** A valid SwarmCheckpoint. */
export interface ReadCheckpoint {
  readonly object: StoredObject;
  readonly spec: SwarmCheckpoint["spec"];
  readonly seen: ObservedCheckpoint;
}

export interface ObservedCheckpoints {
  readonly checkpoints: readonly ReadCheckpoint[];
  readonly runs: readonly ObservedRun[];
}

const parseTimeMs = (text = "") => Date.parse(text) || 0;

/** Reads the swarm's checkpoints and leaves out invalid objects. */
export function observeCheckpoints(
  swarm: StoredObject,
  spec: ValidatorSwarmSpec,
  objects: ObjectCache,
  { now, warningOf }: Pick<Surroundings, "now" | "warningOf">,
): ObservedCheckpoints {
  const id = idOf(swarm);
  const checkpoints = objects
    .childrenOf(swarmCheckpoints, id)
    .flatMap((object) => parseCheckpoint(object, spec, objects) ?? []);
  const names = new Map(checkpoints.map(({ object }) => [object.metadata.uid, object.metadata.name]));
  const around = { claims: objects.childrenOf(persistentVolumeClaims, id), now, warningOf };
  const runs = objects.childrenOf(pods, id).flatMap((pod) => readRun(pod, names, around) ?? []);
  return { checkpoints, runs };
}

function parseCheckpoint(
  object: StoredObject,
  swarm: ValidatorSwarmSpec,
  objects: ObjectCache,
): ReadCheckpoint | undefined {
  const parsed = checkSwarmCheckpoint(object, true);
  if (parsed.kind === "invalid") return undefined;
  const { spec } = parsed.checkpoint;
  const { metadata } = object;
  const { name, uid, generation = 0, labels } = metadata;
  const seen: ObservedCheckpoint = {
    name,
    uid,
    generation,
    createdAt: parseTimeMs(metadata.creationTimestamp),
    scheduled: labels?.[scheduledLabel] === "true",
    deleting: metadata.deletionTimestamp !== undefined,
    verify: spec.verifyByRestore,
    height: spec.height,
    destination: spec.destination ?? checkpointDestination(swarm),
    forbidden:
      refuseReferences(objects, metadata.namespace, object)?.message ??
      (spec.destination?.s3 && refuseOwnBucket(spec.destination.s3, swarm)),
    // A checkpoint with a damaged status starts over.
    status: readCheckpointStatus(object["status"]),
  };
  return { object, spec, seen };
}

const withDestination = z
  .object({ objectStores, checkpoints: z.object({ destination: namedDestination() }) })
  .refine(({ objectStores: stores, checkpoints: { destination } }) =>
    [undefined, ...stores.map(({ name }) => name)].includes(destination.objectStore),
  );

/** Reads a swarm's checkpoints for its recovery point, which is wanted even while the rest of its spec is invalid. */
export function placeCheckpoints(swarm: StoredObject, objects: ObjectCache): readonly PlacedCheckpoint[] {
  const spec = parseStored(withDestination, swarm["spec"]).data;
  const ofSwarm = spec && resolveDestination(spec, spec.checkpoints.destination);
  return objects.childrenOf(swarmCheckpoints, idOf(swarm)).map((object) => ({
    destination: parseStored(ownDestination, Object(object["spec"]).destination).data ?? ofSwarm,
    status: readCheckpointStatus(object["status"]),
  }));
}

function readRun(
  pod: StoredObject,
  names: ReadonlyMap<string, string>,
  around: Omit<Surroundings, "pods">,
): ObservedRun | undefined {
  const of = pod.metadata.labels?.[checkpointLabel];
  if (of === undefined) return undefined;
  const { name, uid, creationTimestamp, deletionTimestamp } = pod.metadata;
  const end = readTermination(pod);
  const started = textAt(pod["status"], "phase") === "Running";
  const result = end && parseRunResult(end.message);
  return {
    checkpoint: names.get(of) ?? "",
    pod: name,
    podUid: uid,
    deleting: deletionTimestamp !== undefined,
    abandoned: isAbandoned(pod),
    started,
    obstacle: started || end ? undefined : podProgress(pod, around),
    createdAt: parseTimeMs(creationTimestamp),
    end: end && result && { at: end.at, result },
  };
}

/** Parses the termination message of a run. */
export const parseRunResult = (terminationMessage: string): RunResult =>
  decodeOutcome(terminationMessage) ?? unparsableResult(terminationMessage);

/** The result of a run that ended without a valid message. */
const unparsableResult = (terminationMessage: string) => ({
  failure: {
    reason: "RunFailed",
    message: terminationMessage === "" ? "The run ended without a message." : terminationMessage.slice(0, 1_024),
  },
});

/** Undefined when the spec asks for no checkpoints. */
export function policyOf({ checkpoints }: ValidatorSwarmSpec): CheckpointPolicy | undefined {
  if (!checkpoints) return undefined;
  const { schedule, everyBlocks, retention, maxAgeSeconds, verifyByRestore } = checkpoints;
  return { schedule, everyBlocks, retention, maxAge: maxAgeSeconds * 1_000, verify: verifyByRestore };
}
