/** The swarm without gateways: four seats in four regions, all required, and a thousand accounts. */
import { regions } from "../../testkit/latency-matrix.ts";

const currencies = ["EUR", "USD", "GBP", "CHF", "SEK", "NOK", "DKK", "PLN", "CAD", "AUD"];

/** BICs from "BKAA" to "BKZZ", all in one country, which the ledger ignores. */
export function bicOf(index: number): string {
  const letter = (n: number) => String.fromCharCode(65 + n);
  return `BK${letter(Math.floor(index / 26))}${letter(index % 26)}DEFFXXX`;
}

const bics = Array.from({ length: 100 }, (_, index) => bicOf(index));

/** Protocol parameters have their defaults, so that the shipped configuration is measured. */
export const ledgerManifest = {
  apiVersion: "validatorswarm.io/v1alpha1",
  kind: "ValidatorSwarm",
  metadata: { name: "bench" },
  spec: {
    replicas: regions.length,
    faultModel: "Byzantine",
    regions: regions.map((region) => ({ name: region, weight: 1 })),
    placement: { surviveRegionLoss: true },
    consensus: { coverage: { requiredRegions: Object.fromEntries(regions.map((region) => [region, 1])) } },
    genesis: {
      institutions: bics.map((bic) => ({ bic, name: `Bank ${bic}` })),
      accounts: bics.flatMap((institution) =>
        currencies.map((currency) => ({ institution, currency, balance: "10000000.00" })),
      ),
      delegate: { limits: currencies.map((currency) => ({ currency, payment: "1000.00" })) },
      governance: { threshold: 1 },
    },
    gateway: { replicas: 0 },
  },
};
