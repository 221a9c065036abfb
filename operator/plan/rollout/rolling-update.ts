/**
 * Replaces pods of an old revision and pods that a person wants restarted, one at a time: broken ones first, then the
 * lightest. The first that does not come back halts the rollout.
 */

import { type Chain, isNodeReachable, type Voting } from "../chain-state.ts";
import { hasCrashed } from "../crashes.ts";
import { byName, type Facts, type Identity, isBroken, isKept } from "../derived-facts.ts";
import { describeWindowWait } from "../disruption/maintenance-windows.ts";
import { mayBeNamed } from "../membership/repair.ts";
import type { Pod } from "../observed-state-types.ts";
import { isOutdated, isRestartRequested, isRevised, revisionFor } from "../revision-for-pod.ts";
import { hasSettings, releaseIdOf, runsRelease, settingsIdOf } from "../revision-name.ts";
import { areSeatsMoving, isBlue } from "../rollout-state.ts";
import { act, type Decision, wait } from "../sub-planner-decision-types.ts";
import { keyObstacle } from "../wrapping-key.ts";
import { describeRevisionChange } from "./canary.ts";

interface Outdated {
  readonly seat: string;
  readonly identity: Identity;
  readonly pod: Pod;
  readonly power: number;
  readonly voting: Voting;
}

export function planRollout(facts: Facts): readonly Decision[] {
  const { chain, memory } = facts;
  // Without a quorum the disruption lock is never released, so the recovery itself restarts these pods.
  if (memory.rollout?.stage === "Recovering" && (!chain || chain.available < chain.quorum)) return [];
  const unstarted = facts.identities.filter((identity) => isUnstarted(facts, identity));
  const others = facts.identities.filter((identity) => !unstarted.includes(identity));
  const voters = chain ? outdatedVoters(facts, chain, others) : [];
  const halted = chain ? haltedBy(facts, chain) : undefined;
  return [
    ...unstarted.flatMap((identity) => recreateUnstartedPod(facts, identity)),
    ...others.flatMap((identity) => planLearnerRestart(facts, identity)),
    ...voters.map(
      (each) =>
        waitIfUnreachable(facts, each) ??
        waitIfUnableToReturn(facts, each) ??
        restartWithoutQuorum(facts, each) ??
        waitWhileSeatsMove(facts, each) ??
        (halted && each.voting !== "no" ? halted : (waitIfOutsideWindow(facts, each) ?? claimRestart(facts, each))),
    ),
  ];
}

/**
 * Whether no container ever ran in the pod, so that replacing it loses nothing, and its node, if it has one, confirms
 * that.
 */
const isUnstarted = (facts: Facts, identity: Identity) =>
  identity.pod !== undefined &&
  !identity.pod.started &&
  !identity.pod.deleting &&
  isKept(facts, identity) &&
  isNodeReachable(identity.pod, facts.snapshot);

/**
 * Replaces a pod that never started, without the lock, once the spec is corrected: its image may not exist, or its
 * region may have had no suitable node.
 */
function recreateUnstartedPod(facts: Facts, identity: Identity): readonly Decision[] {
  const { name, seat, pod } = identity;
  const region = facts.seats.find(({ id }) => id === seat)?.plan?.region ?? "";
  const placing = facts.desired.placing[region] ?? pod?.placing;
  const isMisplaced = pod !== undefined && pod.placing !== placing;
  if (!pod || !(isMisplaced || isOutdated(facts, identity))) return [];
  return [
    act("Rollout", {
      kind: "delete-pod",
      identity: name,
      uid: pod.uid,
      version: pod.version,
      reason: "NeverStarted",
      message: `The pod of ${name} never started, and the spec has changed since, so it is created again.`,
    }),
  ];
}

/**
 * Replaces the pod of an identity without a vote at any time. An identity that an unseen set may name is left alone,
 * unless it is broken.
 */
