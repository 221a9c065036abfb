/** Collects a swarm's checkpoints and their runs from the API, without judging them. */
import { decodeOutcome } from "../../protocol/checkpoint/outcome.ts";
import { checkSwarmCheckpoint, readCheckpointStatus, type SwarmCheckpoint } from "../api/swarm-checkpoint.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { pods, swarmCheckpoints } from "../kube/kinds.ts";
import { keyOf, type StoredObject, textAt } from "../kube/objects.ts";
import type { Objects } from "../kube/watched.ts";
import { type Destination, isAbandoned, runEnd } from "../objects/checkpoint.ts";
import { checkpointLabel, scheduledLabel } from "../objects/names.ts";
import type { CheckpointPolicy, RunResult, SeenCheckpoint, SeenRun } from "../plan/checkpoints.ts";

/** A valid SwarmCheckpoint. */
export interface ReadCheckpoint {
  readonly object: StoredObject;
  readonly spec: SwarmCheckpoint["spec"];
  readonly destination: Destination | undefined;
  readonly seen: SeenCheckpoint;
}

export interface ObservedCheckpoints {
  readonly checkpoints: readonly ReadCheckpoint[];
  readonly runs: readonly SeenRun[];
}

const ms = (text: string | undefined) => {
  const parsed = Date.parse(text ?? "");
  return Number.isNaN(parsed) ? 0 : parsed;
};

/** Reads the swarm's checkpoints and leaves out invalid objects. */
export function observeCheckpoints(
  swarm: StoredObject,
  spec: ValidatorSwarmSpec,
  objects: Objects,
): ObservedCheckpoints {
  const key = keyOf(swarm);
  const checkpoints = objects.partsOf(swarmCheckpoints, key).flatMap((object) => read(object, spec) ?? []);
  const names = new Map(checkpoints.map(({ object }) => [object.metadata.uid, object.metadata.name]));
  const runs = objects.partsOf(pods, key).flatMap((pod) => readRun(pod, names) ?? []);
  return { checkpoints, runs };
}

function read(object: StoredObject, swarm: ValidatorSwarmSpec): ReadCheckpoint | undefined {
  const parsed = checkSwarmCheckpoint(object, true);
  if (parsed.kind === "invalid") return undefined;
  const { spec } = parsed.checkpoint;
  const destination = spec.destination ?? swarm.checkpoints?.destination;
  const { metadata } = object;
  const { name, uid, generation = 0, labels } = metadata;
  const seen: SeenCheckpoint = {
    name,
    uid,
    generation,
    createdAt: ms(metadata.creationTimestamp),
    scheduled: labels?.[scheduledLabel] === "true",
    deleting: metadata.deletionTimestamp !== undefined,
    verify: spec.verifyByRestore,
    destined: destination !== undefined,
    // A checkpoint with a damaged status starts over.
    status: readCheckpointStatus(object["status"]),
  };
  return { object, spec, destination, seen };
}

function readRun(pod: StoredObject, names: ReadonlyMap<string, string>): SeenRun | undefined {
  const of = pod.metadata.labels?.[checkpointLabel];
  if (of === undefined) return undefined;
  const { name, uid, creationTimestamp, deletionTimestamp } = pod.metadata;
  const end = runEnd(pod);
  const result = end && resultOf(end.said);
  return {
    checkpoint: names.get(of) ?? "",
    pod: name,
    podUid: uid,
    deleting: deletionTimestamp !== undefined,
    abandoned: isAbandoned(pod),
    started: textAt(pod["status"], "phase") === "Running",
    createdAt: ms(creationTimestamp),
    end: end && result && { at: end.at, result },
  };
}

/** Parses the termination message of a run. */
export const resultOf = (said: string): RunResult => decodeOutcome(said) ?? silent(said);

/** The result of a run that ended without a valid message. */
const silent = (said: string) => ({
  failure: { reason: "RunFailed", message: said === "" ? "The run ended without a message." : said.slice(0, 1_024) },
});

/** Undefined when the spec asks for no checkpoints. */
export function policyOf({ checkpoints }: ValidatorSwarmSpec): CheckpointPolicy | undefined {
  if (!checkpoints) return undefined;
  const { schedule, everyBlocks, retention, maxAgeSeconds, verifyByRestore } = checkpoints;
  return { schedule, everyBlocks, retention, maxAge: maxAgeSeconds * 1_000, verify: verifyByRestore };
}
