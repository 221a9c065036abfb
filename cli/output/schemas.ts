/**
 * Schemas of the JSON that `--output json` writes. Later versions may add fields; they never rename or remove one, or
 * change its meaning. Consumers must ignore unknown fields.
 */

import { z } from "zod";
import { governance } from "../../operator/api/governance-status.ts";
import { unreachablePeers } from "../../operator/api/status.ts";
import {
  dayResultSchema,
  incidentOutputSchema,
  recordOutputSchema,
  residencyOutputSchema,
  trailsResultSchema,
} from "../audit/json-output-schemas.ts";
import { linkAuditSchema, linkChangeSchema, linkStatusSchema } from "../links/json-output-schemas.ts";
import {
  anchorOutputSchema,
  archiveResultSchema,
  archiveStateSchema,
  balanceResultSchema,
  checkResultSchema,
  holdDecisionSchema,
  holdsSchema,
  paymentsResultSchema,
  proofResultSchema,
  submitResultSchema,
  verifyResultSchema,
  webhookReplaySchema,
  webhookStatusSchema,
} from "../payments/json-output-schemas.ts";
import { amount, count, flag, text } from "./schema-fields.ts";

const problem = z.object({
  field: text("Dotted path; empty for the whole document."),
  message: text("What is wrong and how to correct it."),
});
const change = z.object({
  field: text("Field of the spec that changes, e.g. `regions[].weight`."),
  class: z
    .enum(["live", "rolling", "chain-governed", "immutable"])
    .meta({ description: "How the change takes effect, as in the reference of ValidatorSwarm." }),
  reason: text("What happens, in a sentence."),
});
const conflict = z.object({
  field: text("Path in the server's form, e.g. `.spec.replicas`."),
  manager: text("Manager that has set the field."),
});

const applyResult = z.object({
  file: text("Name of the file, as given."),
  kind: text("Kind of the object; empty if the document cannot be read."),
  namespace: text("Namespace of the object."),
  name: text("Name of the object; empty if the document cannot be read."),
  result: z
    .enum(["created", "configured", "unchanged", "invalid", "conflict", "refused", "failed"])
    .meta({ description: "Result for this document." }),
  changes: z.array(change).readonly().meta({ description: "Fields of the swarm's spec that changed." }),
  problems: z.array(problem).readonly().meta({ description: "Why the document is not valid." }),
  conflicts: z.array(conflict).readonly().meta({ description: "Fields that others have set." }),
  message: text("More information, if there is any."),
});
/** Result of `swarm apply` for one document. */
export type ApplyResult = Readonly<z.infer<typeof applyResult>>;

const applyOutputSchema = z.object({
  dryRun: flag("True if nothing was changed."),
  results: z.array(applyResult).meta({ description: "One for each document, in the order of the files." }),
});

const pod = z.object({
  name: text("Name of the pod."),
  state: text("State as kubectl shows it: `Running`, `Pending`, `Terminating`, `CrashLoopBackOff` …"),
  ready: flag("Whether the pod's readiness probe succeeds."),
  message: text("Why the pod is not ready, as its status says; may be empty."),
  restarts: count("Restarts of the pod's container."),
  node: text("Node of the pod; empty before the pod is scheduled."),
});

