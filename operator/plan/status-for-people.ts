/** Leaves out of the status what only says that all is as usual, so that `kubectl describe` shows what matters. */
import { isRoutine } from "../api/conditions.ts";
import type { ValidatorSwarmStatus } from "../api/status.ts";

export function withoutRoutine({ capacity, sites, ...status }: ValidatorSwarmStatus): ValidatorSwarmStatus {
  const conditions = status.conditions.filter((each) => !isRoutine(each));
  const isShort = conditions.some(({ type }) => type === "CapacitySufficient");
  // A cluster that holds all the power would only repeat `power` and `replicas`.
  const isAlone = sites?.every(({ own, power, needsKeyApproval }) => own && power > 0 && !needsKeyApproval);
  const isShared = status.seats.some(({ runBy }) => runBy !== undefined);
  return { ...status, conditions, ...(isShort && { capacity }), ...(sites && (isShared || !isAlone) && { sites }) };
}
