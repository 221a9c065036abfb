/**
 * Everything that the planner reads, as an immutable snapshot. The observer builds it from API objects and from the
 * reports of validators' admin RPC. A validator's statement is a claim: it records whether the observer has verified
 * it, and the planner acts only on verified claims.
 */

import type { DialFailure } from "../../lib/net/dial-failures.ts";
import type { DateProblem, FaultModel } from "../../protocol/consensus/types.ts";
import type { Roles } from "../../protocol/ledger/state/membership/region-roles.ts";
import type { Site, SiteProfile } from "../../protocol/ledger/state/membership/site.ts";
import type { Window } from "../analysis/measurement-window-types.ts";
import type { Progress } from "../api/progress.ts";
import type { GatewayGroupStatus } from "../api/spec/gateway-groups.ts";
import type { PublicKeys, Transaction } from "./governance-transaction-types.ts";
import type { ApiStatus, OperatorState, Planned } from "./status-form.ts";

/** A validator's statement, and whether its proof was found valid. */
export type Claim<T> =
  | { readonly kind: "verified"; readonly value: T }
  /** A statement without a valid proof: for display only, and `value` may have any shape. */
  | { readonly kind: "unverified"; readonly value: unknown }
  | { readonly kind: "absent" };

/** The identity that an object belongs to, read from its labels, not from its name. */
export interface IdentityLabels {
  /** Name of the identity and of the object, `<swarm>-<seat>-g<generation>`. */
  readonly name: string;
  /** Id of the seat on chain, `<swarm>-<region>-<n>`. */
  readonly seat: string;
  /** Number of the seat's key pair, counted from 1. */
  readonly generation: number;
}

export interface Pod extends IdentityLabels {
  readonly uid: string;
  /** The object's resourceVersion; changes when the pod's readiness does. */
  readonly version: string;
  /** Revision that the process was started with (`Desired.podRevision`). */
  readonly revision: string;
  /** Digest of where it may run and who pulls its image, as in `Desired.placing`. */
  readonly placing: string;
  /** Digest of resources that it cannot be given while it runs, as in `Desired.resources`. */
  readonly refused: string | undefined;
  /** The last request to restart when it was made (`Desired.restart`). Absent when there was none. */
  readonly restart?: string | undefined;
  /** Undefined until the pod is scheduled. */
  readonly node: string | undefined;
  /**
   * `ended` only when the kubelet confirmed that every container terminated, when it rejected the pod, or when the node
   * is declared out of service. The phase alone is not enough: the garbage collector sets it without asking the node.
   */
  readonly state: "unscheduled" | "running" | "ended";
  readonly ready: boolean;
  /** Whether a container of it ever ran; until then nothing is lost with the pod. */
  readonly started: boolean;
  /** Whether its own conditions say that its node does not answer; the only source when nodes may not be listed. */
  readonly nodeLost: boolean;
  /** Whether its deletion was requested. The operator's finalizer keeps the object until the planner releases it. */
  readonly deleting: boolean;
  /** Whether it runs, in the cluster's words. Only the status reads it, so models leave it out. */
  readonly progress?: Progress;
  /** Number of restarts of its container. */
  readonly restarts: number;
  /** The last end of its container; absent when it has never ended. */
  readonly lastEnd?: ContainerEnd | undefined;
  /** True if that end is recent, and was for want of the wrapping key. */
  readonly endsLocked?: boolean;
}

export interface ContainerEnd {
  readonly exitCode: number;
  /** The kubelet's reason: `Error`, `OOMKilled`, `Completed`, … */
  readonly reason: string;
}

export interface Volume extends IdentityLabels {
  readonly uid: string;
  /** The public keys created on the volume, as the planner recorded them when they were first reported. */
  readonly keys: PublicKeys | undefined;
  /** `lost`: the storage behind the object is gone. */
  readonly state: "present" | "lost";
  /** StorageClass that it was made with. */
  readonly storageClass?: string | undefined;
  /** StorageClass that the spec named when it was made; undefined for the default class. */
  readonly askedClass?: string | undefined;
  /** Bytes that it asks for, while it is bound to no volume. */
  readonly unboundSize?: number | undefined;
  readonly deleting: boolean;
}

