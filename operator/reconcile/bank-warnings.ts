/**
 * Says in `GatewaysAvailable` which banks the gateways cannot serve. A bank's own order can cause that, so it changes
 * neither `Ready` nor `Stalled`: otherwise one bank could fail everybody's Helm upgrades. A group without a ready
 * gateway leaves the swarm ready for the others too.
 */

import { listNames } from "../../lib/list-names.ts";
import { isRoutine } from "../api/conditions.ts";
import type { ValidatorSwarmStatus } from "../api/status.ts";
import { notPermitted } from "../apply/rejected-request-tracker.ts";
import { conditionOf } from "../plan/checkpoints/status.ts";
import type { PermittedGateways } from "./permitted-gateways.ts";

interface BankWarnings extends Pick<PermittedGateways, "stopped" | "unpushed"> {
  /** BICs of the served banks for which no certificate counts. */
  readonly withoutAccess: readonly string[];
}

export function withBankWarnings(
  status: ValidatorSwarmStatus,
  { stopped, unpushed, withoutAccess }: BankWarnings,
  before: ValidatorSwarmStatus | undefined,
  now: number,
): ValidatorSwarmStatus {
  const uncallable = `Nobody can call for ${listNames(withoutAccess)}, because the chain has no access for them. Each bank grants it with the order grant-access (docs/operations/controls.md).`;
  const down = status.gatewayGroups?.flatMap(({ name, replicas, readyReplicas }) =>
    replicas > 0 && readyReplicas === 0 ? name : [],
  );
  const faults = [
    ...(down?.length
      ? [
          {
            reason: "GroupUnavailable",
            message: `These groups have no ready gateway, so their banks cannot pay: ${listNames(down)}.`,
          },
        ]
      : []),
    ...(stopped ? [{ reason: "BankCannotSend", message: stopped }] : []),
  ];
  const warnings = [
    ...faults,
    ...(unpushed ? [{ reason: notPermitted, message: unpushed }] : []),
    ...(withoutAccess.length > 0 ? [{ reason: "BankWithoutAccess", message: uncallable }] : []),
  ];
  const [first] = warnings;
  if (!first) return status;
  const conditions = status.conditions.map((each) => {
    if (each.type !== "GatewaysAvailable") return each;
    const message = [each, ...warnings]
      .map((one) => one.message)
      .join(" ")
      .slice(0, 32_768);
    if (each.status !== "True") return { ...each, message };
    const reason = faults.length > 0 || isRoutine(each) ? first.reason : each.reason;
    const finding = { type: each.type, status: faults.length > 0 ? "False" : "True", reason, message } as const;
    return conditionOf(before?.conditions ?? [], finding, status.observedGeneration, now);
  });
  return { ...status, conditions };
}
