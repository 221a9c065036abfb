/** Reports whether the spec carries its declared capacity. No decision depends on it, so it never stops a swarm. */
import { computeSizing, findShortfalls, sizedWindowDays } from "../api/capacity.ts";
import type { ValidatorSwarmSpec } from "../api/spec/spec.ts";
import type { ValidatorSwarmStatus } from "../api/status.ts";
import { conditionOf } from "./checkpoints/status.ts";
import type { Report } from "./observed-state-types.ts";

interface CapacityInput {
  readonly spec: ValidatorSwarmSpec;
  readonly reports: readonly Pick<Report, "duplicateWindowDays">[];
  readonly before: ValidatorSwarmStatus | undefined;
  readonly now: number;
}

/** Adds `capacity` and the condition CapacitySufficient, for the chain's window or a longer one that the spec plans. */
export function withCapacity(
  status: ValidatorSwarmStatus,
  { spec, reports, before, now }: CapacityInput,
): ValidatorSwarmStatus {
  // The claims are not proven, so the median counts.
  const claims = reports.flatMap(({ duplicateWindowDays }) => duplicateWindowDays ?? []).sort((a, b) => a - b);
  const onChain = claims[claims.length >> 1] ?? before?.capacity?.duplicateWindowDays ?? sizedWindowDays(spec);
  const days = Math.max(onChain, spec.capacity.duplicateWindowDays ?? 0);
  const capacity = computeSizing(spec, days);
  const shortfalls = findShortfalls(spec, capacity);
  const load = `${capacity.paymentsPerDay.toLocaleString("en-US")} payments a day with a duplicate window of ${days} days`;
  const hint = days > sizedWindowDays(spec) ? ` Defaults follow once capacity.duplicateWindowDays is ${days}.` : "";
  const finding =
    shortfalls.length === 0
      ? ({ status: "True", reason: "Sufficient", message: `The spec carries ${load}.` } as const)
      : ({ status: "False", reason: "TooSmall", message: `For ${load}, ${shortfalls.join("; ")}.${hint}` } as const);
  const condition = conditionOf(
    before?.conditions ?? [],
    { type: "CapacitySufficient", ...finding },
    status.observedGeneration,
    now,
  );
  return { ...status, capacity, conditions: [...status.conditions, condition] };
}
