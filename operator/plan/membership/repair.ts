/** Restarts pods that have ended, replaces lost identities on chain, and removes identities that no set names. */

import { describePower, tolerableLoss } from "../../api/wording.ts";
import type { PodLocation } from "../actions.ts";
import { awaitsArchive } from "../archive.ts";
import { type Chain, isNodeReachable } from "../chain-state.ts";
import { type Facts, type Identity, isConvicted, isGivenUp, isKept, type Seat } from "../derived-facts.ts";
import { lossInWords } from "../loss-in-words.ts";
import { adviceWithoutQuorum } from "../lost-quorum.ts";
import type { Pod, Snapshot } from "../observed-state-types.ts";
import { powerOf } from "../placement.ts";
import { revisionFor } from "../revision-for-pod.ts";
import { isBeforePromotion, isDeferred, isGreen } from "../rollout-state.ts";
import { waitForSeal } from "../seals.ts";
import { isGoverned } from "../sites.ts";
import { act, type Decision, wait } from "../sub-planner-decision-types.ts";
import { formatTime } from "../time.ts";
import { ensureAdmitted, membershipClaim, waitForCatchUp, waitIfChainBusy } from "./governed-changes.ts";

/** Keeps one pod per identity; a new one is created only after the end of the old one was confirmed. */
export function planPods(facts: Facts): readonly Decision[] {
  const kept = facts.identities.filter((identity) => isKept(facts, identity));
  // Members come first, because a quota may not have room for all. It frees a pod's room before the pod is gone.
  const returning = kept.find((identity) => identity.inSet && isReturning(facts, identity));
  return kept
    .toSorted((a, b) => Number(b.inSet) - Number(a.inSet))
    .flatMap((identity) => {
      const decisions = planPod(facts, identity);
      if (!returning || !decisions.some(createsPod) || !canWait(facts, identity)) return decisions;
      return [wait("Repair", "MembersFirst", `${identity.name} gets its pod once ${returning.name} has one again.`)];
    });
}

const createsPod = (decision: Decision) => decision.kind === "act" && decision.action.kind === "create-pod";

/** Whether the identity gets a new pod now, or as soon as a node that answers has ended the present one. */
function isReturning(facts: Facts, identity: Identity): boolean {
  const { pod } = identity;
  if (isGivenUp(identity)) return false;
  if (!pod) return planPod(facts, identity).some(createsPod);
  return hasEnded(identity) || (pod.deleting && isNodeReachable(pod, facts.snapshot));
}

/** Whether the identity certainly has no seat, and no seat depends on it to vote again. */
function canWait({ chain, memory, seats }: Facts, identity: Identity): boolean {
  const { rollout } = memory;
  if (rollout && isBeforePromotion(rollout) && isGreen(memory, identity)) return true;
  if (identity.named || !chain?.trusted || rollout?.stage === "RollingBack") return false;
  return !seats.some(({ id, orphaned }) => id === identity.seat && orphaned);
}

function planPod(facts: Facts, identity: Identity): readonly Decision[] {
  const { seats } = facts;
  const { name, pod, volume, generation } = identity;
  const seat = seats.find(({ id }) => id === identity.seat);
  if (pod && hasEnded(identity)) {
    const message = `The pod of ${name} has ended. The operator removes it, so that a new one can start.`;
    return [act("Repair", { kind: "release-pod", identity: name, uid: pod.uid, reason: "PodEnded", message })];
  }
  if (isDeferred(facts.memory, identity)) return pod && !pod.deleting ? [withdraw(pod)] : [];
  if (pod?.state === "unscheduled") {
    const message = `The pod of ${name} has no node yet. If that lasts, see its events: its region needs a node with free capacity that can mount its volume.`;
    return [wait("Repair", "NotScheduled", message)];
  }
  if (pod)
    return pod.deleting && !isNodeReachable(pod, facts.snapshot) ? [waitForTermination(pod, facts.snapshot)] : [];
  if (!volume || identity.loss?.reason === "volume-gone" || seat?.memory === undefined) return [];
  const volumeSeen =
    generation < seat.memory.generation || (generation === seat.memory.generation && seat.memory.volumeSeen);
  if (!volumeSeen) return [];
  return [
    act("Repair", {
      kind: "create-pod",
      identity: name,
      seat: identity.seat,
      generation,
      revision: revisionFor(facts, identity),
      restart: facts.desired.restart,
      volumeUid: volume.uid,
      // The volume determines the zone; a second constraint could only contradict it.
      place: placeOf(seat),
      reason: "PodMissing",
      message: `Creating the pod of ${name}, which has a volume but no pod.`,
    }),
  ];
}