/** A PodDisruptionBudget over the pods of some seats. */
export interface Budget {
  /** Name of the budget. */
  readonly budget: string;
  /** The object's resourceVersion; changes with every eviction and with every change of a pod's readiness. */
  readonly version: string;
  /** Seats that the swarm cannot do without, ascending. The budget covers either these seats or all others. */
  readonly held: readonly string[];
  /** Identities without a seat, ascending. They are left out, because a ready one would count as a seat that votes. */
  readonly learners?: readonly string[];
  /** Minimum ready pods that an eviction must leave. */
  readonly minAvailable: number;
}

export interface Node {
  readonly name: string;
  /** The region of the spec whose selector matches the node; undefined when none does. */
  readonly region: string | undefined;
  /** Value of the topology key, such as a cloud's availability zone; "" when it has none. */
  readonly zone: string;
  /** Whether its kubelet reports in time. */
  readonly reachable: boolean;
  /** When its kubelet stopped reporting, ms since the Unix epoch. */
  readonly unreachableSince: number | undefined;
  /** Whether it is marked unschedulable, which asks pods to move away. */
  readonly cordoned: boolean;
}

/** One member of a validator set as the chain certifies it. */
export interface SetMember {
  readonly id: string;
  readonly power: number;
  readonly region: string;
  /** Residency zones whose private data it may hold. */
  readonly zones: readonly string[];
  readonly blsKey: string;
  readonly peerKey: string;
  /** Whether it belongs to this site. Other members are counted, never managed. */
  readonly managed: boolean;
  /** Name of the site that runs it. */
  readonly site?: string | undefined;
  /** True if it equivocated and keeps its power, because the others could not lose a seat without it. */
  readonly offender?: boolean;
  /** Its reputation when the epoch began, if it is demoted as leader. */
  readonly demotion?: { readonly score: number; readonly reason: "slow" | "missed" };
}

export interface SetLearner {
  /** Name of the identity. */
  readonly id: string;
  readonly peerKey: string;
}

/** A validator set with the settings that governance fixes. */
export interface ValidatorSet {
  readonly epoch: number;
  readonly members: readonly SetMember[];
  /** This site's learners. */
  readonly learners: readonly SetLearner[];
  /** Absent while they are not proven. */
  readonly sites?: readonly Site[] | undefined;
  /** Absent: that of the spec. */
  readonly faultModel?: FaultModel;
  /** Governed parameters in force (docs/reference/parameters.md). */
  readonly parameters: Readonly<Record<string, number | string>>;
  /** Minimum power that must sign from each region before a block settles. */
  readonly requiredRegions: Readonly<Record<string, number>>;
  readonly roles?: Roles | undefined;
  /** Region whose seats lead most views in this epoch; absent if there is none. */
  readonly leadingRegion?: string | undefined;
  /** Regions that settlement does not wait for now. */
  readonly degradedRegions: readonly string[];
  /** Version of the protocol in force, and the one granted for a later height. Absent while it is not proven. */
  readonly protocol?:
    | {
        readonly version: number;
        readonly approved?: { readonly version: number; readonly leaveBehind: readonly string[] } | undefined;
        readonly next?: { readonly version: number; readonly height: number } | undefined;
        /** True until members with a quorum have declared the following version in their blocks. */
        readonly awaitsDeclarations?: boolean;
      }
    | undefined;
}

/** Both sets, proven by handovers from the trust anchor (docs/reference/formats.md, Trust in a later set). */
export interface CertifiedSets {
  readonly current: ValidatorSet;
  /** The next epoch's set, once a finalized closing block has decided it. */
  readonly pending: ValidatorSet | undefined;
}

