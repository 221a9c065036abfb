/**
 * `status` of a ValidatorSwarm. Nothing in it changes every second; tools ask the validators themselves for heights.
 */

import { z } from "zod";
import { maxIdentities, maxMembers } from "../../protocol/ledger/state/membership/seat-limits.ts";
import { parseStored } from "./common.ts";
import { conditionsSchema, swarmConditions, withoutUnknownConditions } from "./conditions.ts";
import { announcedChanges, governance, memberFields } from "./governance-status.ts";
import { gatewayGroupsStatus } from "./spec/gateway-groups.ts";
import { linkStatus, shardsStatus } from "./spec/links.ts";
import { maxCanarySeats, metric } from "./spec/rollout.ts";
import { anyText } from "./spec/schema-field-builders.ts";
import { count, digest, entries, name, number, stages, time } from "./status-fields.ts";

export const maxUnreachablePeers = 32;

export const unreachablePeers = z
  .array(
    z.strictObject({
      seat: name().meta({ description: "Name of the member." }),
      address: anyText(256).meta({ description: "The multiaddress that was dialled." }),
      reason: name().meta({ description: "Kind of the last failure, such as NoSuchName, WrongKey or ProxyHeader." }),
      message: anyText(256).meta({ description: "The failure in words." }),
      from: z.array(anyText(80)).max(4).meta({ description: "Up to four of the pods that report it." }),
    }),
  )
  .max(maxUnreachablePeers)
  .optional()
  .meta({
    description: "Members that this swarm's validators cannot connect to, by address. Unset: none is reported.",
  });

const power = z.strictObject({
  total: count().meta({ description: "Total voting power (W) of the current validator set." }),
  available: count().meta({ description: "Voting power that a quorum of fresh reports saw voting." }),
  fault: count().meta({ description: "F: maximum voting power that may fail." }),
  faultBudgetLeft: count().meta({
    description: "Voting power that may still fail, or be taken down, without stopping the swarm.",
  }),
});

const seat = z.strictObject({
  name: name().meta({ description: "Name of the seat, `<swarm>-<region>-<n>`." }),
  region: name().meta({ description: "Region of the seat." }),
  runBy: name()
    .optional()
    .meta({ description: "The other site that runs the seat; empty: none does. Unset: this swarm." }),
  power: count().meta({ description: "Voting power in the current validator set; 0 when the seat is not in it." }),
  role: z.enum(["validator", "learner", "none"]).meta({ description: "Role of the seat's identity on chain." }),
  voting: z
    .enum(["yes", "no", "unknown"])
    .meta({ description: "Whether a quorum of validators reports that the seat votes." }),
  identity: anyText(80).meta({ description: "Name of the seat's pod and volume; empty when there is none." }),
  successor: anyText(80).optional().meta({ description: "A newer identity that does not hold the seat yet." }),
  generation: count().meta({ description: "Number of key pairs that the seat has had; 0 when there was none." }),
  demotion: z
    .strictObject({
      score: count().meta({ description: "From 0 to 100. A seat is demoted at 0, and reinstated at 50." }),
      reason: z.enum(["slow", "missed"]).meta({ description: "Why it last lost points: a late block, or none." }),
    })
    .optional()
    .meta({ description: "Set while the seat leads fewer views, as of the epoch's start. Its power is unchanged." }),
  replacedAt: time().optional().meta({ description: "When the operator replaces the identity, unless it comes back." }),
});

const site = z.strictObject({
  name: name().meta({ description: "Name of the site's ValidatorSwarm." }),
  own: z.boolean().meta({ description: "Whether it is this swarm." }),
  weight: count().meta({ description: "Voting power that governance has granted." }),
  power: count().meta({ description: "Voting power in the current validator set." }),
  seats: count().meta({ description: "Number of its seats in that set." }),
  voting: z.enum(["yes", "partly", "no", "unknown"]).meta({
    description: "Whether its seats vote, as seen from here. While one does not, other sites may postpone maintenance.",
  }),
  protocolVersion: count().meta({ description: "Newest protocol version that the site has published as known." }),
  aboveFault: z
    .boolean()
    .optional()
    .meta({ description: "True if it holds more than F power, and so can stop the chain alone." }),
  needsKeyApproval: z
    .boolean()
    .optional()
    .meta({ description: "True if its operator needs the owner to give more than F power to new keys in a day." }),
});

