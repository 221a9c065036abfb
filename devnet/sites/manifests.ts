/** The banks of a devnet consortium: a manifest for each, and their common terms. */

/** Two of the first four keep their customers' data in the EU, so their payments to the others cross a zone's border. */
export const banks = [
  { name: "frankfurt", bic: "QSWADEFFXXX", region: "eu-central", zone: "EU" },
  { name: "stockholm", bic: "QSWDSESSXXX", region: "eu-north", zone: "EU" },
  { name: "newyork", bic: "QSWBUS33XXX", region: "us-east" },
  { name: "singapore", bic: "QSWCSGSGXXX", region: "ap-southeast" },
  { name: "toronto", bic: "QSWECATTXXX", region: "ca-central" },
  { name: "paris", bic: "QSWFFRPPXXX", region: "eu-west", zone: "EU" },
  { name: "tokyo", bic: "QSWGJPJTXXX", region: "ap-northeast" },
];

export const chainName = "consortium";

/** Returns the ValidatorSwarm of a bank with one seat. `startSite` adds its owner and its addresses. */
export function bankManifest(index: number) {
  const { name, bic, region, zone } = banks[index]!;
  return {
    apiVersion: "validatorswarm.io/v1alpha1",
    kind: "ValidatorSwarm",
    metadata: { name },
    spec: {
      site: { chainName },
      replicas: 1,
      regions: [{ name: region, weight: 12, zones: zone ? [zone] : [] }],
      exposure: { type: "LoadBalancer" },
      disruption: { allowSettlementPause: true },
      genesis: {
        institutions: [{ bic, name, zone }],
        delegate: { decides: true, limits: [{ currency: "EUR", payment: "100000.00", day: "10000000.00" }] },
      },
      gateway: { replicas: 1 },
      archive: { destination: { pvc: {} }, intervalSeconds: 10 },
    },
  };
}

/** Returns the terms' document, with an account for each of these BICs. */
export const termsFor = (bics: readonly string[]) => ({
  chainName,
  consensus: { checkpointInterval: 200 },
  accounts: bics.map((institution) => ({
    institution,
    currency: "EUR",
    balance: "100000000.00",
    confirmInstant: true,
    queue: true,
  })),
});
