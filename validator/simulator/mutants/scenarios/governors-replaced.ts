/** The governance set is replaced while a transaction signed with its old keys waits for a block. */
import type { ActionDocument } from "../../../../protocol/ledger/state/governance/action.ts";
import { newGovernors } from "../../../driver/testing/named-keys.ts";
import { createHarness } from "../harness.ts";
import type { Scenario } from "../violation.ts";

export const governorsReplaced: Scenario = {
  name: "governors-replaced",
  async run(seed) {
    const harness = createHarness({ seed });
    const { swarm } = harness;
    await swarm.startAll();
    const { services } = swarm.driver(0);
    const fund: ActionDocument = {
      kind: "fund",
      institution: "QSWADEFFXXX",
      currency: "EUR",
      amount: 1,
      reference: "T2-1",
    };
    const replace = newGovernors(swarm.chain.chainId, 1, ["successor"]);
    for (const { bytes } of [swarm.governance(0, replace), swarm.governance(1, fund)])
      await services.submitGovernance(bytes);
    await harness.until(() => services.status().epoch > 0, 5_000, "liveness", "the change ends the epoch");
    harness.pay("after");
    await harness.settled(["after"], 5_000, "liveness");
  },
};
