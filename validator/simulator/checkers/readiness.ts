/** Checks that an up-to-date member reports itself ready, whatever others claim about the chain's height. */
import type { History, Violation } from "../run-history-types.ts";

export function checkReadiness({ facts }: History): readonly Violation[] {
  return facts.flatMap((fact) =>
    fact.kind === "readiness" && fact.reason !== ""
      ? [{ rule: "readiness", detail: `${fact.node} has caught up and is not ready: ${fact.reason}`, at: fact.at }]
      : [],
  );
}