function planLearnerRestart(facts: Facts, identity: Identity): readonly Decision[] {
  const { name, seat, pod, inSet, named } = identity;
  // The lock held for this very restart does not block it.
  const { lock } = facts.snapshot;
  const restarting = lock?.purpose === "restart" && lock.podUid === pod?.uid;
  if (!pod || inSet || (named && !restarting) || !isOutdated(facts, identity) || !isKept(facts, identity)) return [];
  // It may be a seat's successor, or its way back.
  const held = identity.report && waitForKey(facts);
  if (held) return [held];
  const why = whyReplaced(facts, identity);
  const first = findBlueBefore(facts, identity);
  if (first) return [wait("Rollout", "BluesInTurn", `${why.message}. It is restarted once ${first.name} is ready.`)];
  if (!mayBeNamed(facts, identity))
    return [
      act("Rollout", {
        kind: "delete-pod",
        identity: name,
        uid: pod.uid,
        version: undefined,
        reason: why.reason,
        message: `${why.message}; it has no vote.`,
      }),
    ];
  if (isBroken(identity, false)) return [claimRestart(facts, { seat, identity, pod, power: 0, voting: "no" })];
  return [
    wait(
      "Rollout",
      "MembershipUnknown",
      `${why.message}. It is restarted once enough validators report whether it votes.`,
    ),
  ];
}

/** Whether the pod runs the right release, and is to be restarted for nothing but the settings. */
function lacksOnlySettings(facts: Facts, identity: Identity): boolean {
  const { pod } = identity;
  const wanted = revisionFor(facts, identity);
  if (!pod || isRestartRequested(facts, pod)) return false;
  return runsRelease(pod, releaseIdOf(wanted)) && !hasSettings(pod, settingsIdOf(wanted));
}

/**
 * The blue that has to be ready with the new settings before this one gets them. They have worked only with the new
 * release, and a mistake must not take the whole way back.
 */
function findBlueBefore(facts: Facts, identity: Identity): Identity | undefined {
  if (!isBlue(facts.memory, identity) || !identity.pod?.ready || !lacksOnlySettings(facts, identity)) return undefined;
  // The blue of a seat that was removed follows the chain no more.
  const held = facts.seats.flatMap(({ member, identities }) => (member ? identities : []));
  const blues = held.filter((each) => isBlue(facts.memory, each) && !each.inSet && !each.loss);
  const isRestarting = (each: Identity) => !each.pod || each.pod.deleting || !each.pod.ready;
  const first = blues.find(isRestarting) ?? blues.find((each) => isOutdated(facts, each));
  return first === identity ? undefined : first;
}

/**
 * Restarts a validator that former settings have crashed, without the disruption lock. It has no power to lose, and
 * without a quorum the lock of one restart would hold up the next until it times out.
 */
function restartWithoutQuorum(facts: Facts, { identity, pod, voting }: Outdated): Decision | undefined {
  const { chain } = facts;
  const isDown = voting === "no" && !pod.ready && hasCrashed(pod);
  if (!chain || chain.available >= chain.quorum || !isDown || !lacksOnlySettings(facts, identity)) return undefined;
  const { reason, message } = whyReplaced(facts, identity);
  const target = { identity: identity.name, uid: pod.uid, version: pod.version };
  return act("Rollout", { kind: "delete-pod", ...target, reason, message: `${message}, and has crashed.` });
}

/** Holds new settings back while a rollout moves seats, because it would take a restart for a fault of the release. */
function waitWhileSeatsMove(facts: Facts, { identity, voting }: Outdated): Decision | undefined {
  if (voting === "no" || !areSeatsMoving(facts.memory.rollout) || !lacksOnlySettings(facts, identity)) return undefined;
  const message = `${whyReplaced(facts, identity).message}. It is restarted when the rollout has moved the seats.`;
  return wait("Rollout", "SeatsFirst", message);
}

/** Waits while the pod's node does not answer: the pod's end could not be confirmed. */
function waitIfUnreachable(facts: Facts, { identity, pod }: Outdated): Decision | undefined {
  if (isNodeReachable(pod, facts.snapshot)) return undefined;
  return wait(
    "Rollout",
    "NodeUnreachable",
    `${whyReplaced(facts, identity).message}, but its node ${pod.node} does not answer. It is restarted when the node is back.`,
  );
}

