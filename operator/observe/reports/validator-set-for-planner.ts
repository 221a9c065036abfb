/** Converts a proven validator set for the planner. */

import type { TrustedSet } from "../../../protocol/ledger/proofs/validator-set-handover.ts";
import type { CertifiedSets } from "../../plan/observed-state-types.ts";
import { type ProvenState, plannerSetOf } from "../../plan/set-conversion.ts";

interface Prover {
  readonly coverage: () => ProvenState["coverage"];
  readonly governance: () => Pick<ProvenState, "governance"> | undefined;
}

/**
 * Builds the sets as the site of this name sees them. There is never a pending set: the root proves the next set only
 * once its epoch has begun, and then it is the current one.
 */
export function certifiedSets(trusted: TrustedSet, lightClient: Prover, site: string): CertifiedSets {
  const known = cache.get(trusted);
  const coverage = lightClient.coverage();
  const governance = lightClient.governance()?.governance;
  if (known?.coverage === coverage && known.governance === governance && known.site === site) return known.sets;
  const sets = { current: plannerSetOf({ set: trusted.set, coverage, governance }, site), pending: undefined };
  cache.set(trusted, { coverage, governance, site, sets });
  return sets;
}

/** Caches the result, because a set is proven once per epoch but read with every report. */
const cache = new WeakMap<
  TrustedSet,
  Omit<ProvenState, "set"> & { readonly site: string; readonly sets: CertifiedSets }
>();
