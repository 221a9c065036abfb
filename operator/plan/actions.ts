/**
 * Actions that the planner can return. The executor performs each idempotently and in order, except those that depend
 * on one that was not done (`dependence.ts`); the next plan starts from the resulting state. Every write has a
 * precondition that the API server checks: creations fail when the name exists, deletions carry the uid, and changes to
 * the disruption lock and budgets carry the resourceVersion.
 */

import type { MemberChange, PublicKeys, Transaction } from "./governance-transaction-types.ts";
import type { Budget, Disruption } from "./observed-state-types.ts";

/** Where an identity runs. */
export interface PodLocation {
  readonly region: string;
  /** Value of the topology key that the pod must be in; undefined allows any zone of the region. */
  readonly zone: string | undefined;
  /** Node that the placement prefers; the pod may run elsewhere. */
  readonly node: string | undefined;
}

interface ActionReason {
  /** Reason of the Kubernetes Event: one word in CamelCase. */
  readonly reason: string;
  /** A full sentence. */
  readonly message: string;
}

interface IdentityRef {
  readonly identity: string;
  readonly seat: string;
  readonly generation: number;
}

export type Action = ActionReason &
  (
    | { readonly kind: "add-finalizer" }
    | { readonly kind: "remove-finalizer" }
    | { readonly kind: "create-service"; readonly service: string; readonly role: "peers" | "clients" }
    | { readonly kind: "delete-service"; readonly service: string }
    /** Fails when a volume of this name exists. */
    | ({ readonly kind: "create-volume"; readonly place: PodLocation } & IdentityRef)
    | { readonly kind: "delete-volume"; readonly identity: string; readonly uid: string }
    /** Records the public keys on the volume, once; refused when it already has other keys. */
    | { readonly kind: "record-keys"; readonly identity: string; readonly uid: string; readonly keys: PublicKeys }
    /**
     * Creates the pod with the operator's finalizer. Fails when a pod of this name exists, or the volume has another
     * uid.
     */
    | ({
        readonly kind: "create-pod";
        readonly revision: string;
        readonly restart: string | undefined;
        readonly volumeUid: string;
        readonly place: PodLocation;
      } & IdentityRef)
    /**
     * Asks the pod to end gracefully; the object stays until it is released. With a version, the deletion is refused
     * when the object has changed since: a pod that is deleted because it is broken may have recovered.
     */
    | {
        readonly kind: "delete-pod";
        readonly identity: string;
        readonly uid: string;
        readonly version: string | undefined;
        /** For a restart under the disruption lock: the power that it takes. */
        readonly power?: number;
      }
    /** Removes the operator's finalizer and the object of a pod that has ended, or whose identity no set names. */
    | { readonly kind: "release-pod"; readonly identity: string; readonly uid: string }
    /** Refused when an eviction has changed the budget since this version; "" creates the budget. */
    | ({ readonly kind: "ensure-budget" } & Budget)
    | { readonly kind: "delete-budget"; readonly budget: string; readonly version: string }
    /** Writes the immutable genesis object: from these members and the spec, or the one of `swarm site join`. */
    | { readonly kind: "write-genesis"; readonly members: readonly MemberChange[] }
    | { readonly kind: "delete-genesis" }
    /** Calls ProvideGenesis on a validator that waits for it. */
    | { readonly kind: "provide-genesis"; readonly identity: string; readonly podUid: string }
    /** Refused unless the lock's object still has this version and is free. */
    | { readonly kind: "acquire-lock"; readonly claim: Disruption; readonly version: string }
    | { readonly kind: "release-lock"; readonly id: string; readonly version: string }
    /** Creates a SwarmCheckpoint of this name with the spec's destination. */
    | { readonly kind: "request-checkpoint"; readonly checkpoint: string }
    /**
     * Signs the lock's transaction and submits it to validators, then writes `submittedAt` into this version of the
     * lock.
     */
    | { readonly kind: "submit-governance"; readonly transaction: Transaction; readonly version: string }
  );