const seat = z.object({
  name: text("Name of the seat, `<swarm>-<region>-<n>`."),
  region: text("Region of the seat."),
  identity: text("Identity that holds the seat, or is about to; empty if there is none."),
  generation: count("Number of key pairs that the seat has had; 0 if there was none."),
  managed: flag("Whether the swarm's operator runs the seat; false for members of other institutions."),
  power: count("Voting power in the current validator set; 0 if the seat is not in it."),
  role: text("`validator`, `learner` or `none`."),
  voting: text("`yes`, `no` or `unknown`: whether a quorum of validators reports that the seat votes."),
  health: z.enum(["healthy", "joining", "silent", "unseen", "missed", "absent"]).meta({
    description:
      "`healthy`: votes. `joining`: follows the chain before it votes. `silent`: does not vote. `unseen`: no validator reports whether it votes. `missed`: is lost, and will be replaced at `replacedAt`. `absent`: has no identity.",
  }),
  problem: text("What is wrong with the seat; empty if nothing is."),
  height: count("Newest final block that the seat knows, blocks; null if it does not answer.").nullable(),
  lag: count("Blocks by which the seat is behind the newest of all; null if it does not answer.").nullable(),
  reputation: z
    .object({
      score: count("0 to 100."),
      reason: text("Why it last lost points: `slow` or `missed`."),
      demoted: flag("Whether it leads fewer views."),
    })
    .optional()
    .meta({ description: "The seat's reputation as leader when the epoch began; absent with a score of 100." }),
  replacedAt: text("When the operator replaces the identity, unless it comes back; null if it is not lost.").nullable(),
  pod: pod.nullable().meta({ description: "Pod of the identity; null if there is none." }),
});
/** A seat in `swarm status`. */
export type SeatReport = Readonly<z.infer<typeof seat>>;

const region = z.object({
  name: text("Name of the region."),
  power: count("Voting power of the region in the current validator set."),
  required: count("Minimum voting power of the region that must sign before a block is settled; 0: none."),
  degraded: flag("Whether the region is required, but settlement does not wait for it now."),
  seats: z.array(seat).readonly().meta({ description: "Seats of the region." }),
});
/** A region in `swarm status`. */
export type RegionReport = Readonly<z.infer<typeof region>>;

const condition = z.object({
  type: text("Name of the condition."),
  status: text("`True`, `False` or `Unknown`."),
  reason: text("Reason, one word."),
  message: text("What happened and, if needed, what to do next."),
  lastTransitionTime: text("When `status` last changed."),
});
const power = z.object({
  total: count("Total voting power (W) of the current validator set."),
  available: count("Voting power that is seen voting."),
  fault: count("F: maximum voting power that may fail."),
  faultBudgetLeft: count("Voting power that may still fail, or be taken down, without stopping the swarm."),
});
const roles = z.object({
  primary: text("The chain's primary region.").optional(),
  secondary: text("The chain's secondary region.").optional(),
  audit: text("Region of the archiver and checkpoint jobs.").optional(),
  leading: text("Region that leads most views now; absent if none does.").optional(),
  regionLoss: text("Which regions the swarm can lose, in a sentence."),
});
const disruptionLock = z.object({
  id: text("Identifies the disruption."),
  purpose: text("`restart`, `membership` or `parameters`."),
  seats: z.array(z.string()).readonly().meta({ description: "Seats whose voting power is at stake." }),
  power: count("Voting power that is taken down in addition to what is unavailable already."),
  acquiredAt: text("When the disruption lock was acquired."),
});
const site = z.object({
  name: text("Name of the site's swarm."),
  own: flag("Whether it is this swarm."),
  weight: count("Voting power that governance has granted."),
  power: count("Voting power in the current validator set."),
  seats: count("Number of its seats in that set."),
  voting: text("`yes`, `partly`, `no` or `unknown`: whether its seats vote, as seen from here."),
  protocolVersion: count("Newest protocol version that the site has published as known."),
  aboveFault: z
    .boolean()
    .optional()
    .meta({ description: "True if it holds more than F power, and so can stop the chain alone." }),
  needsKeyApproval: z
    .boolean()
    .optional()
    .meta({ description: "True if its operator needs the owner to give more than F power to new keys in a day." }),
});
const membershipChange = z.object({
  id: text("Identifies the transaction."),
  kind: text("What the transaction asks the chain for."),
  epoch: count("Epoch in which the transaction is valid."),
  powerMoved: count("Voting power that changes hands: max(added, removed)."),
});
const finding = z.object({
  metric: text("Metric that was compared."),
  verdict: text("`NotWorse`, `Worse` or `Unclear`."),
  message: text("Result with its numbers, in a sentence."),
});
const pair = z.object({
  seat: text("Name of the seat."),
  blue: text("Identity that runs the former revision."),
  green: text("Identity that runs the new revision."),
  holder: text("Which of the two holds the seat, `blue` or `green`."),
});
const rollout = z.object({
  stage: text("Stage of the rollout."),
  revision: text("Revision that is being rolled out, or the current one.").default(""),
  previous: text("Revision to which the rollout can go back; empty: none.").default(""),
  paused: flag("Whether a person has paused the rollout.").default(false),
  updatedSeats: count("Number of seats that run the new revision."),
  updatedPower: count("Voting power of these seats."),
  shadowedBlocks: count(
    "Blocks that every green identity executed with matching state roots before promotion.",
  ).optional(),
  shadowedPayments: count("Payments in these blocks.").optional(),
  excludedDefectsPerMillion: count(
    "Rate of defective payments that these results exclude with 95 % confidence, per million.",
  ).optional(),
  waitingFor: text("What the rollout waits for; empty: nothing.").default(""),
  analysis: z
    .array(finding)
    .readonly()
    .default([])
    .meta({ description: "Comparison of the changed seats with the others, since the last step." }),
  message: text("Reason for the rollback; empty: there is none.").default(""),
  until: z.string().optional().meta({ description: "When the former fleet is removed; absent before promotion." }),
  seats: z.array(pair).readonly().default([]),
});
/** A swarm's rollout, as in its status. */
export type RolloutReport = Readonly<z.infer<typeof rollout>>;
const height = () =>
  count("Newest final block that the identity knows, blocks; null if it does not answer.").nullable();
