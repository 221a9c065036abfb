/**
 * `status` of a ValidatorSwarm. Nothing in it changes every second; tools ask the validators themselves for heights.
 */

import { z } from "zod";
import { maxIdentities, maxMembers } from "../../protocol/ledger/state/membership/seat-limits.ts";
import { parseStored } from "./common.ts";
import { conditionsSchema, swarmConditions, withoutUnknownConditions } from "./conditions.ts";
import { governance, memberFields } from "./governance-status.ts";
import { linkStatus, shardsStatus } from "./spec/links.ts";
import { maxCanarySeats, metric } from "./spec/rollout.ts";
import { anyText, listMap } from "./spec/schema-field-builders.ts";

const count = () => z.int().min(0);
const time = () => z.iso.datetime();
const name = () => anyText(63);
const digest = () => anyText(64);
/**
 * A list whose entries are identified by some of their fields. An apply that removes the last entry may leave the list
 * absent, which counts as empty.
 */
const entries = <Entry extends z.ZodObject>(entry: Entry, keys: readonly string[], maxItems: number) =>
  listMap(entry, keys, maxItems).default([]);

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
  reputation: z
    .strictObject({
      score: count().meta({ description: "From 0 to 100. A seat is demoted at 0, and reinstated at 50." }),
      reason: z.enum(["slow", "missed"]).meta({ description: "Why it last lost points: a late block, or none." }),
      demoted: z.boolean().meta({ description: "Whether it leads fewer views. Its voting power is unchanged." }),
    })
    .optional()
    .meta({ description: "The seat's reputation as leader when the epoch began. Unset: a score of 100." }),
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

const stages = [
  "Starting",
  "Shadowing",
  "AwaitingPromotion",
  "Promoting",
  "Promoted",
  "RollingBack",
  "Recovering",
] as const;

const number = () => z.number();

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

const side = z.strictObject({
  samples: count().meta({ description: "Samples." }),
  value: number().meta({ description: "Sum of the events, or of the per-window values." }),
});

const tallies = () =>
  entries(
    z.strictObject({
      metric: metric().meta({ description: "Metric that is compared." }),
      moments: z
        .strictObject({
          count: count().meta({ description: "Number of windows." }),
          mean: number().meta({ description: "Mean excess." }),
          squares: number().meta({ description: "Sum of squared deviations." }),
        })
        .meta({ description: "Distribution of the windows' excesses." }),
      changed: side.meta({ description: "The changed seats." }),
      others: side.meta({ description: "The other seats." }),
    }),
    ["metric"],
    5,
  ).meta({ description: "Measurements so far, by metric." });

const trial = z.strictObject({
  trial: anyText(64).meta({ description: "Identifies the trial." }),
  terms: anyText(64).meta({ description: "Identifies the criteria by which the trial is evaluated." }),
  seats: z.array(name()).max(maxCanarySeats).meta({ description: "Seats that were chosen." }),
  chosenAt: time().meta({ description: "When the seats were chosen, or could start again." }),
  since: time().optional().meta({ description: "When all of these seats voted with the overrides." }),
  idleSince: time().optional().meta({ description: "When the trial was interrupted." }),
  countedUntil: count().meta({ description: "End of the newest window that is counted, ms since the Unix epoch." }),
  tallies: tallies(),
  outcome: z
    .strictObject({
      kind: z.enum(["Promote", "Abort", "Inconclusive"]).meta({ description: "The verdict." }),
      message: anyText(1_024).meta({ description: "Reason for the verdict." }),
      at: time().meta({ description: "When the trial ended." }),
    })
    .optional()
    .meta({ description: "How the trial ended." }),
});

const failure = {
  reason: anyText(80).meta({ description: "Reason, one word." }),
  message: anyText(1_024).meta({ description: "Human-readable reason." }),
  retryable: z
    .boolean()
    .meta({ description: "Whether the same release may be tried again, because it is not at fault." }),
  at: time().meta({ description: "When the rollout failed." }),
  moved: count().meta({ description: "Seats that green identities held at that time." }),
};

const shadowSample = z.strictObject({
  blocks: count().meta({ description: "Blocks." }),
  payments: count().meta({ description: "Payments in them." }),
  at: time().meta({ description: "When they were counted." }),
});

