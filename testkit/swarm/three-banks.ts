/** A swarm of three banks, for scenarios that use two gateways against each other or count every cent. */

import { accessFor } from "./bank-access.ts";
import { frankfurt, newYork, stockholm } from "./manifests.ts";
import type { SwarmOptions } from "./swarm.ts";

export const banks = [frankfurt, newYork, stockholm];
/** Cents. */
export const openingBalance = 1_000_000_000_000;

/** Patches the quickstart: each bank has its own certificate and one account, with these fields by BIC. */
export function threeBanks(accounts: Readonly<Record<string, object>> = {}) {
  const balance = (openingBalance / 100).toFixed(2);
  return {
    genesis: {
      institutions: banks.map((bic) => ({ bic, name: bic, access: accessFor(`CN=${bic}`) })),
      delegate: { limits: [{ currency: "EUR", payment: "1000.00" }] },
      accounts: banks.map((institution) => ({ institution, currency: "EUR", balance, ...accounts[institution] })),
    },
    gateway: { replicas: 2 },
    archive: null,
  };
}

/** The first gateway sends single payments in bundles, the second signs them with the banks' own keys. */
export const mixedSigning: SwarmOptions = {
  configure: ({ name }, config) => (name.endsWith("gateway-1") ? { ...config, delegateKeyFile: undefined } : config),
};
