/**
 * Remembers refusals by the API server (a quota, an admission policy, a missing permission) and by validators (an
 * unauthorized key). The status and explanation quote them until a reconcile has none.
 */
import { isRoutine } from "../api/conditions.ts";
import type { Explanation } from "../api/plan-explanation-config-map.ts";
import { failed, inProgress, type Progress, patienceMs, progressIn, worstOf } from "../api/progress.ts";
import type { Condition, ValidatorSwarmStatus } from "../api/status.ts";
import type { ObjectId } from "../kube/object-types-and-accessors.ts";
import { replaceProgress } from "./replace-progress.ts";
import type { Finding } from "./status-writer.ts";

export interface Refusals {
  /** Refusals in this swarm's last reconcile. */
  readonly of: (swarm: ObjectId) => readonly Finding[];
  /** How long this swarm's reconciles have had refusals without a break, ms. */
  readonly ageOf: (swarm: ObjectId) => number;
  /**
   * Stores the refusals of the current reconcile. True when they differ from the previous ones and must be reported.
   */
  readonly record: (swarm: ObjectId, refused: readonly Finding[]) => boolean;
}

/** The reason for settings of gateways that the chain does not permit. Its message quotes an order, digits and all. */
export const notPermitted = "SettingsNotPermitted";

/** Ignores digits: the server puts counts into its refusals, and each status change would trigger another reconcile. */
const fingerprint = (refused: readonly Finding[]) =>
  refused.map(({ reason, message }) => (reason === notPermitted ? message : message.replaceAll(/\d+/g, ""))).join();

export function createRefusals(now: () => number): Refusals {
  const since = new Map<ObjectId, number>();
  const last = new Map<ObjectId, readonly Finding[]>();
  return {
    of: (swarm) => last.get(swarm) ?? [],
    ageOf: (swarm) => now() - (since.get(swarm) ?? now()),
    record(swarm, refused) {
      if (refused.length === 0) since.delete(swarm);
      else if (!since.has(swarm)) since.set(swarm, now());
      if (fingerprint(refused) === fingerprint(last.get(swarm) ?? [])) return false;
      if (refused.length === 0) last.delete(swarm);
      else last.set(swarm, refused);
      return true;
    },
  };
}

/** Quotes all refusals; undefined without any. A new namespace refuses pods for a moment, and that is no failure. */
export function refusalProgress(refused: readonly Finding[], ageMs: number): Progress | undefined {
  const [first] = refused;
  return first && (ageMs >= patienceMs.refusal ? failed : inProgress)(first.reason, quoteAll(refused));
}

/** The condition of the component that each kind of refusal is about. */
const conditionOfRefusal: Readonly<Record<string, Condition["type"]>> = {
  Refused: "ValidatorsRunning",
  PodsRefused: "ValidatorsRunning",
  GatewaysRefused: "GatewaysAvailable",
  [notPermitted]: "GatewaysAvailable",
  ArchiveRefused: "ArchiversRunning",
};

/** Adds refusals to `Reconciling` and `Stalled`, to their component's condition, and to `Ready` if it is false. */
export function statusWithRefusals(
  status: ValidatorSwarmStatus,
  { refused, ageMs }: { readonly refused: readonly Finding[]; readonly ageMs: number },
  before: ValidatorSwarmStatus | undefined,
  now: number,
): ValidatorSwarmStatus {
  const refusal = refusalProgress(refused, ageMs);
  if (!refusal) return status;
  const conditions = status.conditions.map((each) => {
    const isUnready = each.type === "Ready" && each.status === "False";
    const own = refused.filter(({ reason }) => isUnready || each.type === conditionOfRefusal[reason]);
    if (!own[0]) return each;
    // With its routine reason, the condition would be left out of the status.
    return { ...each, reason: isRoutine(each) ? own[0].reason : each.reason, message: quoteAll([each, ...own]) };
  });
  const progress = worstOf([refusal, progressIn(conditions)]) ?? refusal;
  return replaceProgress({ ...status, conditions }, progress, before, now);
}

/** Joins the findings' messages into one that fits a condition. */
export const quoteAll = (findings: readonly Finding[]) =>
  truncateMessage(findings.map(({ message }) => message).join(" "));

export const explanationWithRefusals = (explanation: Explanation, refused: readonly Finding[]): Explanation => ({
  ...explanation,
  waits: [
    ...refused.map((each) => ({ topic: "Refused", ...each, message: truncateMessage(each.message) })),
    ...explanation.waits,
  ],
});

/** Truncates a server message to the maximum length of a condition's message. */
const truncateMessage = (message: string) => message.slice(0, 32_768);
