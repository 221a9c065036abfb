/** Checks that the swarm makes progress after everything but the Byzantine members has healed. */
import { type History, shortHash, type Violation } from "../run-history-types.ts";

/** Every correct member settles the message submitted after healing within the bound (virtual milliseconds). */
export function checkLiveness({ facts, correct, departed }: History, boundMs: number): readonly Violation[] {
  const healed = facts.find((fact) => fact.kind === "healed");
  if (!healed) return [{ rule: "liveness", detail: "the world never healed", at: facts.at(-1)?.at ?? 0 }];
  const settled = facts.find(
    (fact) => fact.kind === "settled" && fact.messages.some(({ hash }) => hash === healed.message),
  );
  const deadline = healed.at + boundMs;
  const violation = (detail: string) => ({ rule: "liveness", detail, at: deadline });
  if (settled?.kind !== "settled" || settled.at > deadline)
    return [violation(`message ${shortHash(healed.message)} did not settle in ${boundMs} ms after healing`)];
  return correct.flatMap((node) => {
    // A member that took a checkpoint only reports blocks after the message's.
    const hasCaughtUp = facts.some(
      (fact) => fact.kind === "caught-up" && fact.node === node && fact.height >= settled.height && fact.at <= deadline,
    );
    return hasCaughtUp || departed.includes(node)
      ? []
      : [violation(`${node} is not at block ${settled.height} ${boundMs} ms after healing`)];
  });
}
