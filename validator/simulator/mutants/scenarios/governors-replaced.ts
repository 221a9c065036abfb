/** The governance set is replaced while a transaction signed with its old keys waits for a block. */
import type { ActionDocument } from "../../../../protocol/ledger/governance.ts";
import { createArena } from "../arena.ts";
import type { Scenario } from "../violation.ts";

export const governorsReplaced: Scenario = {
  name: "governors-replaced",
  async run(seed) {
    const arena = createArena({ seed });
    const { swarm } = arena;
    await swarm.startAll();
    const { services } = swarm.driver(0);
    const fund: ActionDocument = { kind: "fund", institution: "QSWADEFFXXX", currency: "EUR", amount: 1 };
    const replace: ActionDocument = { kind: "set-governance", threshold: 1, keys: ["ab".repeat(32)] };
    for (const { bytes } of [swarm.governance(0, replace), swarm.governance(1, fund)])
      await services.submitGovernance(bytes);
    await arena.until(() => services.status().epoch > 0, 5_000, "liveness", "the change ends the epoch");
    arena.pay("after");
    await arena.settled(["after"], 5_000, "liveness");
  },
};
