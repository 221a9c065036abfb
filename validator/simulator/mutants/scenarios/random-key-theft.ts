/** Random worlds with stolen keys, which shows that their workload and checker find a broken revocation. */
import { only } from "../../features/all.ts";
import { runSeed } from "../../run-seed.ts";
import { type Scenario, Violation } from "../violation.ts";

export const randomKeyTheft: Scenario = {
  name: "random-key-theft",
  async run(seed) {
    const result = await runSeed(seed, { members: 4, strategies: [], ...only("theft") });
    if (result.kind === "passed") return;
    throw result.reason.startsWith("revocation")
      ? new Violation("revocation", result.reason)
      : new Error(result.reason);
  },
};
