/** JSON output of `swarm status`. */
import { z } from "zod";
import { unreachablePeers } from "../../operator/api/status.ts";
import { count, flag, text } from "../output/schema-fields.ts";

export const archiveStateSchema = z
  .object({ state: text("Current, Behind, Failing or Unknown."), message: text("The state in a sentence.") })
  .optional()
  .meta({ description: "State of the archive; absent if the swarm has none." });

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

export const statusOutputSchema = z.object({
  swarms: z.array(swarm).readonly().meta({ description: "Swarms by name; with NAME, only that one." }),
});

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
