/** Plans the finalizer, hibernation and deletion of a swarm. */

import type { Action } from "./actions.ts";
import { servicesOf } from "./bootstrap.ts";
import { isNodeReachable } from "./chain-state.ts";
import type { Facts } from "./derived-facts.ts";
import { hasEnded, howToConfirm } from "./membership/repair.ts";
import type { ClusterState, Pod } from "./observed-state-types.ts";
import { act, type Decision, wait } from "./sub-planner-decision-types.ts";

export function planFinalizer({ snapshot }: Facts): readonly Decision[] {
  if (snapshot.swarm.finalizer) return [];
  const message =
    "The operator now manages this swarm. It adds a finalizer, so that a later deletion stops the validators first.";
  return [act("Bootstrap", { kind: "add-finalizer", reason: "FinalizerAdded", message })];
}

/** Whether the pod was deleted, and its node is not there to confirm that it has ended. */
export const isStranded = (pod: Pod, cluster: ClusterState): boolean =>
  pod.deleting && !hasEnded({ pod }) && !isNodeReachable(pod, cluster);

/**
 * Whether releasing a deleted pod is safe, whatever else is known of its swarm: it has certainly ended, or its namespace
 * is being deleted. No pod can be created there, and the claims go too, so its identity never starts a second time.
 */
export const awaitsRelease = (pod: Pod, cluster: ClusterState): boolean =>
  isStranded(pod, cluster) ? cluster.isNamespaceTerminating === true : pod.deleting && hasEnded({ pod });

/**
 * Releases the deleted pods that no other decision does, for example in a paused swarm. A drain waits for them, and so
 * does the deletion of a namespace, which deletes the swarm only afterwards.
 */
export function planReleases({ snapshot }: Facts, decisions: readonly Decision[]): readonly Decision[] {
  const released = decisions.flatMap((each) =>
    each.kind === "act" && each.action.kind === "release-pod" ? [each.action.identity] : [],
  );
  return snapshot.pods
    .filter((pod) => awaitsRelease(pod, snapshot) && !released.includes(pod.name))
    .map((pod) => {
      const { name, uid, node } = pod;
      const why = hasEnded({ pod })
        ? { reason: "PodEnded", message: `The pod of ${name} was deleted, and has certainly ended.` }
        : {
            reason: "NamespaceDeleted",
            message: `${name} goes with its namespace, but may still run on node ${node}.`,
          };
      return act("Deletion", { kind: "release-pod", identity: name, uid, ...why });
    });
}

/** Ends all pods; volumes and seats stay. No budget applies, because the user has asked for everything to stop. */
export function planHibernation(facts: Facts): readonly Decision[] {
  const damaged = facts.identities.find(({ loss, pod, inSet }) => loss?.reason === "corrupt" && inSet && pod?.ready);
  if (damaged) {
    const message = `${damaged.name} found damage on its volume, and may not start again. Set spec.hibernate to false until its seat is replaced.`;
    return [wait("Deletion", "StorageCorrupt", message)];
  }
  return endPods(
    facts,
    "Hibernate",
    "Stopping the validators, because spec.hibernate is true. Volumes and seats stay.",
    false,
  );
}

function endPods(facts: Facts, reason: string, message: string, unconfirmed: boolean): readonly Decision[] {
  return facts.identities.flatMap((identity): readonly Decision[] => {
    const { name, pod } = identity;
    if (!pod) return [];
    const isUnreachable = isStranded(pod, facts.snapshot);
    if (hasEnded(identity) || (unconfirmed && isUnreachable))
      return [act("Deletion", { kind: "release-pod", identity: name, uid: pod.uid, reason, message })];
    if (!pod.deleting)
      return [
        act("Deletion", { kind: "delete-pod", identity: name, uid: pod.uid, version: undefined, reason, message }),
      ];
    if (!isUnreachable) return [];
    return [
      wait(
        "Deletion",
        "TerminationNotConfirmed",
        `Node ${pod.node} has not confirmed that ${name} ended. ${howToConfirm(pod, facts.snapshot)}`,
      ),
    ];
  });
}

/**
 * Deletes pods first, then what they used, and the finalizer last. Retained volumes keep their genesis, so that a swarm
 * of the same name continues the chain: every pod's end must then be confirmed, or an identity could run twice.
 */
export function planDeletion(facts: Facts): readonly Decision[] {
  const { desired, snapshot } = facts;
  const reason = "SwarmDeleted";
  const remove = desired.retainPolicy === "Delete";
  const message = remove ? "The swarm is deleted with its volumes." : "The swarm is deleted; volumes and genesis stay.";
  if (!snapshot.swarm.finalizer) return [];
  if (snapshot.pods.length > 0) return endPods(facts, reason, message, remove);
  const services = servicesOf(desired.name).filter(({ service }) => snapshot.services.includes(service));
  const left: Action[] = [
    ...snapshot.budgets.map(({ budget, version }) => ({
      kind: "delete-budget" as const,
      budget,
      version,
      reason,
      message,
    })),
    ...services.map(({ service }) => ({ kind: "delete-service" as const, service, reason, message })),
    ...(snapshot.lock
      ? [{ kind: "release-lock" as const, id: snapshot.lock.id, version: snapshot.lock.version, reason, message }]
      : []),
    ...(remove
      ? snapshot.volumes
          .filter(({ deleting }) => !deleting)
          .map(({ name, uid }) => ({ kind: "delete-volume" as const, identity: name, uid, reason, message }))
      : []),
    ...(remove && snapshot.genesis ? [{ kind: "delete-genesis" as const, reason, message }] : []),
  ];
  if (left.length > 0) return left.map((action) => act("Deletion", action));
  if (remove && snapshot.volumes.length > 0) return [];
  return [
    act("Deletion", {
      kind: "remove-finalizer",
      reason,
      message:
        "The pods have ended, so the operator removes its finalizer. Volumes stay unless storage.retainPolicy is Delete.",
    }),
  ];
}