/** Keeps a voter running whose volume would not open again. */
function waitIfUnableToReturn(facts: Facts, { identity, voting }: Outdated): Decision | undefined {
  if (voting === "no") return undefined;
  if (identity.loss?.reason === "corrupt")
    return wait(
      "Rollout",
      "StorageCorrupt",
      `${identity.name} found damage on its volume, and is replaced instead of restarted.`,
    );
  return waitForKey(facts);
}

function waitForKey(facts: Facts): Decision | undefined {
  const key = keyObstacle(facts);
  return key && wait("Rollout", key.reason, `No working validator is restarted. ${key.message}`);
}

/**
 * Holds a new revision back until a maintenance window. Rollbacks, members that are down and restarts that a person
 * asks for do not wait.
 */
function waitIfOutsideWindow(facts: Facts, { identity, pod, voting }: Outdated): Decision | undefined {
  const { reason, message } = whyReplaced(facts, identity);
  const canWait = reason === "RevisionOutdated" || reason === "CanaryPromoted";
  const isOfRollout = facts.memory.rollout !== undefined && !lacksOnlySettings(facts, identity);
  if (!canWait || voting === "no" || isOfRollout || isRestartRequested(facts, pod)) return undefined;
  const window = describeWindowWait(facts.desired, facts.now);
  return window === undefined ? undefined : wait("Rollout", "MaintenanceWindow", `${message}. ${window}`);
}

function whyReplaced(facts: Facts, identity: Identity): ReturnType<typeof describeRevisionChange> {
  const { name, pod } = identity;
  return !pod || isRevised(facts, identity, pod)
    ? describeRevisionChange(facts, identity)
    : { reason: "RestartRequested", message: `${name} was started before the restart that was asked for` };
}

function outdatedVoters(facts: Facts, chain: Chain, among: readonly Identity[]): readonly Outdated[] {
  const { seats } = facts;
  const order: Readonly<Record<Voting, number>> = { no: 0, unknown: 1, yes: 2 };
  return seats
    .flatMap((seat): Outdated[] => {
      const { member, holder } = seat;
      if (!member || !holder?.pod || !among.includes(holder) || !isOutdated(facts, holder)) return [];
      const voting = isBroken(holder, chain.liveMembers.has(member.id))
        ? "no"
        : (chain.voting.get(member.id) ?? "unknown");
      return [{ seat: seat.id, identity: holder, pod: holder.pod, power: member.power, voting }];
    })
    .toSorted(
      (a, b) => order[a.voting] - order[b.voting] || a.power - b.power || byName(a.identity.name, b.identity.name),
    );
}

function claimRestart(facts: Facts, { seat, identity, pod, power, voting }: Outdated): Decision {
  const why = whyReplaced(facts, identity);
  const { reason } = why;
  const message = `${why.message}${voting === "no" ? "; it does not vote" : ""}.`;
  return {
    kind: "claim",
    topic: "Rollout",
    reason,
    message,
    claim: {
      id: `restart ${identity.name} ${pod.uid}`,
      purpose: "restart",
      seats: [seat],
      identities: [identity.name],
      power: voting === "no" ? 0 : power,
      podUid: pod.uid,
      transaction: undefined,
    },
    steps: () => [
      {
        kind: "delete-pod",
        identity: identity.name,
        uid: pod.uid,
        version: voting === "no" ? pod.version : undefined,
        power: voting === "no" ? 0 : power,
        reason,
        message,
      },
    ],
  };
}

/** Halts the rollout when an updated pod does not vote: the new revision may be at fault. */
function haltedBy(facts: Facts, chain: Chain): Decision | undefined {
  const bad = facts.seats.find(
    ({ member, holder }) =>
      member !== undefined &&
      holder?.pod !== undefined &&
      holder.pod.revision === revisionFor(facts, holder) &&
      chain.voting.get(member.id) !== "yes",
  );
  return bad?.holder
    ? wait(
        "Rollout",
        "UpdatedPodNotVoting",
        `${bad.holder.name} runs the new revision, but does not vote. The rollout continues when it votes; if the new revision is at fault, correct the spec.`,
      )
    : undefined;
}