const keyApproval = z.strictObject({
  owner: anyText(64).meta({ description: "Public key that approves, hexadecimal." }),
  unapproved: z
    .array(
      z.strictObject({
        identity: name().meta({ description: "Name of the validator's pod and volume." }),
        blsKey: anyText(96).meta({ description: "Its BLS key, hexadecimal." }),
        peerKey: anyText(64).meta({ description: "Its peer key, hexadecimal." }),
      }),
    )
    .max(maxMembers)
    .meta({ description: "Members and learners here whose keys `swarm governance approve-keys` would approve." }),
});

const transactionKind = () =>
  z.enum(["set-members", "rotate-seat", "change-learners", "set-parameters", "set-site-profile", "activate-protocol"]);

const disruptionLock = z.strictObject({
  id: anyText(253).meta({ description: "Identifies the disruption." }),
  purpose: z.enum(["restart", "membership", "parameters"]).meta({
    description: "Why the disruption lock is held.",
  }),
  seats: z.array(name()).max(maxMembers).meta({ description: "Seats whose voting power is at stake." }),
  identities: z
    .array(anyText(80))
    .max(maxIdentities)
    .meta({ description: "Identities that are not deleted during the disruption." }),
  power: count().meta({ description: "Voting power that is taken down in addition to what is unavailable already." }),
  podUid: anyText(63).optional().meta({ description: "Pod that is replaced, for `restart`." }),
  acquiredAt: time().meta({ description: "When the disruption lock was acquired." }),
});

const membershipChange = z.strictObject({
  id: anyText(253).meta({ description: "Identifies the transaction." }),
  kind: transactionKind().meta({ description: "Kind of the governance transaction." }),
  epoch: count().meta({ description: "Epoch in which the transaction is valid." }),
  seats: z.array(name()).max(maxMembers).meta({ description: "Seats that change." }),
  powerMoved: count().meta({ description: "Voting power that changes hands, at most F: max(added, removed)." }),
  submittedAt: time().optional().meta({ description: "When the transaction was last sent to a validator." }),
});

const finding = z.strictObject({
  metric: metric().meta({ description: "Metric that was compared." }),
  verdict: z
    .enum(["NotWorse", "Worse", "Unclear"])
    .meta({ description: "What the comparison shows about the changed seats. Unclear: neither is proven." }),
  windows: count().meta({ description: "Number of time windows that were compared, the same for all seats." }),
  changedSamples: count().meta({ description: "Samples of the changed seats: views, messages or moments." }),
  othersSamples: count().meta({ description: "Samples of the other seats." }),
  changedValue: number().meta({
    description:
      "Value for the changed seats. Proportion of events; for latencies the 95th percentile, seconds; for lags the mean, blocks.",
  }),
  othersValue: number().meta({ description: "The same value for the other seats." }),
  excess: number().meta({
    description:
      "By how much the changed seats are worse than the margin allows, mean over the windows. Below 0: they are not.",
  }),
  t: number().meta({ description: "Student's t of that mean." }),
  p: number().meta({
    description: "Always-valid p-value: it holds however often the test is evaluated.",
  }),
  message: anyText(1_024).meta({ description: "Human-readable result." }),
});

