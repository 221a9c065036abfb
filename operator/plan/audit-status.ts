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

const advice = "Set spec.audit.auditorKey to the trail.pub that `swarm audit keys` writes.";
const noKey = {
  reason: "NoAuditorKey",
  message: `This does not stop payments, but without an auditor's key nobody can prove that the audit trails are unaltered. ${advice}`,
};
const sampleKey = {
  reason: "SampleAuditorKey",
  message: `This does not stop payments, but with the sample key no auditor can check the audit trails. ${advice}`,
};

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
