/** Checks that the swarm makes progress after everything but the Byzantine members has healed. */
import { type History, shortHash, type Violation } from "../history.ts";

/** Every correct member settles the message submitted after healing within the bound (virtual milliseconds). */
export function checkLiveness({ facts, correct }: History, boundMs: number): readonly Violation[] {
  const healed = facts.find((fact) => fact.kind === "healed");
  if (!healed) return [{ rule: "liveness", detail: "the world never healed", at: facts.at(-1)?.at ?? 0 }];
  const height = facts.find(
    (fact) => fact.kind === "settled" && fact.messages.some(({ hash }) => hash === healed.message),
  );
  const late = healed.at + boundMs;
  if (height?.kind !== "settled" || height.at > late)
    return [
      {
        rule: "liveness",
        detail: `message ${shortHash(healed.message)} did not settle in ${boundMs} ms after healing`,
        at: late,
      },
    ];
  return correct.flatMap((node) => {
    // A member that took a checkpoint only reports blocks after the message's.
    const there = facts.some(
      (fact) => fact.kind === "caught-up" && fact.node === node && fact.height >= height.height && fact.at <= late,
    );
    return there
      ? []
      : [
          {
            rule: "liveness",
            detail: `${node} is not at block ${height.height} ${boundMs} ms after healing`,
            at: late,
          },
        ];
  });
}