const rollout = z.strictObject({
  stage: z.enum(["Idle", "Restarting", ...stages]).meta({ description: "Stage of the rollout." }),
  revision: anyText(80).meta({ description: "Revision that is being rolled out, or the current one." }),
  fromRelease: anyText(128).optional().meta({ description: "Release that the rollout replaces. Unset when idle." }),
  toRelease: anyText(128).optional().meta({ description: "Release that the rollout brings. Unset when idle." }),
  previous: anyText(80).optional().meta({ description: "Revision to which the rollout can go back. Unset: none." }),
  rejected: anyText(80).optional().meta({
    description: "Revision that the spec asks for, and that was rolled back. `swarm rollout retry` tries it again.",
  }),
  seats: entries(
    z.strictObject({
      seat: name().meta({ description: "Seat." }),
      blue: anyText(80).meta({ description: "Identity that runs the former revision." }),
      green: anyText(80).meta({ description: "Identity that runs the new revision." }),
      holder: z.enum(["blue", "green"]).meta({ description: "Which of the two holds the seat." }),
    }),
    ["seat"],
    maxIdentities,
  ).meta({ description: "Both identities of every seat, while a green fleet runs." }),
  startedSeats: count()
    .optional()
    .meta({ description: "Number of greens started so far. Unset without a green fleet." }),
  updatedSeats: count().meta({ description: "Number of seats that run the new revision." }),
  updatedPower: count().meta({ description: "Voting power of these seats." }),
  shadowedBlocks: count()
    .optional()
    .meta({ description: "Blocks that the green fleet has executed with matching state roots so far." }),
  shadowedPayments: count().optional().meta({ description: "Payments in these blocks." }),
  excludedDefectsPerMillion: count()
    .optional()
    .meta({ description: "Rate of defective payments that these results exclude with 95 % confidence, per million." }),
  waived: z
    .boolean()
    .optional()
    .meta({ description: "True if a user has ordered the promotion without waiting for `rollout.shadow`." }),
  expectedAt: time().optional().meta({
    description: "When the greens will have met `rollout.shadow` at the present pace. Unset: not known, or they have.",
  }),
  paused: z.boolean().default(false).meta({ description: "Whether a user has paused the rollout." }),
  waitingFor: anyText(1_024).default("").meta({ description: "What the rollout waits for; empty: nothing." }),
  waitingReason: anyText(80).optional().meta({ description: "The same in one word, such as SettlementSuffers." }),
  analysis: entries(finding, ["metric"], 5).meta({
    description: "Comparison of the seats that moved with the others, since the last step.",
  }),
  message: anyText(1_024).default("").meta({ description: "Reason for the rollback; empty: there is none." }),
  since: time().optional().meta({
    description:
      "When the stage began; after a rollback, when the rollback was complete. Unset when there is no rollout.",
  }),
  until: time().optional().meta({ description: "When the former fleet is removed. Unset before promotion." }),
});

const canary = z.strictObject({
  stage: z
    .enum(["Waiting", "Starting", "Watching", "Promoted", "Aborted", "Inconclusive"])
    .meta({ description: "Stage of the trial. Inconclusive ends it in the same way as Aborted." }),
  seats: z.array(name()).max(maxCanarySeats).meta({ description: "Seats that have, or had, the overrides." }),
  revision: anyText(80).meta({ description: "Revision of these seats' pods." }),
  since: time().optional().meta({ description: "When all of these seats voted with the overrides." }),
  until: time().optional().meta({ description: "When the verdict is due." }),
  analysis: entries(finding, ["metric"], 5).meta({ description: "Comparison of these seats with the others so far." }),
  message: anyText(1_024).default("").meta({ description: "The verdict and its reason; empty before the verdict." }),
  waitingFor: anyText(1_024).default("").meta({ description: "What the trial waits for; empty: nothing." }),
});

const checkpoint = z.strictObject({
  name: anyText(253).meta({ description: "Name of the SwarmCheckpoint." }),
  height: count().meta({ description: "Height of the checkpoint, blocks." }),
  epoch: count().meta({ description: "Epoch of the checkpoint." }),
  stateRoot: digest().meta({ description: "Certified state root, hexadecimal." }),
  completedAt: time().meta({ description: "When the checkpoint was written." }),
  verified: z.boolean().meta({ description: "Whether the checkpoint was restored and replayed." }),
});

