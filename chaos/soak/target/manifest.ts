/** The swarm on which a soak runs: the quickstart's seats, with three banks that use every feature. */
import { accessFor } from "../../../testkit/swarm/bank-access.ts";
import { oneGovernor } from "../../../testkit/swarm/governance.ts";
import { addGovernorsProof } from "../../../testkit/swarm/governor-keys.ts";
import { deriveManifest, frankfurt, newYork, stockholm } from "../../../testkit/swarm/manifests.ts";
import { banks, openingBalance, threeBanks } from "../../../testkit/swarm/three-banks.ts";

export const swarmName = "soak";
/** Every bank has both. Stockholm funds the others from its `reserve`. */
export const accountNames = ["", "reserve"];
export const funder = stockholm;
/** What a rollout leaves behind. `rollbackWindowSeconds` is raised for its duration. */
export const rolloutSpec = { shadow: { minSeconds: 10 }, rollbackWindowSeconds: 0 };

/** New York's payments often wait in its queue. On the devnet, all but 500.00 of this is prefunding. */
const scarceCents = 100_500_00;

export function openingCents(bic: string, account: string): number {
  if (account !== "") return 0;
  return bic === newYork ? scarceCents : openingBalance;
}

/** `screeningUrl`: Frankfurt's sanctions service. With it, the gateways also take netted payments. */
export function soakManifest(screeningUrl?: string) {
  const scarce = { balance: (scarceCents / 100).toFixed(2), queue: true };
  const { genesis } = threeBanks({ [newYork]: scarce, [stockholm]: { confirmInstant: true } });
  const access = accessFor(`CN=${frankfurt}`, { anna: ["read", "enter"], ben: ["read", "approve"], carla: ["screen"] });
  const reserves = banks.map((institution) => ({
    ...{ institution, currency: "EUR", name: "reserve", balance: "0.00" },
    ...(institution === funder && { funding: true, debitCap: "3000.00" }),
  }));
  const local = screeningUrl && { netting: {}, institutions: [{ bic: frankfurt, screening: { url: screeningUrl } }] };
  const manifest = deriveManifest("quickstart", {
    genesis: {
      institutions: genesis.institutions.map((bank) =>
        bank.bic === frankfurt ? { ...bank, access, approveEntries: true } : bank,
      ),
      accounts: [...genesis.accounts, ...reserves],
      delegate: { ...genesis.delegate, decides: true },
      governance: oneGovernor,
    },
    gateway: { replicas: 2, ...local },
    archive: { intervalSeconds: 2 },
    rollout: rolloutSpec,
    // In a cluster the runner reads every pod's metrics through the API server, which the policies do not admit.
    ...(!local && { security: { networkPolicy: false } }),
  });
  addGovernorsProof(swarmName, manifest.spec.genesis.governance);
  return { ...manifest, metadata: { name: swarmName } };
}
