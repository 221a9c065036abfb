/**
 * Finds out how far a restore gets, before there is a genesis: a run executes the archive's blocks on the checkpoint,
 * and its result becomes `status.restorePoint`, from which `swarm site found` makes the genesis.
 */
import { describeReached } from "../../protocol/checkpoint/pod-termination-message.ts";
import { replayedBuckets } from "../api/spec/archive.ts";
import type { ValidatorSwarmStatus } from "../api/status.ts";
import type { ApplyContext } from "../apply/context.ts";
import { type EnsureResult, ensured } from "../apply/ensure-result.ts";
import { persistentVolumeClaims } from "../kube/kinds.ts";
import { idOf } from "../kube/object-types-and-accessors.ts";
import { readTermination, runName } from "../objects/checkpoint-job-pod.ts";
import { restoreLabel } from "../objects/names.ts";
import { historyOf } from "../objects/pod.ts";
import { podProgress, type Surroundings } from "../objects/workload-progress.ts";
import { formatTime } from "../plan/time.ts";
import { parseRunResult } from "./observe.ts";
import { findRestoreSource, type RestoreInput, removeRunIf, retryMs, runOf, startRun } from "./restore.ts";

const labelPrefix = "replay-";
/** A changed spec may name another checkpoint, archive or height, so each generation has a run of its own. */
const labelOf = ({ swarm }: RestoreInput) => `${labelPrefix}${swarm.metadata.generation ?? 0}`;

const isWanted = ({ spec, genesis }: RestoreInput) =>
  !genesis && spec.restoreFrom !== undefined && replayedBuckets(spec).length > 0;

export async function reconcileReplay(context: ApplyContext & RestoreInput): Promise<EnsureResult> {
  const { swarm, spec, objects, now } = context;
  const run = runOf(swarm, objects, labelPrefix);
  if (run) {
    const end = readTermination(run);
    const isCurrent = isWanted(context) && run.metadata.labels?.[restoreLabel] === labelOf(context);
    // A run that has succeeded stays, because the status is read from it.
    const isDue = end !== undefined && !parseRunResult(end.message).reached && now >= end.at + retryMs;
    return removeRunIf(context, run, !isCurrent || isDue);
  }
  if (!spec.restoreFrom || !isWanted(context)) return ensured;
  const source = findRestoreSource(context, spec.restoreFrom);
  if (typeof source === "string") return { kind: "refused", message: source };
  const chainId = /^manifests\/([0-9a-f]{64})\//.exec(source.manifest)?.[1];
  if (!chainId) return { kind: "refused", message: "spec.restoreFrom.manifest must begin with manifests/CHAIN/." };
  return startRun(context, source, {
    name: runName("replay", swarm.metadata.name),
    labels: { [restoreLabel]: labelOf(context) },
    command: "replay",
    settings: { chainId, height: spec.restoreFrom.height ?? 0 },
    validators: [],
  });
}

/** Returns `status.restorePoint`, if the swarm has one. It has no height until the run has succeeded. */
export function restorePointOf(
  input: RestoreInput,
  warningOf: Surroundings["warningOf"],
): Pick<ValidatorSwarmStatus, "restorePoint"> {
  const { swarm, spec, objects, now } = input;
  if (!spec.restoreFrom || !isWanted(input)) return {};
  const observedGeneration = swarm.metadata.generation ?? 0;
  const saying = (message: string) => ({ observedGeneration, message: message.slice(0, 2_048) });
  const run = runOf(swarm, objects, labelPrefix);
  if (run?.metadata.labels?.[restoreLabel] !== labelOf(input)) {
    const source = findRestoreSource(input, spec.restoreFrom);
    return { restorePoint: saying(typeof source === "string" ? source : "The replay of the archive has not begun.") };
  }
  const end = readTermination(run);
  if (!end) {
    const claims = objects.childrenOf(persistentVolumeClaims, idOf(swarm));
    const obstacle = historyOf(run).started ? undefined : podProgress(run, { claims, now, warningOf });
    return { restorePoint: saying(obstacle?.message ?? `The pod ${run.metadata.name} is replaying the archive.`) };
  }
  const { reached, failure } = parseRunResult(end.message);
  if (!reached) return { restorePoint: saying(`The replay has failed, and is tried again: ${failure?.message}`) };
  const { chainId, height, stateRoot, archiveHeight, time } = reached;
  const point = { chainId, height, stateRoot, archiveHeight, time: formatTime(time) };
  return { restorePoint: { ...point, ...saying(describeReached(reached)) } };
}