const shownPair = pair.extend({ blueHeight: height(), greenHeight: height() });
/** A seat's blue and green identity. */
export type PairReport = Readonly<z.infer<typeof shownPair>>;
const shownRollout = rollout.extend({
  seats: z
    .array(shownPair)
    .readonly()
    .meta({ description: "Both identities of every seat, while a green fleet runs." }),
});
const canary = z.object({
  stage: text("Stage of the trial."),
  seats: z.array(z.string()).readonly().meta({ description: "Seats that have, or had, the overrides." }),
  until: z.string().optional().meta({ description: "When the verdict is due." }),
  analysis: z.array(finding).readonly().meta({ description: "Comparison of these seats with the others so far." }),
  message: text("The verdict and its reason; empty before the verdict."),
  waitingFor: text("What the trial waits for; empty: nothing."),
});
const extension = z.object({
  kind: text("Kind of the object, such as `SwarmExport`."),
  name: text("Name of the object."),
  ready: flag("Whether it does what its newest spec asks for."),
  reason: text("Why it is ready or not, in a word."),
  message: text("The same in a sentence."),
});

const checkpoint = z.object({
  name: text("Name of the SwarmCheckpoint."),
  height: count("Height of the checkpoint, blocks."),
  verified: flag("Whether the checkpoint was restored and replayed."),
});

