/** Decisions of a sub-planner: act at once, claim the disruption lock, persist a fact, or wait; each with a message. */
import type { Action } from "./actions.ts";
import type { Disruption, DisruptionLock, SeatMemory } from "./observed-state-types.ts";

export type Topic =
  | "Bootstrap"
  | "Placement"
  | "Repair"
  | "Membership"
  | "Rollout"
  | "BlueGreen"
  | "Canary"
  | "Eviction"
  | "Deletion"
  | "DisruptionLock";

export type Decision =
  /** An action that takes no power away and can be done at any time. */
  | { readonly kind: "act"; readonly topic: Topic; readonly action: Action }
  /**
   * An action that takes power or changes the chain, and so needs the disruption lock. `steps` are performed while it
   * is held.
   */
  | {
      readonly kind: "claim";
      readonly topic: Topic;
      readonly claim: Disruption;
      readonly reason: string;
      readonly message: string;
      readonly steps: (lock: DisruptionLock) => readonly Action[];
    }
  /** A fact to write into the status before anything is done that depends on it. */
  | { readonly kind: "remember"; readonly topic: Topic; readonly seat: SeatMemory; readonly message: string }
  | { readonly kind: "wait"; readonly topic: Topic; readonly reason: string; readonly message: string };

export const act = (topic: Topic, action: Action): Decision => ({ kind: "act", topic, action });
export const wait = (topic: Topic, reason: string, message: string): Decision => ({
  kind: "wait",
  topic,
  reason,
  message,
});
