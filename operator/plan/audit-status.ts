/** Warns of audit trails whose seals prove nothing. */
import { auditorKeyOf, isSampleAuditorKey } from "../api/auditor-key.ts";
import type { ValidatorSwarmStatus } from "../api/status.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { conditionOf } from "./checkpoints/status.ts";

interface AuditInput {
  readonly spec: ValidatorSwarmSpec;
  /** The auditor's key of a swarm that names none of its own. */
  readonly platformKey: string | undefined;
  readonly before: ValidatorSwarmStatus | undefined;
  readonly now: number;
}

const advice = "Set spec.audit.auditorKey to the trail.pub of `swarm audit keys`.";
const noKey = { reason: "NoAuditorKey", message: `The seals of audit trails prove nothing. ${advice}` };
const sampleKey = { reason: "SampleAuditorKey", message: `No auditor has the samples' private key. ${advice}` };

/** Adds the condition AuditSealed, which is always false, if the swarm keeps trails that no auditor can check. */
export function withAuditWarning(
  status: ValidatorSwarmStatus,
  { spec, platformKey, before, now }: AuditInput,
): ValidatorSwarmStatus {
  const key = auditorKeyOf(spec, platformKey);
  if (spec.audit?.gigabytes === 0 || (key !== undefined && !isSampleAuditorKey(key))) return status;
  const finding = { type: "AuditSealed", status: "False", ...(key === undefined ? noKey : sampleKey) } as const;
  const condition = conditionOf(before?.conditions ?? [], finding, status.observedGeneration, now);
  return { ...status, conditions: [...status.conditions, condition] };
}
