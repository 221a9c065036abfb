import { scenario } from "../../../testkit/scenario.ts";
import { govern, publicKeyOf } from "../../../testkit/swarm/governance.ts";
import { frankfurt, newYork } from "../../../testkit/swarm/manifests.ts";
import { startSwarm } from "../../../testkit/swarm/swarm.ts";
import { expectOthersUnharmed, spec } from "./flood-scenario.ts";

const delegateSeed = "0d".repeat(32);

scenario("a delegate floods with each kind of record", async () => {
  await using swarm = await startSwarm("quickstart", spec);
  const limits = [{ currency: "EUR", perPaymentLimit: "100000000.00" }];
  const delegate = { key: publicKeyOf(delegateSeed), limits, decides: true };
  for (const bic of [frankfurt, newYork]) await govern(swarm, { kind: "delegate-institution", bic, delegate });
  return await expectOthersUnharmed(swarm, delegateSeed, [frankfurt, newYork]);
});
