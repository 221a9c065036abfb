/** Builds `status.governance`, and has users' transactions relayed. */

import { interleaveRoundRobin } from "../../protocol/consensus/fair-interleaving.ts";
import type { ProvableState } from "../../protocol/ledger/state/chain-state.ts";
import { summarizeAction } from "../../protocol/ledger/state/governance/proposal-summary.ts";
import type { OpenProposal } from "../../protocol/ledger/state/governance/state.ts";
import { isUrgentAction } from "../../protocol/ledger/state/governance/urgency.ts";
import { powerIn, regionsOf, type Site, seatsOfSite, weightOf } from "../../protocol/ledger/state/membership/site.ts";
import { maxListedProposals, maxOutcomes, parseSubmissions } from "../api/governance-status.ts";
import type { GovernanceStatus, ValidatorSwarmStatus } from "../api/status.ts";
import { idOf, type StoredObject } from "../kube/object-types-and-accessors.ts";
import { governanceAnnotation } from "../objects/names.ts";
import type { SwarmState } from "../objects/state-record.ts";
import type { Validators } from "../observe/validator-client-interface.ts";

/** Room for proposals' documents, since etcd stores 1.5 MiB for the whole object. None takes more than half of what is left. */
const maxDocumentBytes = 320 * 1024;

interface Governance {
  readonly governance: ValidatorSwarmStatus["governance"];
  readonly members: SwarmState["members"];
}

/** `known` has the present values. */
export async function reconcileGovernance(
  swarm: StoredObject,
  known: Governance,
  validators: Pick<Validators, "govern">,
): Promise<Governance> {
  const before = known.governance;
  const ended = before?.transactions?.filter(({ outcome }) => outcome !== "Pending") ?? [];
  const given = parseSubmissions(swarm.metadata.annotations?.[governanceAnnotation]);
  const { proven, transactions } = await validators.govern(
    idOf(swarm),
    given.filter(({ id }) => !ended.some((each) => each.id === id)),
  );
  const described: GovernanceStatus | undefined = proven ? describeGovernance(proven) : before;
  if (!described) return known;
  const { threshold, keys, proposals = [], faultModel, holders, seats } = described;
  const outcomes = [...ended, ...transactions].slice(-maxOutcomes);
  const lists = { ...(proposals.length > 0 && { proposals }), ...(outcomes.length > 0 && { transactions: outcomes }) };
  return {
    governance: { threshold, keys, ...lists },
    members: proven ? { faultModel, holders, seats } : known.members,
  };
}

export function describeGovernance({ governance, set }: Pick<ProvableState, "governance" | "set">): GovernanceStatus {
  const { threshold, keys, sites = [], proposals = [] } = governance;
  const byHand = set.members.filter(({ id }) => !Object.hasOwn(set.siteOf, id));
  const holders = sites.map((site) => describeHolder(site, powerIn(seatsOfSite(set, site.name))));
  if (byHand.length > 0) holders.push(describeHolder({ name: "", regions: regionsOf(byHand) }, powerIn(byHand)));
  const seats = set.members.map(({ id, power, zones }) => ({
    id,
    site: set.siteOf[id] ?? "",
    power,
    zones: [...zones],
  }));
  return {
    threshold,
    keys: [...keys],
    faultModel: set.faultModel,
    holders,
    seats,
    proposals: listProposals(proposals),
  };
}

function describeHolder(
  { name, owner, operator, regions }: Pick<Site, "name" | "owner" | "operator" | "regions">,
  power: number,
) {
  const weight = weightOf(regions);
  const zones = [...new Set(regions.flatMap((region) => region.zones))];
  return { name, ...(owner && { owner }), ...(operator && { operator }), power, weight, zones };
}

/** The keys that opened proposals take turns for the room, each with its urgent ones first. */
function listProposals(proposals: readonly OpenProposal[]): GovernanceStatus["proposals"] {
  let room = maxDocumentBytes;
  const sorted = proposals.toSorted((a, b) => Number(isUrgentAction(b.action)) - Number(isUrgentAction(a.action)));
  const fair = interleaveRoundRobin(sorted, ({ opener }) => opener);
  return fair.slice(0, maxListedProposals).map(({ id, approvals, opener: _, ...proposal }) => {
    const document = JSON.stringify(proposal);
    // The API server stores these characters as six bytes each.
    const bytes = Buffer.byteLength(JSON.stringify(document).replace(/[<>&\u2028\u2029]/g, "\\u0000"));
    const fits = bytes <= room / 2;
    if (fits) room -= bytes;
    return {
      id,
      summary: summarizeAction(proposal.action),
      expiresAt: new Date(proposal.expiresAt).toISOString(),
      approvals: approvals.map(({ key }) => key),
      ...(fits && { document }),
    };
  });
}
