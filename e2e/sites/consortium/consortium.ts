/** Banks with an operator each, two of them on real control planes, with HAProxy between them. */
import { bankManifest } from "../../../devnet/sites/manifests.ts";
import { startRealControlPlane } from "../../../testkit/control-plane/devnet-node.ts";
import { lazy } from "../../../testkit/scenario.ts";
import { foundConsortium, type Site, useSites } from "../../../testkit/sites.ts";
import { waitUntilReconciled } from "../../../testkit/swarm/changes.ts";
import { createHaproxy } from "../../../testkit/swarm/haproxy.ts";

/** The first call of `found` starts four banks, and founds their chain. `launchBank` starts a further one. */
export function useConsortium() {
  const { directory, defer, launch } = useSites();

  async function launchBank(index: number, apiServer: "real" | "embedded") {
    const haproxy = createHaproxy();
    const plane = apiServer === "real" ? await startRealControlPlane() : undefined;
    defer(() => plane?.stop());
    const access = plane && { api: plane.api, kubeconfig: plane.kubeconfig };
    const site = await launch(bankManifest(index), {}, { ...access, announce: haproxy.announce });
    defer(haproxy.start(site.directory));
    return { ...site, plane };
  }

  const found = lazy(async () => {
    const frankfurt = await launchBank(0, "real");
    const stockholm = await launchBank(1, "embedded");
    const newYork = await launchBank(2, "real");
    const singapore = await launchBank(3, "embedded");
    const founders = [frankfurt, stockholm, newYork, singapore];
    await foundConsortium(founders);
    await Promise.all(founders.map((site) => waitUntilReconciled(site)));
    return { founders, frankfurt, stockholm, newYork, singapore };
  });

  return { directory, launchBank, found };
}

export const banksOf = (sites: readonly Site[]) => sites.map(({ ownBank }) => ownBank);

/** The first site proposes, and the others approve through their own clusters. They must be exactly the threshold. */
export async function govern(change: string, proposer: Site, ...approvers: readonly Site[]): Promise<void> {
  await proposer.run(`swarm governance propose ${proposer.name} ${change} --sign ${proposer.ownerKey}`);
  for (const { name, ownerKey, run, status, waitForStatus } of approvers) {
    await waitForStatus(`${name} shows the proposal`, ({ governance }) => governance?.proposals?.length === 1);
    await run(`swarm governance approve ${name} ${status()?.governance?.proposals?.[0]?.id} --sign ${ownerKey}`);
  }
  for (const site of [proposer, ...approvers])
    await site.waitForStatus("it is executed", ({ governance }) => !governance?.proposals?.length);
}