const restorePoint = z.strictObject({
  observedGeneration: count().meta({ description: "Generation of the spec that this describes." }),
  chainId: digest().optional().meta({ description: "ID of the chain that is restored, hexadecimal." }),
  height: count()
    .optional()
    .meta({ description: "Last block that the restore keeps. Absent until the replay has ended." }),
  stateRoot: digest().optional().meta({ description: "Certified state root at that height, hexadecimal." }),
  time: time().optional().meta({ description: "Time of that block." }),
  archiveHeight: count().optional().meta({ description: "Last block of the archive; 0 if none was found." }),
  message: anyText(2_048).meta({
    description: "The same in words, with what stopped the replay or what it waits for.",
  }),
});

const capacity = z.strictObject({
  paymentsPerDay: count().meta({
    description: "Payments per day that the chain or the spec declares, whichever is more.",
  }),
  duplicateWindowDays: count().meta({
    description: "The chain's duplicate window, or a longer one of the spec, days.",
  }),
  validatorMemory: anyText(32).meta({ description: "Memory that each validator needs." }),
  validatorVolume: anyText(32).meta({ description: "Volume that each validator needs." }),
  gatewayMemory: anyText(32).meta({ description: "Memory that each gateway needs." }),
  archiveGrowthPerDay: anyText(32).meta({
    description: "Daily growth of the archive before compression, without audit trails.",
  }),
});

