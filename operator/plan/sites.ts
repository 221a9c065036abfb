/** One site among several: whether the chain has admitted it, what it grants, and what only governance can change. */

import { type Site, seatAllowance, weightOf } from "../../protocol/ledger/state/membership/site.ts";
import { fieldOfParameter } from "../api/spec/consensus.ts";
import { type Chain, freshReports, provesKey } from "./chain-state.ts";
import type { Desired, DesiredRegion } from "./desired-state.ts";
import type { Snapshot } from "./observed-state-types.ts";
import { powerOf } from "./placement.ts";
import type { ApiStatus } from "./status-form.ts";

export const ownSite = ({ name }: Desired, chain: Chain | undefined): Site | undefined =>
  chain?.current.sites?.find((site) => site.name === name);

/** Whether weights, zones and parameters are for governance to decide. A single cluster's spec decides them itself. */
export function isGoverned({ name, site }: Desired, chain: Chain | undefined): boolean {
  const { sites = [], members = [] } = chain?.current ?? {};
  return site !== undefined || sites.some((each) => each.name !== name) || members.some(({ managed }) => !managed);
}

/**
 * Overlays the spec with what the chain grants. The result has a layout whatever governance has decided, because a
 * refused layout would stop repairs.
 */
export function grantedState(spec: Desired, chain: Chain | undefined): Desired {
  if (!isGoverned(spec, chain)) return spec;
  if (!chain) return { ...spec, surviveRegionLoss: false };
  const { parameters, requiredRegions, roles, faultModel = spec.faultModel } = chain.current;
  const site = ownSite(spec, chain);
  const grants = site?.regions.filter(({ weight }) => weight > 0) ?? spec.regions;
  const holders = chain.current.members.map((member) => (member.managed ? spec.name : member.site));
  const maxSeats = site ? seatAllowance(chain.current.sites ?? [], holders, site) : spec.replicas;
  const regions = spec.regions.flatMap(({ name }) => grants.find((region) => region.name === name) ?? []);
  const replicas = Math.min(spec.replicas, maxSeats, ...regions.map(({ weight }, i) => weight * regions.length + i));
  return { ...spec, surviveRegionLoss: false, faultModel, parameters, requiredRegions, roles, regions, replicas };
}

/** `candidate`: it has the chain's genesis, but is not known to be admitted. */
export type Standing = "member" | "candidate" | "expelled";

export function standingOf(spec: Desired, chain: Chain | undefined, snapshot: Snapshot, now: number): Standing {
  if (!chain?.current.sites || chain.state !== "current") return "member";
  if (ownSite(spec, chain))
    return chain.current.sites.length > 1 && hasLeft(chain, snapshot, now) ? "expelled" : "member";
  return snapshot.memory?.seats.some(({ seatedGeneration }) => seatedGeneration) ? "expelled" : "candidate";
}

/**
 * Whether the site's own validators have entered an epoch without any of them. They cannot prove it: that takes a block
 * of the new epoch, which no member sends them.
 */
function hasLeft({ current, epoch }: Chain, snapshot: Snapshot, now: number): boolean {
  const fresh = freshReports(snapshot, now);
  if (snapshot.lock?.transaction?.body.kind === "rotate-seat" || fresh.some(({ role }) => role === "validator"))
    return false;
  const own = current.members.filter(({ managed }) => managed);
  const isOut = (key: string) =>
    fresh.some((report) => provesKey(report, key) && report.role === "learner" && report.epoch > epoch);
  return own.length > 0 && own.every(({ blsKey }) => isOut(blsKey));
}

/** Says why a site that is no member has no seat; undefined for a member. */
export function describeStanding(standing: Standing, { name }: Desired, { remote }: Snapshot) {
  if (standing === "member") return undefined;
  if (standing === "expelled")
    return {
      reason: "Expelled",
      message: `Governance has removed site ${name} from the chain, so the operator requests nothing more. Its institutions keep their accounts. To return, delete the swarm with its volumes and join with a new card.`,
    };
  const problem = remote?.problem ? ` Until then other sites refuse its connections. ${remote.problem}` : "";
  return {
    reason: "AwaitingAdmission",
    message: `Site ${name} is not known to be admitted. A member proposes its card with \`swarm governance propose NAME admit CARD\`.${problem}`,
  };
}

const describeRegions = (regions: readonly DesiredRegion[]) =>
  regions
    .map(({ name, weight, zones }) => [name, weight, ...zones.toSorted()].join(" "))
    .sort()
    .join(", ");

const describeRecord = (record: Readonly<Record<string, unknown>>) =>
  Object.entries(record)
    .map((entry) => entry.join(" "))
    .sort()
    .join(", ") || "none";

/** Lists the fields of the spec that differ from the chain's state, each with the chain's value. */
export function findUngranted(spec: Desired, chain: Chain, { genesis }: Snapshot): readonly string[] {
  const site = ownSite(spec, chain);
  if (!site || !isGoverned(spec, chain)) return [];
  const { parameters, requiredRegions, roles } = chain.current;
  const isRequiring = Object.keys(spec.requiredRegions).length > 0;
  const fields: (readonly [field: string, wanted: unknown, actual: unknown])[] = [
    ["site.chainName", spec.site?.chainName, genesis?.chainName],
    ["site.owner", spec.site?.owner, site.owner ?? "none"],
    ["replicas", spec.replicas, grantedState(spec, chain).replicas],
    ["regions", describeRegions(spec.regions), describeRegions(site.regions)],
    ["regions[].role", spec.roles && describeRecord({ ...spec.roles }), describeRecord({ ...roles })],
    ...Object.entries(spec.parameters).map(
      ([name, value]) => [fieldOfParameter(name), value, parameters[name]] as const,
    ),
    [
      "consensus.coverage.requiredRegions",
      isRequiring ? describeRecord(spec.requiredRegions) : undefined,
      describeRecord(requiredRegions),
    ],
  ];
  return fields
    .filter(([, wanted, actual]) => wanted !== undefined && actual !== undefined && wanted !== actual)
    .map(([field, , actual]) => `spec.${field} (granted: ${actual})`);
}

export type SiteStatus = NonNullable<ApiStatus["sites"]>[number];

/** Returns `status.sites`. */
export function describeSites({ name: own }: Desired, chain: Chain | undefined): readonly SiteStatus[] {
  return (chain?.current.sites ?? []).map(({ name, regions, profile, keyApproval }) => {
    const members = chain?.current.members.filter(({ site }) => site === name) ?? [];
    const votes = members.map(({ id }) => chain?.voting.get(id));
    return {
      name,
      own: name === own,
      weight: weightOf(regions),
      power: powerOf(members),
      ...(powerOf(members) > (chain?.fault ?? 0) && { aboveFault: true }),
      ...(keyApproval && { needsKeyApproval: true }),
      seats: members.length,
      voting: summarizeVotes(votes),
      protocolVersion: profile.protocolVersion,
    };
  });
}

function summarizeVotes(votes: readonly (string | undefined)[]): "yes" | "partly" | "no" | "unknown" {
  if (votes.every((each) => each === "no")) return "no";
  if (votes.every((each) => each === "yes")) return "yes";
  return votes.includes("no") && votes.includes("yes") ? "partly" : "unknown";
}
