/** Says what a swarm without an archive will forget. Gateways keep no records that could make up for one. */
import { sizedWindowDays } from "../api/capacity.ts";
import type { ValidatorSwarmStatus } from "../api/status.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { conditionOf } from "./checkpoints/status.ts";

interface HistoryInput {
  readonly spec: ValidatorSwarmSpec;
  readonly before: ValidatorSwarmStatus | undefined;
  readonly now: number;
}

/** Adds the condition HistoryKept, which is always false, if the swarm has no archive. */
export function withHistoryWarning(
  status: ValidatorSwarmStatus,
  { spec, before, now }: HistoryInput,
): ValidatorSwarmStatus {
  if (spec.archive) return status;
  // The capacity has the chain's window, which governance may have changed since genesis.
  const days = status.capacity?.duplicateWindowDays ?? sizedWindowDays(spec);
  const message = `This does not stop payments, but without an archive the swarm forgets them. Once validators have pruned a file's block, its resend, its status and its feed entries get 410 (no longer known). After ${days} days, a settled payment cannot be found by its UETR either. Set spec.archive before banks rely on this swarm.`;
  const finding = { type: "HistoryKept", status: "False", reason: "NoArchive", message } as const;
  const condition = conditionOf(before?.conditions ?? [], finding, status.observedGeneration, now);
  return { ...status, conditions: [...status.conditions, condition] };
}
