/** Checks that a power cut takes nothing that a member promised: neither its statements nor the payload of its votes. */
import { type Fact, type History, shortHash, type Violation } from "../run-history-types.ts";

/**
 * No member sends a vote or proposal that is not on its disk. No restarted member lacks a batch of a block that it
 * voted for and that is not final, and none signs finalize without the batches of every block up to that one. None
 * acknowledges a push without its private payloads: the sender relies on them when it answers "accepted".
 */
export function checkDurability({ facts }: History): readonly Violation[] {
  return facts.flatMap((fact) => toViolation(fact) ?? []);
}

function toViolation(fact: Fact): Violation | undefined {
  const { at } = fact;
  if (fact.kind === "not-durable")
    return { rule: "durable before sent", detail: `${fact.node} sent the ${fact.statement} too soon`, at };
  if (fact.kind === "private-dropped") {
    const detail = `${fact.node} answered a push and lacks its private payload of ${shortHash(fact.message)}`;
    return { rule: "durable payload", detail, at };
  }
  if (fact.kind !== "payload-missing") return undefined;
  const detail = `${fact.node} voted for ${shortHash(fact.block)} and lacks its batch ${shortHash(fact.batch)}`;
  return { rule: "durable payload", detail, at };
}
