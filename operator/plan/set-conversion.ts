/** Translates the ledger's validator set into the planner's. */

import type { ProvableState } from "../../protocol/ledger/state/chain-state.ts";
import { preferredSeats } from "../../protocol/ledger/state/membership/region-roles.ts";
import { checkDeclared } from "../../protocol/ledger/state/protocol-version.ts";
import type { ValidatorSet } from "./observed-state-types.ts";

export interface ProvenState extends Pick<ProvableState, "set" | "coverage"> {
  readonly governance: ProvableState["governance"] | undefined;
}

export function plannerSetOf({ set, coverage, governance }: ProvenState, own: string): ValidatorSet {
  const { epoch, members, parameters, requiredRegions, faultModel } = set;
  const demoted = set.standings?.filter((each) => each.demoted);
  const demotions = new Map(demoted?.map(({ id, score, reason }) => [id, { demotion: { score, reason } }]));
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
        ...demotions.get(id),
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