const greenRollout = z.strictObject({
  from: anyText(80).meta({ description: "Revision of the blue fleet." }),
  to: anyText(80).meta({ description: "Revision of the green fleet." }),
  stage: z.enum(stages).meta({ description: "Stage of the rollout." }),
  since: time().meta({ description: "When the stage began." }),
  startedAt: time().meta({ description: "When the rollout began." }),
  idleSince: time().optional().meta({ description: "When the swarm was hibernated or paused." }),
  heldSince: time().optional().meta({ description: "When a user paused the rollout." }),
  gatewaysSince: time().optional().meta({ description: "When the promotion started waiting for gateways." }),
  stalledSince: time().optional().meta({ description: "Since when settlement stalls beside the greens." }),
  withdrawn: z
    .strictObject({
      at: time().meta({ description: "When that last happened." }),
      times: count().meta({ description: "How often it has happened." }),
    })
    .optional()
    .meta({ description: "Set once the greens were stopped, because settlement stalled." }),
  seats: entries(
    z.strictObject({
      seat: name().meta({ description: "Seat." }),
      blue: count().meta({ description: "Generation of the blue identity, to which the seat can return." }),
      green: count().meta({ description: "Generation of the green identity." }),
      deferred: z.boolean().optional().meta({ description: "Whether the green identity waits for its step." }),
      blueIneligible: z.boolean().optional().meta({
        description: "Whether the seat cannot return to its blue identity, because its green was replaced since.",
      }),
    }),
    ["seat"],
    maxIdentities,
  ).meta({ description: "Both identities of every seat." }),
  caughtUp: z
    .array(anyText(80))
    .max(maxIdentities)
    .meta({ description: "Green identities that have caught up with the chain once." }),
  unhealthy: entries(
    z.strictObject({
      identity: anyText(80).meta({ description: "The green identity." }),
      reason: z.enum(["behind", "silent", "unreported"]).meta({ description: "What is wrong with the identity." }),
      since: time().meta({ description: "When the identity became unhealthy." }),
      height: count().optional().meta({ description: "Height at which the identity has stood since then, blocks." }),
    }),
    ["identity"],
    maxIdentities,
  ).meta({ description: "Green identities that are not healthy." }),
  approved: z.boolean().meta({ description: "Whether the promotion may begin." }),
  before: anyText(80).meta({ description: "Last rollout command issued with `swarm` before the rollout began." }),
  evidence: shadowSample.optional().meta({ description: "What every green had proven when that was last noted." }),
  firstEvidence: shadowSample.optional().meta({ description: "The same when they had replayed the history." }),
  waived: z.boolean().optional().meta({ description: "Whether a user has waived the rest of `rollout.shadow`." }),
  step: z
    .strictObject({
      moved: z.array(name()).max(maxIdentities).meta({ description: "Seats that green identities hold." }),
      since: time().meta({ description: "When all of these seats voted." }),
      countedUntil: count().meta({ description: "End of the newest window that is counted, ms since the Unix epoch." }),
      tallies: tallies(),
    })
    .optional()
    .meta({ description: "Measurements since the last step." }),
  failure: z.strictObject(failure).optional().meta({ description: "Reason for the rollback." }),
});

const failedRollout = z.strictObject({
  revision: anyText(80).meta({ description: "Revision that is not tried again." }),
  before: anyText(80).meta({ description: "Last rollout command at that time. A later `retry` counts." }),
  endedAt: time().meta({ description: "When blue identities held every seat again." }),
  ...failure,
});

const checkpoint = z.strictObject({
  name: anyText(253).meta({ description: "Name of the SwarmCheckpoint." }),
  height: count().meta({ description: "Height of the checkpoint, blocks." }),
  epoch: count().meta({ description: "Epoch of the checkpoint." }),
  stateRoot: digest().meta({ description: "Certified state root, hexadecimal." }),
  completedAt: time().meta({ description: "When the checkpoint was written." }),
  verified: z.boolean().meta({ description: "Whether the checkpoint was restored and replayed." }),
});

const lossReason = () =>
  z.enum([
    "volume-gone",
    "node-unreachable",
    "unscheduled",
    "keys-differ",
    "retired",
    "quarantined",
    "replaced",
    "corrupt",
    "rolled-back",
  ]);

/** What the planner remembers between reconciles. It is kept outside the status (`../objects/state-record.ts`). */
export const operatorState = z.strictObject({
  seats: entries(
    z.strictObject({
      seat: name().meta({ description: "Seat." }),
      generation: count().meta({ description: "Highest generation that the seat has had." }),
      volumeSeen: z.boolean().meta({
        description: "Whether the identity's volume was seen. If so, no volume of this name is created again.",
      }),
      seatedGeneration: count().optional().meta({
        description: "Highest generation that was in the validator set. A removed seat returns with a higher one.",
      }),
    }),
    ["seat"],
    maxIdentities,
  ).meta({ description: "Newest identity of every seat." }),
  lost: entries(
    z.strictObject({
      identity: anyText(80).meta({ description: "Name of the identity." }),
      since: time().meta({ description: "When the identity went missing." }),
      reason: lossReason().meta({ description: "What is wrong with the identity." }),
    }),
    ["identity"],
    maxIdentities,
  ).meta({ description: "Identities that are missing." }),
  epoch: count().meta({ description: "Newest epoch that was proven by a certificate." }),
  epochAt: time().optional().meta({ description: "When that epoch was first seen." }),
  refused: z
    .strictObject({
      id: anyText(253).meta({ description: "Identifies the transaction." }),
      epoch: count().meta({ description: "Epoch in which the transaction was valid." }),
      identities: z
        .array(anyText(80))
        .max(maxIdentities)
        .meta({ description: "Identities that the transaction named." }),
      reason: anyText(1_024).meta({ description: "Reason that the chain gave." }),
      at: time().meta({ description: "When the chain refused the transaction." }),
      generation: count().meta({ description: "Generation of the spec at that time." }),
    })
    .optional()
    .meta({ description: "Last transaction that the chain refused." }),
  canary: trial.optional().meta({ description: "The current or last canary." }),
  revision: anyText(80).optional().meta({ description: "Current revision." }),
  rollout: greenRollout.optional().meta({ description: "The current blue-green rollout." }),
  failedRollout: failedRollout.optional().meta({ description: "The last rollout that was rolled back." }),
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
  sites: z
    .array(site)
    .max(maxMembers)
    .optional()
    .meta({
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
    .meta({ description: "Regions that settlement waits for. Unset before genesis." }),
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
  link: linkStatus.optional().meta({ description: "A shard's link, as its relayer sees it." }),
  shards: shardsStatus.optional().meta({ description: "A hub's shards, each with its worse direction." }),
  unreachablePeers,
  lastCheckpoint: checkpoint
    .optional()
    .meta({ description: "Newest checkpoint kept outside the validators' volumes." }),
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
export type StoredOperatorState = z.infer<typeof operatorState>;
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