/** Report of one validator here, which the connection authenticated by the peer key in `keys`. */
export interface Report {
  readonly identity: string;
  readonly podUid: string;
  /** When the answer came by the operator's clock, ms since the Unix epoch. */
  readonly observedAt: number;
  /** Verified when the proof of possession holds and the connection was authenticated by the peer key. */
  readonly keys: Claim<PublicKeys>;
  /**
   * `waiting`: has no genesis yet. `restoring`: waits for a checkpoint's state. `starting`: opens its volume, and needs
   * nothing from the operator. `retired`: its record is missing or older than its boot marker.
   */
  readonly role: "waiting" | "restoring" | "starting" | "learner" | "validator" | "quarantined" | "retired" | "unknown";
  /** Whether the validator says that it signs votes. */
  readonly voting: boolean;
  /** The epoch that the validator says it is in; counted by power, because a single statement proves nothing. */
  readonly epoch: number;
  readonly view: number;
  /** Newest final height; verified with its finalization. */
  readonly height: Claim<number>;
  /** State root after execution; verified when a finalized header names it. */
  readonly root: Claim<string>;
  readonly sets: Claim<CertifiedSets>;
  /** Evidence of a learner; verified when its computed root of `height` is the one that a finalized header names. */
  readonly shadow?: Claim<Shadow>;
  /** How far it says that it has executed the chain's last payments again. Absent in models: there is nothing to replay. */
  readonly replay?: Replay;
  /** What it says the reference payments came to (`protocol/ledger/reference-run.ts`); absent until it has run them. */
  readonly reference?: { readonly input: string; readonly root: string };
  /** The duplicate window that it says the chain has. */
  readonly duplicateWindowDays?: number;
  /** The capacity that it says the chain declares. */
  readonly paymentsPerDay?: number;
  /** Present if it says that its chain takes no payments until it hears from its hub or its shards. */
  readonly awaitsHub?: true;
  /** Id of the key that it says wraps the keys on its volume. */
  readonly wrappingKeyId?: string;
  /** Protocol versions that its software says it knows. */
  readonly protocolVersions?: readonly number[];
  /** Ids of the members whose votes it saw in its last views. */
  readonly liveMembers: readonly string[];
  /** Time of the newest final block, as it says, ms since the Unix epoch. */
  readonly blockTime?: number;
  /** No later block has a payment, a rejection or a governance transaction, as it says. */
  readonly changedHeight?: number;
  /** How late a block was in a stall that lasts or has just ended, as it says, ms; absent without one. */
  readonly stallMs?: number;
  /** Why it cannot reach members; absent if it reaches all. */
  readonly dialErrors?: readonly { readonly seat: string; readonly address: string; readonly reason: DialFailure }[];
  /** True while its chain of seals does not reach the current validator set, but still can. */
  readonly awaitsSeal?: boolean;
  /** Its own words on how far it has caught up, such as `catching up: block 5 of 90`; absent if it has none. */
  readonly catchingUp?: string;
  /** True once it has found damage on its volume. */
  readonly storageCorrupt?: boolean;
  /** How block time and its clock disagree; absent if they do not. */
  readonly dateProblem?: DateProblem;
  /** What archivers have reported to it (`ArchiveState` in validator.proto); absent if there are none. */
  readonly archive?: {
    readonly height: number;
    readonly firstHeight?: number;
    readonly time: number;
    readonly problem: string;
    readonly pending: boolean;
    /** By zone; "" is the main archiver. */
    readonly wrappingKeyIds?: Readonly<Record<string, string>>;
  };
  /** Outcomes of transactions whose receipts it showed under a certified root. */
  readonly outcomes: Claim<readonly TransactionOutcome[]>;
}

/** Comparison of a learner's own execution with the roots that finalized headers name, since its process began. */
export interface Shadow {
  /** Height of the newest block compared. */
  readonly height: number;
  /** Number of blocks compared; all roots were equal, except that of `mismatch`. */
  readonly blocks: number;
  /** Number of payments in them. */
  readonly payments: number;
  /** The first block whose roots differ, in lower-case hexadecimal; the learner executes no further block. */
  readonly mismatch: { readonly height: number; readonly expected: string; readonly computed: string } | undefined;
  /** Forks that it says it executed under rules that were not in force. Absent when there are none. */
  readonly rehearsed?: readonly RehearsedFork[];
}

/** A new validator's execution of blocks from before its first state. */
export interface Replay extends Pick<Shadow, "blocks" | "payments" | "mismatch"> {
  readonly isDone: boolean;
  /** The error with which its ledger failed on a block; "" if it did not. */
  readonly failure: string;
  /** Why it ended before it had replayed all that there is; "" if it did not. */
  readonly problem: string;
}

/**
 * A fork executed under a protocol version that is not in force. Forks of one version that end at one height started
 * from the same state, so their roots are equal if the implementations agree.
 */
export interface RehearsedFork {
  readonly version: number;
  readonly height: number;
  /** State root in lower-case hexadecimal; "" when the fork failed. */
  readonly root: string;
  /** Why the fork failed; "" when it did not. */
  readonly failure: string;
}

export interface TransactionOutcome {
  /** `Transaction.id`. */
  readonly id: string;
  /** `pending`: another transaction has ended its epoch, and it can still be granted. */
  readonly outcome: "granted" | "refused" | "pending";
  /** The chain's reason when refused, as a sentence. */
  readonly reason: string;
}

