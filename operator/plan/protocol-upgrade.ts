/**
 * Requests the next protocol version when the spec does: after every rollout and its rollback window, once all
 * responding members support it and no gateway of another release is left. Learners' rehearsals of it can only block
 * it.
 */
import { freshReports, provesKey } from "./chain-state.ts";
import type { Facts } from "./derived-facts.ts";
import { membershipClaim, waitIfChainBusy } from "./learner-and-parameter-changes.ts";
import type { Report, ValidatorSet } from "./observed-state-types.ts";
import { type Decision, wait } from "./sub-planner-decision-types.ts";
import { formatTime } from "./time.ts";

/**
 * Blocks between the request and the first block under the new rules: time for the lock, the grant, and for
 * administrators to notice.
 */
export const noticeBlocks = 256;

/** The version in force at this height, and the one granted for later. */
function protocolOf({ version, next }: NonNullable<ValidatorSet["protocol"]>, height: number) {
  return next && height >= next.height ? { version: next.version } : { version, next };
}

const waits = (reason: string, message: string): readonly Decision[] => [wait("Membership", reason, message)];

export function planProtocol(facts: Facts): readonly Decision[] {
  const { chain, desired, memory, snapshot, now, seats } = facts;
  if (!chain?.current.protocol) return [];
  const { version, next } = protocolOf(chain.current.protocol, chain.height);
  if (desired.protocolVersion <= version) return [];
  if (next)
    return waits(
      "ProtocolScheduled",
      `Protocol version ${next.version} is in force from height ${next.height} on; the chain is at ${chain.height}.`,
    );
  const wanted = version + 1;
  const then = `Protocol version ${wanted} waits:`;

  const { rollout } = memory;
  if (rollout?.stage === "Promoted") {
    const until = formatTime(rollout.since + desired.rollout.rollbackWindow);
    return waits("RollbackWindowOpen", `${then} a rollback to the former fleet is possible until ${until}.`);
  }
  const outdated = seats.filter(({ holder }) => holder?.pod && holder.pod.revision !== desired.podRevision);
  if (rollout || outdated.length > 0) return waits("RolloutInProgress", `${then} a rollout is under way.`);
  const { gateways } = snapshot;
  if (gateways && gateways.wanted > 0 && !(gateways.replaced && gateways.revision === desired.podRevision))
    return waits("RolloutInProgress", `${then} gateways of another release still run. ${gateways.message}`.trimEnd());

  const fresh = freshReports(snapshot, now);
  const unready = chain.current.members.filter(({ blsKey }) =>
    fresh.some((report) => provesKey(report, blsKey) && !supportsVersion(report, wanted)),
  );
  if (unready.length > 0) {
    const power = unready.reduce((sum, member) => sum + member.power, 0);
    const names = unready.map(({ id }) => id).join(", ");
    return waits(
      "ProtocolUnknown",
      `${then} ${names} with ${power} power do not know it. Roll out a release that does.`,
    );
  }
  if (fresh.some(({ sets }) => sets.kind === "verified" && sets.value.current.protocol?.awaitsDeclarations))
    return waits("ProtocolUnknown", `${then} members with a quorum have not declared it in their blocks yet.`);
  const trial = compareForks(fresh, wanted);
  if (trial.fault !== "")
    return waits("RehearsalsDiffer", `${then} ${trial.fault} Find out why before it is in force.`);
  const busy = waitIfChainBusy(facts, chain);
  if (busy) return [busy];
  return [
    membershipClaim({
      topic: "Membership",
      purpose: "parameters",
      epoch: chain.epoch,
      what: String(wanted),
      body: { kind: "activate-protocol", version: wanted, height: chain.height + noticeBlocks },
      reason: "ProtocolUpgradeRequested",
      message: `All validators that answer know protocol version ${wanted}; ${trial.by === 0 ? "none of them has tried it" : `${trial.by} of them have tried it on real blocks, with equal state roots`}.`,
    }),
  ];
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
          fault: `${known.by} and ${identity} computed different roots at height ${height} under its rules.`,
        };
      roots.set(height, known);
      by.add(identity);
    }
  }
  return { by: by.size, fault: "" };
}
