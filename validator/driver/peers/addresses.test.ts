import { expect, test, vi } from "vitest";
import { foundConsortium, keyOf } from "../../../protocol/ledger/testing/consortium.ts";
import { asOwner, separateSites } from "../testing/named-keys.ts";
import { startSwarm } from "../testing/swarm.ts";
import { publishedAddresses } from "./addresses.ts";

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

test("a learner with the name of another site's seat does not hide that seat's address", () => {
  const { run, bySite, split, ledger } = foundConsortium();
  const admit = [{ seat: "d-0", learner: "a-1", peerKey: keyOf("squatter") }];
  const endpoint = { seat: "a-1", p2p: ["/dns/a/tcp/1"], rpc: "https://a:2" };
  expect(run(bySite("d", { kind: "change-learners", admit, dismiss: [] }))).toBe("");
  run(bySite("a", { kind: "set-site-profile", site: "a", profile: { endpoints: [endpoint] } }));
  expect(publishedAddresses(ledger.state, "a-1")).toEqual(endpoint.p2p);
  expect(split("a", 6, 6)).toBe("");
  expect(publishedAddresses(ledger.state, "a-1")).toEqual(endpoint.p2p);
});
