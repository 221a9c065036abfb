/** Conditions for `Swarm.waitForStatus`. */
import type { ValidatorSwarmStatus } from "../../operator/api/status.ts";

export const findCondition = (status: ValidatorSwarmStatus, type: string) =>
  status.conditions.find((each) => each.type === type);

/** A rejected release stalls a swarm while its pods are still going back. */
export const isSteady = (status: ValidatorSwarmStatus) =>
  findCondition(status, "Ready")?.status === "True" &&
  findCondition(status, "Reconciling")?.status === "False" &&
  (findCondition(status, "Stalled") === undefined || isIdle(status));

export const inStage = (stage: RolloutStage) => (status: ValidatorSwarmStatus) => status.rollout?.stage === stage;
type RolloutStage = NonNullable<ValidatorSwarmStatus["rollout"]>["stage"];

export const isIdle = (status: ValidatorSwarmStatus) =>
  inStage("Idle")(status) && findCondition(status, "Ready")?.status === "True" && status.disruptionLock === undefined;
