/**
 * What the controller logs. Only the fields named here are written: names, the operator's own sentences,
 * and messages of an API server; never API objects, keys or certificates.
 */
import type { Level, Logger } from "pino";
import type { ActionResult } from "../apply/perform-action.ts";
import type { ApiFailure } from "../kube/api-client.ts";
import type { ControllerObservation } from "../kube/controller-runtime.ts";
import type { Action } from "../plan/actions.ts";

export interface OperatorLog {
  /** Logs an action of the planner and its result. */
  readonly action: (swarm: string, action: Action, result: ActionResult) => void;
  /** Logs why a reconcile did nothing. */
  readonly problem: (swarm: string, problem: { readonly reason: string; readonly message: string }) => void;
  /** Logs elections and the state of watched collections. */
  readonly observation: (observation: ControllerObservation) => void;
}

type LogFields = Readonly<Record<string, string | number | boolean>>;

export function createOperatorLog(logger: Logger): OperatorLog {
  const write = (level: Level, event: string, fields: LogFields) => logger[level](fields, event);

  return {
    action(swarm, action, result) {
      const identity = "identity" in action ? { identity: action.identity } : {};
      const fields = { swarm, action: action.kind, ...identity, reason: action.reason, why: action.message };
      switch (result.kind) {
        case "done":
          return write("info", "action", { ...fields, result: "done" });
        case "outdated":
          // The next plan takes the change into account, so this needs no attention.
          return write("debug", "action", { ...fields, result: "outdated", problem: result.message });
        case "refused":
        case "failed":
          return write("warn", "action", { ...fields, result: result.kind, problem: result.message });
      }
    },
    problem: (swarm, { reason, message }) => write("warn", "swarm-problem", { swarm, reason, problem: message }),
    observation(seen) {
      if (seen.about === "election") return election(seen.event);
      const { kind, observation } = seen;
      const fields = { collection: kind.plural };
      switch (observation.kind) {
        case "failed":
          return write("warn", "collection-failed", {
            ...fields,
            during: observation.during,
            ...failureFields(observation.failure),
          });
        case "expired":
          return write("info", "collection-expired", fields);
        case "listed":
        case "watching":
        case "watch-ended":
          return write("debug", `collection-${observation.kind}`, fields);
      }
    },
  };

  function election(event: Extract<ControllerObservation, { about: "election" }>["event"]): void {
    switch (event.kind) {
      case "leading":
        return write("info", "leading", { transitions: event.transitions });
      case "following":
        return write("info", "following", { holder: event.holder });
      case "stopped":
        return write(event.why === "released" ? "info" : "warn", "stopped-leading", { why: event.why });
      case "failed":
        return write("warn", "election-failed", failureFields(event.failure));
    }
  }
}

const failureFields = ({ kind, status, message }: ApiFailure): LogFields => ({
  failure: kind,
  status,
  problem: message,
});
