import { expect, test, vi } from "vitest";
import { asOwner, separateSites } from "./testing/named-keys.ts";
import { startSwarm } from "./testing/swarm.ts";

test("running validators dial the address that a site publishes, and drop the one before", async () => {
  const swarm = await startSwarm({ seed: 1, sites: separateSites });
  const { services } = swarm.driver(0);
  const dialled = vi.spyOn(swarm.nodes[0]!.port, "setPeers");
  for (const [epoch, host] of ["old.example", "new.example"].entries()) {
    const p2p = [`/dns/${host}/tcp/7100`];
    const profile = { endpoints: [{ seat: "seat-3", p2p, rpc: `https://${host}:7101` }] };
    const action = { kind: "set-site-profile", site: services.sites()![3]!.name, profile } as const;
    await services.submitGovernance(asOwner(swarm.chain.chainId, 3, action, epoch).bytes);
    await swarm.until(() => swarm.status(0).epoch > epoch, 30_000);
    const published = dialled.mock.lastCall?.[0].map(({ addresses }) =>
      addresses.filter((each) => /example/.test(each)),
    );
    expect(published).toEqual([[], [], p2p]);
  }
});
