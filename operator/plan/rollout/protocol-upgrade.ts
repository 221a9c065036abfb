/**
 * Requests the next protocol version when the spec does: after every rollout and its rollback window, once all
 * responding members support it and no gateway of another release is left. Learners' rehearsals of it can only block
 * it. One of several sites only publishes the version that it knows, under the same conditions.
 */

import { awaitedSites } from "../../../protocol/ledger/state/protocol-version.ts";
import { type Chain, freshReports, provesKey } from "../chain-state.ts";
import type { Facts } from "../derived-facts.ts";
import { membershipClaim, waitIfChainBusy } from "../membership/governed-changes.ts";
import type { Report, ValidatorSet } from "../observed-state-types.ts";
import { windowEnd } from "../rollout-state.ts";
import { isGoverned } from "../sites.ts";
import { type Decision, wait } from "../sub-planner-decision-types.ts";
import { formatTime } from "../time.ts";

/** The version in force at this height, and the one granted for later. */
function protocolOf({ version, next }: NonNullable<ValidatorSet["protocol"]>, height: number) {
  return next && height >= next.height ? { version: next.version } : { version, next };
}

const waits = (reason: string, message: string): readonly Decision[] => [wait("Membership", reason, message)];

export function planProtocol(facts: Facts): readonly Decision[] {
  const { chain, desired, snapshot, now } = facts;
  if (!chain?.current.protocol) return [];
  const { version, next } = protocolOf(chain.current.protocol, chain.height);
  const { approved } = chain.current.protocol;
  if (Math.max(desired.protocolVersion, approved?.version ?? 0) <= version) return [];
  if (next)
    return waits(
      "ProtocolScheduled",
      `Protocol version ${next.version} is in force from height ${next.height} on; the chain is at ${chain.height}.`,
    );
  const wanted = version + 1;
  const then = `Protocol version ${wanted} waits:`;
  const unsettled = findUnsettledRelease(facts);
  if (unsettled) return waits(unsettled.reason, `${then} ${unsettled.message}`);

  const fresh = freshReports(snapshot, now);
  const unready = chain.current.members.filter(({ blsKey }) =>
    fresh.some((report) => provesKey(report, blsKey) && !supportsVersion(report, wanted)),
  );
  if (unready.length > 0) {
    const power = unready.reduce((sum, member) => sum + member.power, 0);
    const names = unready.map(({ id }) => id).join(", ");
    return waits(
      "ProtocolUnknown",
      `${then} ${names} with ${power} voting power do not know it. Roll out a release that does.`,
    );
  }
  const awaited = awaitedSites(chain.current.protocol, chain.current.sites).filter((name) => name !== desired.name);
  if (awaited.length > 0)
    return waits("ProtocolUnknown", `${then} the sites ${awaited.join(", ")} do not know it yet.`);
  if (fresh.some(({ sets }) => sets.kind === "verified" && sets.value.current.protocol?.awaitsDeclarations))
    return waits("ProtocolUnknown", `${then} too few validators have announced in their blocks that they know it.`);
  const trial = compareForks(fresh, wanted);
  if (trial.fault !== "")
    return waits("RehearsalsDiffer", `${then} ${trial.fault} Find out why before it is in force.`);
  if (approved?.version === wanted) return waits("ProtocolApproved", `${then} the chain is about to schedule it.`);
  if (isGoverned(desired, chain))
    return waits("GovernanceRequired", `${then} propose activate-protocol with \`swarm governance propose\`.`);
  const busy = waitIfChainBusy(facts, chain);
  if (busy) return [busy];
  return [
    membershipClaim({
      topic: "Membership",
      purpose: "parameters",
      epoch: chain.epoch,
      what: String(wanted),
      body: { kind: "activate-protocol", version: wanted },
      reason: "ProtocolUpgradeRequested",
      message: `All validators that answer know protocol version ${wanted}; ${trial.by === 0 ? "none of them has tried it" : `${trial.by} of them have tried it on real blocks, with equal results`}.`,
    }),
  ];
}

/** Says why the site may still go back to another release; undefined if it has settled on one. */
function findUnsettledRelease({ memory: { rollout }, desired, snapshot: { gateways }, seats }: Facts) {
  if (rollout?.stage === "Promoted") {
    const until = formatTime(windowEnd({ desired }, rollout));
    return {
      reason: "RollbackWindowOpen",
      message: `a rollback to the blue (old) validators is possible until ${until}.`,
    };
  }
  const reason = "RolloutInProgress";
  if (rollout || seats.some(({ holder }) => holder?.pod && holder.pod.revision !== desired.podRevision))
    return { reason, message: "a rollout is under way." };
  if (gateways && gateways.wanted > 0 && !(gateways.replaced && gateways.revision === desired.podRevision))
    return { reason, message: `not all gateways run this release yet. ${gateways.message}`.trimEnd() };
  return undefined;
}

/** The version for the site's profile. It falls at once when a seat goes back to a release that does not know it. */
export function versionToPublish(facts: Facts, chain: Chain, published: number): number {
  const { desired, seats, snapshot, now } = facts;
  const newest = seats.flatMap(({ holder }) => {
    const versions = holder?.report?.protocolVersions ?? [];
    return versions.length > 0 ? Math.max(1, ...versions) : [];
  });
  if (newest.length === 0) return published;
  const known = Math.min(...newest);
  if (known <= published) return known;
  if (findUnsettledRelease(facts) || compareForks(freshReports(snapshot, now), published + 1).fault !== "")
    return published;
  const wanted = Math.max(published, desired.protocolVersion, chain.current.protocol?.approved?.version ?? 0);
  return isGoverned(desired, chain) ? known : Math.min(known, wanted);
}

const supportsVersion = ({ protocolVersions = [] }: Report, version: number) => protocolVersions.includes(version);

/**
 * Compares the forks that learners executed under a version's rules: how many learners did, and the fault found, "" for
 * none.
 */
function compareForks(reports: readonly Report[], version: number): { readonly by: number; readonly fault: string } {
  const roots = new Map<number, { readonly root: string; readonly by: string }>();
  const by = new Set<string>();
  for (const report of reports) {
    const { identity, shadow } = report;
    // A release that does not know the rules says nothing about them.
    if (shadow?.kind !== "verified" || !supportsVersion(report, version)) continue;
    for (const { height, root, failure, ...fork } of shadow.value.rehearsed ?? []) {
      if (fork.version !== version) continue;
      if (failure !== "") return { by: 0, fault: `${identity} failed at block ${height} under its rules: ${failure}.` };
      const known = roots.get(height) ?? { root, by: identity };
      if (known.root !== root)
        return {
          by: 0,
          fault: `${known.by} and ${identity} computed different results at height ${height} under its rules.`,
        };
      roots.set(height, known);
      by.add(identity);
    }
  }
  return { by: by.size, fault: "" };
}
