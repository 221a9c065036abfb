/** Reports whether the spec and the volumes carry the declared capacity. No decision depends on it, so it never stops a swarm. */

import { sharedCapacity } from "../../protocol/ledger/state/shares/allocation.ts";
import { computeSizing, findShortfalls, type Sizing, sizedWindowDays } from "../api/capacity.ts";
import type { ValidatorSwarmSpec } from "../api/spec/spec.ts";
import type { ValidatorSwarmStatus } from "../api/status.ts";
import { conditionOf } from "./checkpoints/status.ts";
import type { Report } from "./observed-state-types.ts";
import { formatSize, parseSize } from "./storage/resize.ts";

export interface BoundVolume {
  readonly name: string;
  /** Bytes that it has, whatever its claim asks for. */
  readonly capacity: number;
}

interface CapacityInput {
  readonly spec: ValidatorSwarmSpec;
  readonly volumes: readonly BoundVolume[];
  readonly reports: readonly Pick<Report, "duplicateWindowDays" | "paymentsPerDay">[];
  readonly before: ValidatorSwarmStatus | undefined;
  readonly now: number;
}

/** The claims are not proven, so the median counts. */
function medianOf(reports: CapacityInput["reports"], field: keyof CapacityInput["reports"][number]) {
  const claims = reports.flatMap((report) => report[field] ?? []).sort((a, b) => a - b);
  return claims[claims.length >> 1];
}

const perDay = (payments: number) => `${payments.toLocaleString("en-US")} payments a day`;

/** `onChain`: the payments a day that the chain declares. */
function judge(spec: ValidatorSwarmSpec, volumes: readonly BoundVolume[], capacity: Sizing, onChain: number) {
  const { paymentsPerDay, duplicateWindowDays: days } = capacity;
  const load = `${perDay(paymentsPerDay)} (each remembered for ${days} days, to detect duplicates)`;
  const shortfalls = findShortfalls(spec, capacity);
  if (shortfalls.length > 0) {
    const sentences = [`For ${load}, ${shortfalls.join("; ")}.`];
    if (days > sizedWindowDays(spec)) sentences.push(`Defaults follow once capacity.duplicateWindowDays is ${days}.`);
    if (onChain > spec.capacity.paymentsPerDay)
      sentences.push(`Raise capacity.paymentsPerDay to the chain's ${onChain}.`);
    return { status: "False", reason: "TooSmall", message: sentences.join(" ") } as const;
  }
  const small = volumes.find((volume) => volume.capacity < (parseSize(capacity.validatorVolume) ?? 0));
  if (small) {
    const message = `For ${load}, volume ${small.name} has ${formatSize(small.capacity)} and needs ${capacity.validatorVolume}.`;
    return { status: "False", reason: "VolumeTooSmall", message } as const;
  }
  if (sharedCapacity(onChain, days).ids < sharedCapacity(paymentsPerDay, days).ids) {
    const message = `Memory and volumes suffice for ${load}, but the chain still limits the banks to their shares of ${perDay(onChain)}. Propose set-capacity with \`swarm governance propose\`.`;
    return { status: "False", reason: "SharesTooSmall", message } as const;
  }
  const needs = `A validator needs ${capacity.validatorMemory} of memory and a volume of ${capacity.validatorVolume}, a gateway ${capacity.gatewayMemory} of memory, and an archive ${capacity.archiveGrowthPerDay} a day.`;
  return { status: "True", reason: "Sufficient", message: `Memory and volumes suffice for ${load}. ${needs}` } as const;
}

/** Adds `capacity` and the condition CapacitySufficient, for the chain's load and window or larger ones of the spec. */
export function withCapacity(
  status: ValidatorSwarmStatus,
  { spec, volumes, reports, before, now }: CapacityInput,
): ValidatorSwarmStatus {
  const window =
    medianOf(reports, "duplicateWindowDays") ?? before?.capacity?.duplicateWindowDays ?? sizedWindowDays(spec);
  const days = Math.max(window, spec.capacity.duplicateWindowDays ?? 0);
  const onChain =
    medianOf(reports, "paymentsPerDay") ?? before?.capacity?.paymentsPerDay ?? spec.capacity.paymentsPerDay;
  const paymentsPerDay = Math.max(onChain, spec.capacity.paymentsPerDay);
  const capacity = computeSizing({ ...spec, capacity: { paymentsPerDay } }, days);
  const finding = judge(spec, volumes, capacity, onChain);
  const condition = conditionOf(
    before?.conditions ?? [],
    { type: "CapacitySufficient", ...finding },
    status.observedGeneration,
    now,
  );
  return { ...status, capacity, conditions: [...status.conditions, condition] };
}