const swarm = z.object({
  name: text("Name of the swarm."),
  namespace: text("Namespace of the swarm."),
  deleting: flag("Whether the swarm is being deleted."),
  observed: flag("Whether the operator has seen the newest spec. If not, everything else describes the former one."),
  ready: flag("Whether every seat that the spec asks for votes."),
  chainId: text("ID of the swarm's chain, hexadecimal; empty before genesis."),
  epoch: count("Epoch of the current validator set."),
  replicas: z
    .object({
      wanted: count("Seats that the spec asks for."),
      inForce: count("Seats of the operator in the current validator set."),
    })
    .meta({ description: "Number of seats." }),
  power: power.nullable().meta({ description: "Voting power; null before genesis." }),
  conditions: z.array(condition).readonly().meta({ description: "Conditions of the object's status." }),
  rollout: shownRollout.nullable().meta({ description: "The current or last rollout." }),
  canary: canary.nullable().meta({ description: "The canary that the spec asks for; null: none." }),
  disruptionLock: disruptionLock
    .nullable()
    .meta({ description: "The current disruption lock; null while it is free." }),
  membershipChange: membershipChange.nullable().meta({ description: "The current change of the validator set." }),
  sites: z.array(site).meta({ description: "Sites of the chain." }),
  roles: roles.optional().meta({ description: "The regions' roles; absent if no region has one." }),
  archive: archiveStateSchema,
  extensions: z
    .array(extension)
    .readonly()
    .optional()
    .meta({ description: "Its exports and agents. Unset: they cannot be listed." }),
  unreachablePeers,
  lastCheckpoint: checkpoint
    .nullable()
    .meta({ description: "Newest checkpoint kept outside the validators' volumes." }),
  regions: z.array(region).readonly().meta({ description: "Regions in the spec's order." }),
  gateways: z.array(pod).readonly().meta({ description: "Pods of the gateways." }),
});
/** A swarm in `swarm status`. */
export type SwarmReport = Readonly<z.infer<typeof swarm>>;

const scaleResultSchema = z.object({
  name: text("Name of the swarm."),
  namespace: text("Namespace of the swarm."),
  from: count("Seats requested before."),
  to: count("Seats requested now."),
  outcome: z.enum(["requested", "ready", "timeout", "gone", "changed"]).meta({
    description:
      "`requested`: without --wait. `ready`: all seats vote. `timeout`: not all do yet. `gone`: the swarm was deleted. `changed`: another client requested a different number.",
  }),
  seconds: amount("How long it took, s; 0 without --wait."),
});
/** JSON output of `swarm scale`. */
export type ScaleResult = Readonly<z.infer<typeof scaleResultSchema>>;

const orderResultSchema = z.object({
  name: text("Name of the swarm."),
  namespace: text("Namespace of the swarm."),
  order: z.enum(["replace", "restart", "hibernate", "wake", "confirm-date"]).meta({ description: "The order." }),
  subject: text("Identity or swarm that the order is about."),
});
/** JSON output of `swarm replace`, `hibernate`, `wake`, `rollout restart` and `chain confirm-date`. */
export type OrderResult = Readonly<z.infer<typeof orderResultSchema>>;

const rolloutControlResultSchema = orderResultSchema.extend({
  order: z.enum(["promote", "pause", "resume", "rollback"]).meta({ description: "The order." }),
  subject: text("Revision that the order is about."),
  outcome: z.enum(["requested", "promoted", "paused", "rolled-back", "timeout", "gone"]).meta({
    description:
      "`requested`: without --wait. `promoted`: green identities hold every seat. `paused`: the rollout is paused. `rolled-back`: blue identities hold every seat again. `timeout`: not done yet. `gone`: the swarm was deleted.",
  }),
  seconds: amount("How long it took, s; 0 without --wait."),
  message: text("Reason for a rollback, or the stage at the timeout; may be empty."),
});
/** JSON output of `swarm rollout promote`, `pause`, `resume` and `rollback`. */
export type RolloutControlResult = Readonly<z.infer<typeof rolloutControlResultSchema>>;

const governResultSchema = z.object({
  name: text("Name of the swarm."),
  namespace: text("Namespace of the swarm."),
  transaction: text("SHA-256 of the signed transaction, hexadecimal."),
  proposal: text("ID of the proposal; empty for an order."),
  outcome: z.enum(["Granted", "Recorded", "Refused", "Superseded", "Pending"]).meta({
    description:
      "Answer of the chain. `Recorded`: the proposal needs more approvals. `Superseded`: a later order was executed first. `Pending`: no answer in time.",
  }),
  message: text("Reason, in a sentence; may be empty."),
});
/** JSON output of the commands that submit a governance transaction. */
export type GovernResult = Readonly<z.infer<typeof governResultSchema>>;

