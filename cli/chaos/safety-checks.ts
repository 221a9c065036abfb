/**
 * Safety checks after any fault: no member votes twice, all validators have one state, and no acknowledged payment is
 * lost.
 */
import { messageOf } from "../../operator/kube/api-client.ts";
import { podsOf } from "../cluster/pods.ts";
import type { Load } from "../live/load/load-generator.ts";
import { assertAllSettled } from "../live/load/settlement-check.ts";
import { findDoubleVotes } from "./double-votes.ts";
import { readLogLines } from "./pod-logs.ts";
import type { TargetSwarm } from "./target-swarm.ts";

export interface Safety {
  /** One message per violation. */
  readonly violations: readonly string[];
  /** One message per log that could not be searched for double votes. */
  readonly unknown: readonly string[];
  /** Number of messages that validators had acknowledged; all have settled unless `violations` says otherwise. */
  readonly acknowledged: number;
  /**
   * Number of compared votes, which validators log at the level trace. Without any, only the members' own evidence
   * counts.
   */
  readonly votes: number;
}

export async function checkSafety(subject: TargetSwarm, load: Load): Promise<Safety> {
  const violations: string[] = [];
  await assertAllSettled(subject, load).catch((error: Error) => violations.push(error.message));
  // Votes from before the experiment may contradict later ones, so the whole logs count.
  const logs = new Map<string, readonly string[]>();
  const unknown: string[] = [];
  for (const pod of podsOf(subject.swarm, subject.pods(), "validator")) {
    try {
      logs.set(pod.metadata.name, await readLogLines(subject, pod, /"(vote-received|equivocation)"/));
    } catch (error) {
      unknown.push(messageOf(error));
    }
  }
  const lines = [...logs.values()].flat();
  for (const double of findDoubleVotes(logs)) violations.push(`a double vote: ${double}`);
  for (const line of lines.filter((each) => each.includes('"equivocation"'))) violations.push(`evidence: ${line}`);
  const votes = lines.filter((line) => line.includes('"vote-received"')).length;
  return { violations, unknown, acknowledged: load.acknowledged.size, votes };
}