/** The chain as other sites have proven it, while no validator here follows it. */
export interface RemoteView {
  /** The newest proven set. */
  readonly set: ValidatorSet;
  /** Its newest proven block, with the ids of the members that finalized it. `time`: ms since the Unix epoch. */
  readonly block: { readonly height: number; readonly time: number; readonly signers: readonly string[] } | undefined;
  /** Why no other site has proven a block, in sentences; "" if one has. */
  readonly problem: string;
}

/** The disruption for which the lock is acquired. */
export interface Disruption {
  /** Identifies the disruption: the same act has the same id in every plan. */
  readonly id: string;
  readonly purpose: "restart" | "membership" | "parameters";
  /** Seats whose power is at stake. */
  readonly seats: readonly string[];
  /** Identities that must not be deleted while the lock is held. */
  readonly identities: readonly string[];
  /** Power that the act takes in addition to what is unavailable already. */
  readonly power: number;
  /** Uid of the pod to be replaced (`restart`); "" otherwise. */
  readonly podUid: string;
  /** The request to the chain (`membership`, `parameters`). */
  readonly transaction: Transaction | undefined;
}

/** The disruption lock as stored in the API; there is at most one. */
export interface DisruptionLock extends Disruption {
  /** resourceVersion of the object that holds it. */
  readonly version: string;
  /** ms since the Unix epoch. */
  readonly acquiredAt: number;
  /** When its transaction was last submitted to a validator, ms since the Unix epoch; undefined when it never was. */
  readonly submittedAt: number | undefined;
}

/** The genesis as its object holds it. The planner wrote it and trusts it. */
export interface GenesisRecord {
  readonly set: ValidatorSet;
  readonly chainName?: string;
  /** Names of the fields in which the spec differs; absent when it does not. */
  readonly differs?: readonly string[];
  /** Residency zones of the chain, which never change. Absent for a restored chain, whose checkpoint has them. */
  readonly zones?: readonly string[] | undefined;
}

/**
 * The part of the status that the planner reads back: its only persistent state. A view of the chain that is older than
 * `epoch` is outdated. `revision` is the release of all pods that are in no rollout; absent: the spec's.
 */
export interface PlannerState extends OperatorState {
  /** `Turn.nextAt` of the last plan. */
  readonly turnAt?: number | undefined;
}

/** Progress of a trial. `seats` are written before any of them is restarted; `chosenAt` is 0 during an interruption. */
export type CanaryTrial = NonNullable<OperatorState["canary"]>;

export type CanaryOutcome = NonNullable<CanaryTrial["outcome"]>;

/** `generation` is written before anything is created under it. */
export type SeatMemory = OperatorState["seats"][number];

export type LossReason =
  | "volume-gone"
  | "node-unreachable"
  /** No node takes its pod, or none of those that may mount its volume. */
  | "unscheduled"
  | "keys-differ"
  | "retired"
  | "quarantined"
  | "replaced"
  /** It found damage on its volume, and votes until a successor has its seat. */
  | "corrupt"
  /** A green of a rollout that went back: its release may have corrupted its state. */
  | "rolled-back";

/**
 * Until its epoch ends, the transaction could still be granted if it is submitted again, so its identities are kept. A
 * new generation of the spec repeats the request.
 */
export type RefusedTransaction = NonNullable<OperatorState["refused"]>;

/** What the Secret with the wrapping key holds. The messages are sentences with its name. */
export type WrappingKeySecret =
  /** `current` and `previous` are ids of keys. */
  | { readonly kind: "present"; readonly name: string; readonly current: string; readonly previous: string | undefined }
  | { readonly kind: "missing"; readonly message: string }
  /** The API server did not answer. */
  | { readonly kind: "unknown"; readonly message: string };

export type ConditionType = Condition["type"];

/** A condition as in the Kubernetes API. */
export type Condition = Planned<ApiStatus["conditions"][number]>;