const publicKeyResultSchema = z.object({ publicKey: text("Ed25519 public key, 32 bytes in hexadecimal.") });
/** JSON output of `swarm key public`. */
export type PublicKeyResult = Readonly<z.infer<typeof publicKeyResultSchema>>;

const explainResultSchema = z.object({
  name: text("Name of the swarm."),
  namespace: text("Namespace of the swarm."),
  observed: flag("Whether the explanation is about the newest spec."),
  notReady: text("Why the swarm is not ready; empty if it is."),
  generation: count("Generation of the spec that the plan was made for."),
  epoch: count("Epoch of the current validator set."),
  power: z
    .object({
      total: count("Total voting power (W) of the current validator set; 0 before genesis."),
      available: count("Voting power that is seen voting."),
      fault: count("F: maximum voting power that may fail."),
      budgetLeft: count("Voting power that may still fail, or be taken down, without stopping the swarm."),
    })
    .meta({ description: "Voting power." }),
  underWay: text("Disruption for which the lock is held; empty while it is free."),
  next: z
    .array(
      z.object({
        what: text("What the operator will do."),
        reason: text("Reason, one word."),
        message: text("Reason, in a sentence."),
      }),
    )
    .meta({ description: "Next actions, in order; may be empty." }),
  waits: z
    .array(
      z.object({
        topic: text("What the decision is about."),
        reason: text("Reason, one word."),
        message: text("What blocks the decision, in a sentence."),
      }),
    )
    .meta({ description: "Decisions that wait." }),
});
/** JSON output of `swarm explain`. */
export type ExplainResult = Readonly<z.infer<typeof explainResultSchema>>;

const logLine = z.object({ pod: text("Pod whose log this is."), line: text("Line as the process wrote it.") });
/** A line of `swarm logs`. */
export type LogLine = Readonly<z.infer<typeof logLine>>;

const deleteResultSchema = z.object({
  name: text("Name of the swarm."),
  namespace: text("Namespace of the swarm."),
  volumes: z.enum(["retained", "deleted"]).meta({ description: "What happens to the swarm's volumes." }),
  outcome: z.enum(["requested", "gone", "timeout"]).meta({
    description: "`requested`: without --wait. `gone`: the swarm is deleted. `timeout`: it is not deleted yet.",
  }),
});
/** JSON output of `swarm delete`. */
export type DeleteResult = Readonly<z.infer<typeof deleteResultSchema>>;

const side = z.object({
  block: text("Hash of the block, hexadecimal."),
  epoch: count("Epoch of the block."),
  view: count("View in which the block was proposed."),
  time: text("Time of the block."),
  stateRoot: text("State root in the block's header, hexadecimal."),
  rootHeight: count("Height of the block whose state this is."),
  holders: z.array(z.string()).readonly().meta({ description: "Validators and checkpoints that hold the block." }),
  signers: z.array(z.string()).readonly().meta({ description: "Seats that signed the block's certificate." }),
  proof: z
    .object({
      headers: z
        .array(z.string())
        .meta({ description: "Block headers, up to the one that the certificate finalizes." }),
      finalization: text("The certificate."),
      handovers: z
        .array(z.string())
        .meta({ description: "Changes of the validator set, from genesis to the set that signed." }),
    })
    .meta({ description: "Proof that the block is final, hexadecimal (docs/reference/formats.md, Final block)." }),
});
const chainResultSchema = z.object({
  verdict: z.enum(["one-chain", "forked", "unknown"]).meta({
    description: "`unknown`: no two of them show a final block of the same height.",
  }),
  height: count("Height up to which the blocks are the same; in a fork, height of the first blocks that differ."),
  holders: z.array(z.string()).readonly().meta({ description: "Validators and checkpoints that were compared." }),
  uncounted: z
    .array(
      z.object({
        name: text("Name of the validator or checkpoint."),
        reason: text("Reason, as the rest of a sentence."),
      }),
    )
    .readonly()
    .meta({ description: "Validators and checkpoints that showed no block, or none with a valid proof." }),
  fork: z
    .object({
      first: flag("False if the chains may have differed before, in blocks that are no longer kept."),
      sides: z.array(side).readonly().meta({ description: "The blocks that differ, two or more." }),
      signedBoth: z
        .object({
          seats: z
            .array(z.string())
            .readonly()
            .meta({ description: "Seats that signed the first two of these blocks." }),
          power: count("Voting power of these seats."),
          fault: count("F: maximum voting power that may fail."),
          proven: flag("Whether each of them signed two blocks of the same view, which proves that it is faulty."),
        })
        .meta({ description: "Seats that signed both certificates." }),
    })
    .optional()
    .meta({ description: "The fork; absent if there is none." }),
});
/** JSON output of `swarm chain verify`. */
export type ChainResult = Readonly<z.infer<typeof chainResultSchema>>;

