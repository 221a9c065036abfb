import { expect, test } from "vitest";
import { frankfurt, stockholm } from "../../testkit/swarm/manifests.ts";
import { startSwarm } from "../../testkit/swarm/swarm.ts";

test("payments settle once although their gateway is killed", async () => {
  await using swarm = await startSwarm("quickstart", { gateway: { replicas: 2 } });
  const payments = swarm.bank(frankfurt).pay(stockholm, { count: 200, concurrency: 16 });
  await payments.accepted(100);
  await swarm.gateway(0).kill();
  await payments.expectSettledOnce();
  expect(swarm.bank(frankfurt).failovers).toBeGreaterThan(0);
});