const withdraw = ({ name, uid }: Pod): Decision =>
  act("BlueGreen", {
    kind: "delete-pod",
    identity: name,
    uid,
    version: undefined,
    reason: "GreenWithdrawn",
    message: `${name} is stopped, because settlement stalls. It keeps its volume, and starts again later.`,
  });

const placeOf = ({ plan, member, id }: Seat): PodLocation => ({
  region: plan?.region ?? member?.region ?? id,
  zone: undefined,
  node: plan?.place.node,
});

/**
 * Whether its processes have certainly ended, or never began and never will: a pod that is being deleted is bound to no
 * node.
 */
export const hasEnded = ({ pod }: Pick<Identity, "pod">) =>
  pod !== undefined && (pod.state === "ended" || (pod.state === "unscheduled" && pod.deleting));

const waitForTermination = (pod: Pod, snapshot: Snapshot): Decision =>
  wait(
    "Repair",
    "TerminationNotConfirmed",
    `Node ${pod.node} has not confirmed that ${pod.name} ended, so it is not started elsewhere. ${howToConfirm(pod, snapshot)}`,
  );

/**
 * Says how a person can confirm a pod's end in place of its node. A node that was deleted cannot be declared out of
 * service, and an operator that may not list nodes would not see it.
 */
export const howToConfirm = ({ name, node }: Pod, { nodes }: Snapshot): string =>
  nodes?.some((each) => each.name === node)
    ? "Bring the node back or, if its machine is certainly off, taint it with node.kubernetes.io/out-of-service."
    : `If its machine is certainly off, free the pod with \`kubectl delete pod ${name} --force --wait=false && kubectl patch pod ${name} --type=merge -p '{"metadata":{"finalizers":null}}'\`.`;

/** Reports countdowns, and takes a successor through its steps: created, admitted, caught up, seated. */
export function planReplacements(facts: Facts): readonly Decision[] {
  const { chain, desired } = facts;
  if (!chain) return [];
  const waiting = facts.identities.flatMap(({ name, loss }) =>
    loss && !loss.due
      ? [
          wait(
            "Repair",
            "IdentityMissing",
            `${name} is down: ${lossInWords[loss.reason]}. It is replaced by a new validator at ${formatTime(loss.since + desired.identityTimeout)} unless it comes back.`,
          ),
        ]
      : [],
  );
  const orphans = facts.seats.filter(({ orphaned }) => orphaned);
  return [
    ...waiting,
    ...orphans.flatMap((seat): readonly Decision[] => {
      // A convicted seat gets its keys together with its power (`equivocator-key-replacement.ts`), unless that is
      // governance's to move.
      if (isConvicted(seat) && !(isGoverned(desired, chain) && seat.member?.offender)) return [];
      if (!seat.needsIdentity)
        return [wait("Repair", "ReplacementQueued", `${describeLoss(seat)} Another seat is being replaced first.`)];
      return seat.candidate ? planReplacement(facts, chain, seat, seat.candidate) : [];
    }),
    ...(orphans.length > 0 && chain.available < chain.quorum
      ? [waitForOtherSites(chain, facts.snapshot) ?? reportQuorumLost(facts, chain)]
      : []),
  ];
}

/** Says that the chain may go on unseen; undefined if it is seen, or cannot go on without the seats here. */
export function waitForOtherSites({ current, quorum, trusted }: Chain, { remote }: Snapshot): Decision | undefined {
  if (trusted || powerOf(current.members.filter(({ managed }) => !managed)) < quorum) return undefined;
  return wait(
    "Repair",
    "ChainNotSeen",
    `From here, too few validators are seen voting to settle payments. The other sites may be down, not started or unreachable, or may have expelled this one: ask them. ${remote?.problem ?? ""}`.trimEnd(),
  );
}

function reportQuorumLost(facts: Facts, chain: Chain): Decision {
  return wait(
    "Repair",
    "QuorumLost",
    `${describePower(chain)}. With less, no seat can be replaced either. ${adviceWithoutQuorum(facts, chain)}`,
  );
}

