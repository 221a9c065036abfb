/** Converts a proven validator set for the planner. */

import type { TrustedSet } from "../../../protocol/ledger/proofs/validator-set-handover.ts";
import type { ProvableState } from "../../../protocol/ledger/state/chain-state.ts";
import { preferredSeats } from "../../../protocol/ledger/state/membership/region-roles.ts";
import { checkDeclared } from "../../../protocol/ledger/state/protocol-version.ts";
import type { CertifiedSets, ValidatorSet } from "../../plan/observed-state-types.ts";

interface ProvenState extends Pick<ProvableState, "set" | "coverage"> {
  readonly governance: ProvableState["governance"] | undefined;
}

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

export function plannerSetOf({ set, coverage, governance }: ProvenState, own: string): ValidatorSet {
  const { epoch, members, parameters, requiredRegions, faultModel } = set;
  const standings = new Map(set.standings?.map(({ id, ...reputation }) => [id, { reputation }]));
  const { protocol, sites } = governance ?? {};
  return {
    epoch,
    faultModel,
    members: members.map(({ id, power, region, zones, blsKey, peerKey }) => {
      const site = set.siteOf[id];
      const offender = set.offenders.includes(id);
      return {
        id,
        power,
        region,
        zones,
        blsKey,
        peerKey,
        site,
        managed: site === own,
        ...(offender && { offender }),
        ...standings.get(id),
      };
    }),
    learners: set.learners.filter(({ site }) => site === own).map(({ id, peerKey }) => ({ id, peerKey })),
    sites,
    parameters: { ...parameters },
    requiredRegions,
    ...(set.roles && { roles: set.roles, leadingRegion: preferredSeats(set)[0]?.region }),
    degradedRegions: coverage.degraded,
    protocol: protocol && {
      version: protocol.version,
      approved: protocol.approved,
      next: protocol.next,
      awaitsDeclarations: checkDeclared(protocol, set) !== "",
    },
  };
}