export interface Snapshot {
  /** The ValidatorSwarm object. */
  readonly swarm: {
    readonly generation: number;
    readonly deleting: boolean;
    /** Whether it has the operator's finalizer. */
    readonly finalizer: boolean;
  };
  /** Undefined when no status was ever written. */
  readonly memory: PlannerState | undefined;
  readonly conditions: readonly Condition[];
  readonly pods: readonly Pod[];
  readonly volumes: readonly Volume[];
  /** Names of the swarm's services. */
  readonly services: readonly string[];
  readonly budgets: readonly Budget[];
  /** Undefined when nodes may not be listed, as by an operator of one namespace. */
  readonly nodes: readonly Node[] | undefined;
  /** Whether the namespace is known to be being deleted. It is asked only where a pod's release depends on it. */
  readonly isNamespaceTerminating?: boolean;
  readonly genesis: GenesisRecord | undefined;
  readonly lock: DisruptionLock | undefined;
  /** resourceVersion of the lock's object; "" when there is none. */
  readonly lockVersion: string;
  readonly reports: readonly Report[];
  /** The last proven sites, for a set whose own are not proven yet. */
  readonly recordedSites?: readonly Site[] | undefined;
  readonly remote?: RemoteView | undefined;
  /** How other sites reach and recognise this one now; absent without `spec.site`. */
  readonly connectivity?: Omit<SiteProfile, "protocolVersion"> | undefined;
  /** True once `swarm site join` has handed over a genesis. */
  readonly isJoinRequested?: boolean;
  /** Measurements of the seats, while `Plan.watch` asks for them. */
  readonly analysis?: Samples;
  /** Checkpoints outside the volumes; absent when the spec has no destination for them. */
  readonly checkpoints?: readonly CheckpointSummary[] | undefined;
  /** Absent when the spec asks for no gateways. */
  readonly gateways?: Gateways;
  /** Absent when the spec has no archive. */
  readonly archivers?: Progress | undefined;
  /** Why the gateways have not reached the keys of banks; absent if they have. */
  readonly gatewayKeys?: Progress | undefined;
  /** Absent while the swarm is being deleted, and where validators are models without keys to wrap. */
  readonly wrappingKey?: WrappingKeySecret | undefined;
  /** Archivers' volumes that hold wrapped keys. `zone`: "" for the main one. */
  readonly wrappedArchives?: readonly { readonly name: string; readonly zone: string }[];
}

/** State of the gateways, read from their objects. */
export interface Gateways {
  /** Number of gateways that the spec asks for. */
  readonly wanted: number;
  /** Number of gateways that take payments. The netting writer is not one of them. */
  readonly ready: number;
  /** Revision that they are made from; "" when there are none yet. */
  readonly revision: string;
  /** Whether no gateway or netting writer of another revision is left. */
  readonly replaced: boolean;
  /** Residency zones that they run outside of, and whose institutions they refuse. */
  readonly unservedZones?: readonly string[];
  /** True if they were scaled to zero. */
  readonly stopped?: boolean;
  /** Whether some are not ready, and the nodes of all these do not answer. */
  readonly nodeLost?: boolean;
  /** Whether their Service is a load balancer without an address. */
  readonly awaitsAddress?: boolean;
  /** Of their Deployment and the netting writer; undefined before the Deployment exists. */
  readonly progress?: Progress | undefined;
  /** The cluster's words on why a gateway is not ready; "" when all are. */
  readonly message: string;
  /** Absent without groups. The other fields are of all groups together. */
  readonly groups?: readonly GatewayGroupStatus[];
  /** A gateway of a release that is being proven; it takes no payments. */
  readonly green?: GreenGateway | undefined;
}

export interface GreenGateway {
  readonly revision: string;
  readonly ready: boolean;
  readonly progress?: Progress;
  /** The cluster's words on why it is not ready; "" when it is. */
  readonly message: string;
  /** The last end of its container; absent when it has never ended. */
  readonly lastEnd?: ContainerEnd | undefined;
}

/** Progress of a SwarmCheckpoint. */
export interface CheckpointSummary {
  readonly name: string;
  /** `saved`: written, and restored if the spec asks for that. `failed`: given up, or found invalid. */
  readonly state: "pending" | "saved" | "failed";
  /** Why it is not saved, as a sentence; "" when it is. */
  readonly message: string;
}

export interface Samples {
  /** Oldest first; they reach back as far as a planner may have missed. */
  readonly windows: readonly Window[];
  /** Why some windows could not be read; "" when all could. */
  readonly problem: string;
}

/** The part of a snapshot that can be had without the swarm's spec and records. */
export interface ClusterState extends Pick<Snapshot, "isNamespaceTerminating"> {
  readonly nodes: readonly Pick<Node, "name" | "reachable">[] | undefined;
}
