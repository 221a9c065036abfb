/** Random worlds in which one member plays a given strategy, which shows that it reaches the rule that it attacks. */
import { only } from "../../features/all.ts";
import { runSeed } from "../../run-seed.ts";
import { strategies } from "../../strategies/all.ts";
import { type Scenario, Violation } from "../violation.ts";

export const randomStrategies: readonly Scenario[] = strategies.map(({ name }) => ({
  name: `strategy ${name}`,
  async run(seed) {
    const options = { members: 4, rounds: 4, ...only("zones") };
    const result = await runSeed(seed, { ...options, strategies: [name] });
    if (result.kind === "passed") return;
    if (!result.attacked.includes(name)) throw new Error(`without an attack: ${result.reason}`);
    const honest = await runSeed(seed, { ...options, strategies: [] });
    if (honest.kind === "failed") throw new Error(`without an attacker: ${honest.reason}`);
    throw new Violation("the attack does no harm", result.reason);
  },
}));
