/** Checks that nothing which banks, sites or earlier decisions have done can lock the governors out. */
import type { History, Violation } from "../run-history-types.ts";

/** Every demand is granted within the bound (virtual ms), counted from the healing if it was made earlier. */
export function checkGovernanceCanAct({ facts }: History, boundMs: number): readonly Violation[] {
  const healed = facts.find(({ kind }) => kind === "healed")?.at ?? 0;
  const decisions = facts
    .filter((fact) => fact.kind === "governed")
    .filter(({ authority }) => authority === "governance");
  return facts.flatMap((demand) => {
    if (demand.kind !== "demanded") return [];
    const deadline = Math.max(healed, demand.at) + boundMs;
    const decision = decisions.find(({ nonce, at }) => nonce === demand.nonce && at <= deadline);
    if (decision?.refusal === "") return [];
    const outcome = decision ? `was refused: ${decision.refusal}` : `did not execute in ${boundMs} ms`;
    return [{ rule: "governance can act", detail: `${demand.action} ${outcome}`, at: decision?.at ?? deadline }];
  });
}
