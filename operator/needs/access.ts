/** Checks the banks' first access before a chain is founded with it. Each function returns nothing if all is well. */

import { listNames } from "../../lib/list-names.ts";
import { keyHashOf, parseAuthority } from "../../protocol/bank-certificates.ts";
import { hasCallers } from "../../protocol/ledger/state/institutions/access.ts";
import { isSampleAuthority } from "../api/sample-keys.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { wantedGateways } from "../objects/gateway-groups.ts";
import type { Check } from "./check.ts";

/** Finds authorities with which no chain may be founded. `now`: ms since the Unix epoch. */
export function checkAuthorities({ genesis, restoreFrom }: ValidatorSwarmSpec, now: number): readonly Check[] {
  // A restored chain has the access of its checkpoint.
  if (restoreFrom) return [];
  const faults = genesis.institutions.flatMap(({ bic, access }) =>
    (access?.authorities ?? []).flatMap((authority) => {
      const fault = findFault(authority, now);
      return fault === undefined ? [] : `The authority ${authority.name} of ${bic} ${fault}.`;
    }),
  );
  if (faults.length === 0) return [];
  const remedy =
    "Ask each bank for the authority that signs its client certificates itself, not its root, and enter it under `access`.";
  return [{ subject: "authorities in the spec", result: "missing", message: faults.join(" "), remedy }];
}

function findFault(authority: Parameters<typeof parseAuthority>[0], now: number): string | undefined {
  const certificate = parseAuthority(authority);
  if (!certificate) return "is unreadable, or not the certificate of an authority";
  if (isSampleAuthority(keyHashOf(certificate))) return "is a sample's placeholder";
  const { validToDate } = certificate;
  return validToDate.getTime() < now ? `expired on ${validToDate.toISOString().slice(0, 10)}` : undefined;
}

/**
 * Finds banks for which nobody could call. The operator founds such a chain all the same, because a bank can grant
 * access later. `hasTrialClient`: whether a trial client will act for the banks that have no `access`.
 */
export function checkCallers(spec: ValidatorSwarmSpec, hasTrialClient: boolean): readonly Check[] {
  if (spec.restoreFrom || wantedGateways(spec) === 0) return [];
  const bics = spec.genesis.institutions.flatMap(({ bic, access }) =>
    (access ? hasCallers(access) : hasTrialClient) ? [] : bic,
  );
  if (bics.length === 0) return [];
  const ofTrial =
    spec.trialKeys && !hasTrialClient ? " The trial's Secret of the banks exists without client.crt." : "";
  const message = `Nobody could call for ${listNames(bics)}.${ofTrial}`;
  const remedy =
    "Give each bank `access` in spec.genesis.institutions (docs/integration/gateway.md#authentication). Otherwise the chain starts, but the bank must first sign the order grant-access.";
  return [{ subject: "access in the spec", result: "missing", message, remedy }];
}