function planReplacement(facts: Facts, chain: Chain, seat: Seat, successor: Identity): readonly Decision[] {
  const blocked =
    waitIfChainBusy(facts, chain, true) ?? ensureAdmitted(facts, chain, successor) ?? waitForCatchUp(chain, successor);
  if (blocked) return [blocked];
  const { member } = seat;
  const { keys } = successor;
  if (!member || !keys) return [];
  if (member.power > chain.fault && chain.available >= chain.quorum) {
    // A learner has proven its peer key already, and a condition's message is short.
    const { peerProof: _, ...next } = keys;
    const change = { kind: "rotate-seat", seat: seat.id, currentKey: member.blsKey, ...next, withoutLiveQuorum: true };
    const message = `${successor.name} has caught up, but only governance can replace a seat with more voting power than ${tolerableLoss(chain.fault)}. Use \`swarm governance propose\`. Propose: ${JSON.stringify(change)}`;
    return [wait("Repair", "PowerChangeTooLarge", message)];
  }
  return [
    membershipClaim({
      topic: "Repair",
      epoch: chain.epoch,
      what: `${seat.id} to ${successor.name}`,
      seats: [seat.id],
      identities: [successor.name, ...(seat.holder ? [seat.holder.name] : [])],
      power: member.power,
      body: { kind: "rotate-seat", seat: seat.id, currentKey: member.blsKey, keys },
      reason: "SuccessorCaughtUp",
      message: `${describeLoss(seat)} ${successor.name} has caught up, and takes over the seat with its ${member.power} voting power.`,
    }),
  ];
}

/** Removes identities that are not needed, once a quorum's fresh reports show that no set names them. */
export function planRetirement(facts: Facts): readonly Decision[] {
  const unkept = facts.identities.filter((identity) => !isKept(facts, identity));
  return unkept.flatMap((identity): readonly Decision[] =>
    mayBeNamed(facts, identity)
      ? [
          wait(
            "Repair",
            "MembershipUnknown",
            `${identity.name} does not seem to be needed. It stays until enough validators confirm that it holds no seat.`,
          ),
        ]
      : retireIdentity(facts, identity),
  );
}

/** Whether a set may still name the identity: reports may be old, or its keys may be gone with its volume. */
export function mayBeNamed({ chain, seats }: Facts, { name, seat, volume, keys }: Identity): boolean {
  if (!chain || (volume && !keys)) return false;
  if (!chain.trusted) return true;
  if (keys) return false;
  if (chain.pending) return true;
  const current = seats.find(({ id }) => id === seat);
  return current?.member !== undefined && (current.holder === undefined || current.holder.name === name);
}

function retireIdentity(facts: Facts, identity: Identity): readonly Decision[] {
  const { snapshot } = facts;
  const { name, pod, volume } = identity;
  if (!pod?.deleting && awaitsArchive(facts, identity))
    return [
      wait(
        "Repair",
        "AwaitingArchive",
        `${name} stays until its blocks and its audit trail are archived. One of two archivers is waited for up to a day. If that lasts, see status.archive.`,
      ),
    ];
  // A former member signs late seals only for as long as its process runs.
  const unsealed = identity.report && !pod?.deleting && waitForSeal(facts, "Repair", `The removal of ${name}`);
  if (unsealed) return [unsealed];
  const message = `Removing ${name} with its volume: it holds no seat, and is no longer needed.`;
  const reason = "IdentityRetired";
  const dropped: readonly Decision[] =
    volume && !volume.deleting
      ? [act("Repair", { kind: "delete-volume", identity: name, uid: volume.uid, reason, message })]
      : [];
  if (!pod) return dropped;
  if (!pod.deleting && !hasEnded(identity))
    return [act("Repair", { kind: "delete-pod", identity: name, uid: pod.uid, version: undefined, reason, message })];
  const release = act("Repair", { kind: "release-pod", identity: name, uid: pod.uid, reason, message });
  if (hasEnded(identity)) return [release];
  if (isNodeReachable(pod, snapshot)) return [];
  // No member counts its votes, and without its volume its name is never used again: it does no harm if the pod still
  // runs.
  return dropped.length > 0 ? dropped : [release];
}

export function describeLoss({ id, holder }: Seat): string {
  if (!holder) return `The validator that holds seat ${id} no longer exists.`;
  switch (holder.loss?.reason) {
    case "volume-gone":
      return `${holder.name} lost its volume, and with it its key.`;
    case "keys-differ":
      return `The volume of ${holder.name} contains another key than the one it was created with.`;
    case "retired":
      return `${holder.name} reports that its record of past votes is missing or outdated, so it can never vote safely again.`;
    case "quarantined":
      return `${holder.name} stopped itself, because its ledger differs from the one that the other validators agreed on.`;
    case "node-unreachable":
      return `The node of ${holder.name} does not answer.`;
    case "unscheduled":
      return `No node can run ${holder.name} and mount its volume.`;
    case "corrupt":
      return `${holder.name} found damage on its volume.`;
    case "replaced":
    case "rolled-back":
      return `${holder.name} is to be replaced.`;
    case undefined:
      return `${holder.name} is replaced.`;
  }
}
