import { scenario } from "../../../testkit/scenario.ts";
import { frankfurt } from "../../../testkit/swarm/manifests.ts";
import { startSwarm } from "../../../testkit/swarm/swarm.ts";
import { expectOthersUnharmed, spec } from "./flood-scenario.ts";

scenario("a bank floods with each kind of record", async () => {
  await using swarm = await startSwarm("quickstart", spec);
  return await expectOthersUnharmed(swarm, (await swarm.seeds()).get(frankfurt)!, [frankfurt]);
});
