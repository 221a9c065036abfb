/** Checks that a correct member cannot be made to look faulty. */
import type { History, Violation } from "../run-history-types.ts";

/** No correct member accuses another correct member. */
export function checkAccusations({ facts, correct }: History): readonly Violation[] {
  return facts.flatMap((fact) =>
    fact.kind === "accused" && correct.includes(fact.of)
      ? [{ rule: "no false accusation", detail: `${fact.node} holds against ${fact.of}: ${fact.why}`, at: fact.at }]
      : [],
  );
}
