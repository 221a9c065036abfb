/** Whether the pods of each component run. A pod that is about to be replaced by a corrected one fails nothing. */
import { inProgress, notFailed, type Progress, worstOf } from "../api/progress.ts";
import { gatewayRevisions } from "./blue-green/gateways.ts";
import { type Facts, isKept } from "./derived-facts.ts";

/** The worst of the validators' pods, with greens and canaries; undefined when all are ready. */
export function validatorsObstacle(facts: Facts): Progress | undefined {
  const obstacles = facts.identities.flatMap((identity) => {
    const { pod, loss } = identity;
    if (!pod?.progress || pod.progress.state === "Current" || !isKept(facts, identity)) return [];
    // A learner is not ready until it is admitted and has caught up. The planners wait for that themselves.
    if (!identity.inSet && pod.progress.reason === "PodNotReady") return [];
    // A successor mends any loss but the want of a node.
    const isReplaced = loss !== undefined && loss.reason !== "unscheduled";
    return [isReplaced ? notFailed(pod.progress) : ofRevision(facts, pod.revision, pod.progress)];
  });
  const worst = worstOf(obstacles);
  if (!worst || obstacles.length === 1) return worst;
  return { ...worst, message: `${worst.message} In all, ${obstacles.length} validators are not ready.` };
}

/** The worst of the gateways, with the green one; undefined when all are ready and of their revision. */
export function gatewaysObstacle(facts: Facts): Progress | undefined {
  const { gateways } = facts.snapshot;
  if (!gateways || gateways.wanted === 0) return undefined;
  const { progress, revision, green } = gateways;
  const isOutdated = progress !== undefined && revision !== gatewayRevisions(facts).serving;
  return worstOf([
    progress && ofRevision(facts, revision, progress),
    green?.progress && ofRevision(facts, green.revision, green.progress),
    isOutdated ? inProgress("GatewaysUpdating", "The gateways still run the former revision.") : undefined,
  ]);
}

const ofRevision = (facts: Facts, revision: string, progress: Progress) =>
  isRequested(facts, revision) ? progress : notFailed(progress);

/** Whether the spec asks for pods of this revision. */
export const isRequested = ({ desired: { podRevision, canary } }: Facts, revision: string): boolean =>
  [podRevision, canary?.revision, canary?.promotedRevision].includes(revision);