/** The schema of each command's JSON; of each line for commands that write NDJSON. */
export const outputSchemas = {
  submit: submitResultSchema,
  "bank check": checkResultSchema,
  balance: balanceResultSchema,
  "bank payments": paymentsResultSchema,
  "bank webhook status": webhookStatusSchema,
  "bank webhook replay": webhookReplaySchema,
  "bank holds list": holdsSchema,
  "bank holds release": holdDecisionSchema,
  "bank holds reject": holdDecisionSchema,
  "bank holds decision": holdDecisionSchema,
  "bank statement": z.object({
    file: text("The file that was written; null if there are no bookings to notify.").nullable(),
    cursor: text("Pass it as --after for the bookings that follow."),
  }),
  "proof fetch": proofResultSchema,
  "proof verify": verifyResultSchema,
  "proof refresh": proofResultSchema,
  "proof anchor create": anchorOutputSchema,
  "proof anchor update": anchorOutputSchema,
  "proof anchor show": anchorOutputSchema,
  "chain verify": chainResultSchema,
  "audit verify-archive": archiveResultSchema,
  "audit verify": trailsResultSchema,
  "audit show": recordOutputSchema,
  "audit residency": residencyOutputSchema,
  "audit incident": incidentOutputSchema,
  "audit verify-day": dayResultSchema,
  apply: applyOutputSchema,
  scale: scaleResultSchema,
  replace: orderResultSchema,
  "rollout restart": orderResultSchema,
  hibernate: orderResultSchema,
  wake: orderResultSchema,
  "chain confirm-date": orderResultSchema,
  "rollout promote": rolloutControlResultSchema,
  "rollout pause": rolloutControlResultSchema,
  "rollout resume": rolloutControlResultSchema,
  "rollout rollback": rolloutControlResultSchema,
  "governance propose": governResultSchema,
  "governance proposals": governance.pick({ threshold: true, proposals: true }),
  "governance approve": governResultSchema,
  "governance withdraw-approval": governResultSchema,
  "governance approve-keys": governResultSchema,
  "governance order": governResultSchema,
  "governance relay": governResultSchema,
  "link add": linkChangeSchema,
  "link renew": linkChangeSchema,
  "link move": linkChangeSchema,
  "link status": linkStatusSchema,
  "link audit": linkAuditSchema,
  "key generate": publicKeyResultSchema,
  "key public": publicKeyResultSchema,
  explain: explainResultSchema,
  logs: logLine,
  console: z.object({ url: z.string().meta({ description: "Address of the page." }) }),
  delete: deleteResultSchema,
  status: z.object({
    swarms: z.array(swarm).readonly().meta({ description: "Swarms by name; with NAME, only that one." }),
  }),
} as const;

/** Parts of a report that are copied from the object's status. Parsing with these schemas drops unknown fields. */
export const statusParts = {
  site,
  power,
  roles,
  disruptionLock,
  membershipChange,
  rollout,
  canary,
  checkpoint,
  condition,
} as const;
