/**
 * Remembers refusals by the API server (a quota, an admission policy, a missing permission) and by validators (an
 * unauthorized key). The status and explanation quote them until a reconcile has none.
 */
import type { Explanation } from "../api/plan-explanation-config-map.ts";
import type { ValidatorSwarmStatus } from "../api/status.ts";
import type { ObjectKey } from "../kube/object-types-and-accessors.ts";
import { formatTime } from "../plan/time.ts";
import type { Finding } from "./status-writer.ts";

export interface Refusals {
  /** Refusals in this swarm's last reconcile. */
  readonly of: (swarm: ObjectKey) => readonly Finding[];
  /**
   * Stores the refusals of the current reconcile. True when they differ from the previous ones and must be reported.
   */
  readonly record: (swarm: ObjectKey, refused: readonly Finding[]) => boolean;
}

/** Ignores digits: the server puts counts into its refusals, and each status change would trigger another reconcile. */
const fingerprint = (refused: readonly Finding[]) =>
  refused.map(({ message }) => message.replaceAll(/\d+/g, "")).join();

export function createRefusals(): Refusals {
  const last = new Map<ObjectKey, readonly Finding[]>();
  return {
    of: (swarm) => last.get(swarm) ?? [],
    record(swarm, refused) {
      if (fingerprint(refused) === fingerprint(last.get(swarm) ?? [])) return false;
      if (refused.length === 0) last.delete(swarm);
      else last.set(swarm, refused);
      return true;
    },
  };
}

/**
 * Adds refusals to the conditions: `Reconciling` is false while there are any, and an unmet `Ready` quotes them too.
 */
export function statusWithRefusals(
  status: ValidatorSwarmStatus,
  refused: readonly Finding[],
  before: ValidatorSwarmStatus | undefined,
  now: number,
): ValidatorSwarmStatus {
  const [first] = refused;
  if (!first) return status;
  const messages = refused.map(({ message }) => message).join(" ");
  const message = truncateMessage(messages);
  const old = before?.conditions.find(({ type }) => type === "Reconciling");
  const lastTransitionTime = old?.status === "False" ? old.lastTransitionTime : formatTime(now);
  const conditions = status.conditions.map((each) => {
    if (each.type === "Reconciling")
      return { ...each, status: "False" as const, reason: first.reason, message, lastTransitionTime };
    const isOpen = each.type === "Ready" && each.status === "False";
    return isOpen ? { ...each, message: truncateMessage(`${each.message} ${messages}`) } : each;
  });
  return { ...status, conditions };
}

export const explanationWithRefusals = (explanation: Explanation, refused: readonly Finding[]): Explanation => ({
  ...explanation,
  waits: [
    ...refused.map((each) => ({ topic: "Refused", ...each, message: truncateMessage(each.message) })),
    ...explanation.waits,
  ],
});

/** Truncates a server message to the maximum length of a condition's message. */
const truncateMessage = (message: string) => message.slice(0, 32_768);
