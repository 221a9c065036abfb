/** Keeps the site's profile on chain current, and reports what the site cannot change alone. */
import { isProfileTooLarge, type SiteProfile } from "../../protocol/ledger/state/membership/site.ts";
import type { Facts } from "./derived-facts.ts";
import { membershipClaim, waitIfChainBusy } from "./membership/governed-changes.ts";
import { versionToPublish } from "./rollout/protocol-upgrade.ts";
import { describeStanding, findUngranted, ownSite } from "./sites.ts";
import { type Decision, wait } from "./sub-planner-decision-types.ts";

export function planProfile(facts: Facts): readonly Decision[] {
  const { chain, desired, snapshot } = facts;
  const published = ownSite(desired, chain)?.profile;
  if (!chain || !published) return [];
  const protocolVersion = versionToPublish(facts, chain, published.protocolVersion);
  const profile: SiteProfile = { ...published, ...snapshot.connectivity, protocolVersion };
  const before = partsOf(published);
  const after = partsOf(profile);
  const changed = [...after].flatMap(([part, text]) => (before.get(part) === text ? [] : part)).join(", ");
  if (changed === "") return [];
  if (isProfileTooLarge(profile)) {
    const message = `The addresses of ${profile.endpoints.length} seats do not fit into the site's profile on chain. Use shorter host names, or move seats to another site.`;
    return [wait("Membership", "ChainRefused", message)];
  }
  return [
    waitIfChainBusy(facts, chain) ??
      membershipClaim({
        topic: "Membership",
        purpose: "parameters",
        epoch: chain.epoch,
        what: changed,
        body: { kind: "set-site-profile", profile },
        reason: "ProfileChanged",
        message: `Updating what the chain tells other sites about this one: ${changed}.`,
      }),
  ];
}

const partsOf = ({ endpoints, authorities, subjects, protocolVersion }: SiteProfile) =>
  new Map([
    ["addresses", endpoints.map(({ seat, p2p, rpc }) => `${seat} ${p2p} ${rpc}`).join("\n")],
    ["authorities", authorities.toSorted().join("\n")],
    ["subjects", subjects.toSorted().join("\n")],
    ["protocol version", String(protocolVersion)],
  ]);

export function planStanding({ standing, desired, snapshot }: Facts): readonly Decision[] {
  const outside = describeStanding(standing, desired, snapshot);
  return outside ? [wait("Membership", outside.reason, outside.message)] : [];
}

export function planUngranted({ spec, chain, snapshot }: Facts): readonly Decision[] {
  const fields = chain?.state === "current" ? findUngranted(spec, chain, snapshot) : [];
  if (fields.length === 0) return [];
  const message = `The spec differs from what governance has granted: ${fields.join("; ")}. The operator follows the chain. Correct the spec, or propose the change with \`swarm governance propose\`.`;
  return [wait("Membership", "GovernanceRequired", message)];
}