/** Schema of the status. Inside its parts, fields that have their default are not stored. */
export const status = z.strictObject({
  observedGeneration: count().default(0).meta({ description: "Generation of the spec that this status describes." }),
  conditions: conditionsSchema(swarmConditions),
  replicas: count().default(0).meta({ description: "Number of the operator's seats in the current validator set." }),
  selector: anyText(253).default("").meta({ description: "Label selector of the voting pods, for autoscalers." }),
  chainId: digest().default("").meta({ description: "ID of the swarm's chain, hexadecimal; empty before genesis." }),
  image: anyText(512).optional().meta({
    description: "Image that all seats last ran, apart from canaries. The swarm keeps it while the spec names none.",
  }),
  release: anyText(128).optional().meta({ description: "Tag of `image`, or else the beginning of its digest." }),
  wokenAt: time()
    .optional()
    .meta({ description: "When the swarm last woke from hibernation, which confirms that date." }),
  epoch: count().default(0).meta({ description: "Epoch of the current validator set." }),
  power: power.optional().meta({ description: "Voting power. Unset before genesis." }),
  seats: entries(seat, ["name"], maxMembers + maxIdentities).meta({
    description: "All seats that the spec or the chain names.",
  }),
  seatsOutdated: z.boolean().optional().meta({
    description: "True while no validator has reported the newest epoch, so that `seats` may show former holders.",
  }),
  sites: z.array(site).max(maxMembers).optional().meta({
    description: "Sites of the chain. Unset before genesis, and for a single cluster that needs no approval of keys.",
  }),
  keyApproval: keyApproval
    .optional()
    .meta({ description: "Approval of validator keys. Unset if the site needs none." }),
  requiredRegions: z
    .array(
      z.strictObject({
        name: name().meta({ description: "Region." }),
        power: count().meta({ description: "Voting power that must sign." }),
      }),
    )
    .max(1_024)
    .optional()
    .meta({
      description:
        "Regions that settlement waits for. Unset before genesis, and when all seats are in one region and any one signature from it is enough.",
    }),
  roles: z
    .strictObject({
      primary: name().optional().meta({ description: "The chain's primary region." }),
      secondary: name().optional().meta({ description: "The chain's secondary region." }),
      audit: name().optional().meta({ description: "Region of the archiver and checkpoint jobs." }),
      leading: name().optional().meta({ description: "Region that leads most views now. Unset if none does." }),
      regionLoss: anyText(8_192).meta({ description: "Which regions the swarm can lose, in a sentence." }),
    })
    .optional()
    .meta({ description: "The regions' roles. Unset before genesis, and if no region has one." }),
  disruptionLock: disruptionLock.optional().meta({
    description: "The disruption lock, which the operator must hold to disrupt a validator. Unset while it is free.",
  }),
  membershipChange: membershipChange.optional().meta({ description: "The current change of the validator set." }),
  storageMove: z
    .strictObject({
      storageClassName: anyText(253).meta({ description: "StorageClass that the seats move to." }),
      moved: z.int().min(0).meta({ description: "Seats that have a volume of this class." }),
      seats: z.int().min(0).meta({ description: "All seats of this site." }),
    })
    .optional()
    .meta({ description: "How far the seats have moved to `storage.storageClassName`. Unset when all have." }),
  capacity: capacity
    .optional()
    .meta({ description: "What the declared capacity needs. Unset while the spec suffices for it." }),
  governance: governance
    .omit(memberFields)
    .optional()
    .meta({ description: "Who governs the chain. Unset until a quorum has proven it." }),
  announcedChanges,
  turn: z
    .strictObject({
      sites: z.array(name()).max(maxMembers).meta({ description: "Sites whose turn it is." }),
      nextAt: time().meta({ description: "When this site's open or next turn begins." }),
    })
    .optional()
    .meta({ description: "The turns in which sites begin drains, restarts and scaling. Unset with a single site." }),
  rollout: rollout.optional().meta({ description: "The current or last rollout." }),
  canary: canary.optional().meta({ description: "The canary that the spec asks for. Unset: none." }),
  archive: z
    .strictObject({
      state: z.enum(["Current", "Behind", "Failing", "Unknown"]).meta({
        description: "Behind: by more than 15 minutes. Failing: an archiver reports a failure or a damaged object.",
      }),
      message: anyText(1_024).meta({ description: "The state in a sentence." }),
    })
    .optional()
    .meta({ description: "The archive, as validators see it. Unset: the spec has none." }),
  recoveryPoint: z
    .strictObject({
      basis: z.enum(["Archive", "Checkpoint", "None", "Unknown"]).meta({
        description:
          "Archive: a restore replays the archive on a checkpoint. Checkpoint: the swarm has no archive in a bucket. None: it has no checkpoint to begin with.",
      }),
      seconds: z.int().min(0).optional().meta({
        description:
          "A restore would lose at most the blocks of so many seconds, rounded up. 0: nothing has happened since. Unset with None and Unknown.",
      }),
      message: anyText(1_024).meta({ description: "The same in a sentence." }),
    })
    .optional()
    .meta({ description: "What a restore would lose if all validators' volumes were lost now. Unset in hibernation." }),
  gatewayGroups: gatewayGroupsStatus,
  link: linkStatus.optional().meta({ description: "A shard's link, as its relayer sees it." }),
  shards: shardsStatus.optional().meta({ description: "A hub's shards, each with its worse direction." }),
  unreachablePeers,
  lastCheckpoint: checkpoint
    .optional()
    .meta({ description: "Newest checkpoint kept outside the validators' volumes." }),
  restorePoint: restorePoint.optional().meta({
    description: "How far a restore gets with the archive's blocks. Present until the swarm has joined its new chain.",
  }),
  stateVersion: z
    .string()
    .regex(/^\d{1,15}-[0-9a-f]{0,32}$/)
    .max(48)
    .optional()
    .meta({
      description:
        "Serial number and digest of the operator's own notes in the ConfigMap `<swarm>-state`. Do not edit.",
    }),
});

/** The state of a swarm as the operator last saw it. */
export type ValidatorSwarmStatus = z.infer<typeof status>;
/** `status.governance`, with the chain's members where the operator's record of them was read too. */
export type GovernanceStatus = z.infer<typeof governance>;
/** A condition of a swarm. */
export type Condition = ValidatorSwarmStatus["conditions"][number];

export type ReadStatus =
  | { readonly kind: "ok"; readonly status: ValidatorSwarmStatus | undefined }
  /** Another writer has changed the status, so the operator cannot trust its persisted state. */
  | { readonly kind: "damaged"; readonly field: string };

/** Reads an object's status; undefined before the first reconcile. */
export function readStatus(written: unknown): ReadStatus {
  if (written === undefined) return { kind: "ok", status: undefined };
  const parsed = parseStored(status, withoutUnknownConditions(written, swarmConditions));
  if (parsed.success) return { kind: "ok", status: parsed.data };
  return { kind: "damaged", field: ["status", ...(parsed.error.issues[0]?.path ?? [])].map(String).join(".") };
}
