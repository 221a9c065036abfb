/** JSON output of `swarm status`: parts of the swarm's status, with its pods and what its validators report now. */
import { z } from "zod";
import { status } from "../../operator/api/status.ts";
import { fieldsOf, tolerant } from "../output/derived-fields.ts";
import { count, flag, text } from "../output/schema-fields.ts";

const source = status.shape;
const sourceSeat = source.seats.unwrap().element;
const sourceRollout = source.rollout.unwrap();
const sourceCanary = source.canary.unwrap();

const finding = z.object(
  fieldsOf(sourceRollout.shape.analysis.unwrap().element, { metric: true, verdict: true, message: true }),
);
const pair = z.object(
  fieldsOf(sourceRollout.shape.seats.unwrap().element, { seat: true, blue: true, green: true, holder: true }),
);

/** The parts of a report that are copied from the object's status. Parsing with these schemas drops other fields. */
export const statusParts = {
  seat: tolerant(sourceSeat),
  condition: z.object(
    fieldsOf(source.conditions.unwrap().element, {
      type: true,
      status: true,
      reason: true,
      message: true,
      lastTransitionTime: true,
    }),
  ),
  power: tolerant(source.power.unwrap()),
  site: tolerant(source.sites.unwrap().element),
  disruptionLock: z.object(
    fieldsOf(source.disruptionLock.unwrap(), { id: true, purpose: true, seats: true, power: true, acquiredAt: true }),
  ),
  membershipChange: z.object(
    fieldsOf(source.membershipChange.unwrap(), { id: true, kind: true, epoch: true, powerMoved: true }),
  ),
  checkpoint: z.object(fieldsOf(source.lastCheckpoint.unwrap(), { name: true, height: true, verified: true })),
  rollout: z.object({
    ...fieldsOf(sourceRollout, { stage: true }),
    revision: text("Revision that is being rolled out, or the current one.").default(""),
    previous: text("Revision to which the rollout can go back; empty: none.").default(""),
    rejected: text("Revision that the spec asks for, and that was rolled back; empty: none.").default(""),
    ...fieldsOf(sourceRollout, {
      fromRelease: true,
      toRelease: true,
      paused: true,
      updatedSeats: true,
      updatedPower: true,
      shadowedBlocks: true,
      shadowedPayments: true,
      excludedDefectsPerMillion: true,
      expectedAt: true,
      waitingFor: true,
      waitingReason: true,
    }),
    analysis: z
      .array(finding)
      .default([])
      .describe("Comparison of the changed seats with the others, since the last step."),
    ...fieldsOf(sourceRollout, { message: true, since: true, until: true }),
    seats: z.array(pair).readonly().default([]),
  }),
  canary: z.object({
    ...fieldsOf(sourceCanary, { stage: true, seats: true, until: true }),
    analysis: z.array(finding).default([]).describe("Comparison of these seats with the others so far."),
    ...fieldsOf(sourceCanary, { message: true, waitingFor: true }),
  }),
  ...fieldsOf(status, {
    requiredRegions: true,
    roles: true,
    archive: true,
    recoveryPoint: true,
    unreachablePeers: true,
    announcedChanges: true,
  }),
} as const;

const pod = z.object({
  name: text("Name of the pod."),
  state: text("State as kubectl shows it: `Running`, `Pending`, `Terminating`, `CrashLoopBackOff` …"),
  ready: flag("Whether the pod's readiness probe succeeds."),
  message: text("Why the pod is not ready, as its status says; may be empty."),
  restarts: count("Restarts of the pod's container."),
  node: text("Node of the pod; empty before the pod is scheduled."),
});

const seat = z.object({
  ...fieldsOf(sourceSeat, { name: true, region: true, identity: true, generation: true }),
  managed: flag("Whether the swarm's operator runs the seat; false for members of other institutions."),
  ...fieldsOf(sourceSeat, { power: true, role: true, voting: true }),
  health: z.enum(["healthy", "joining", "silent", "unseen", "missed", "absent"]).meta({
    description:
      "`healthy`: votes. `joining`: follows the chain before it votes. `silent`: does not vote. `unseen`: no validator reports whether it votes. `missed`: is lost, and will be replaced at `replacedAt`. `absent`: has no identity.",
  }),
  problem: text("What is wrong with the seat; empty if nothing is."),
  height: count("Newest final block that the seat knows, blocks; null if it does not answer.").nullable(),
  lag: count("Blocks by which the seat is behind the newest of all; null if it does not answer.").nullable(),
  ...fieldsOf(sourceSeat, { demotion: true }),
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

/** A swarm's rollout, as in its status. */
export type RolloutReport = Readonly<z.infer<typeof statusParts.rollout>>;
const height = () =>
  count("Newest final block that the identity knows, blocks; null if it does not answer.").nullable();
const shownPair = pair.extend({ blueHeight: height(), greenHeight: height() });
/** A seat's blue and green identity. */
export type PairReport = Readonly<z.infer<typeof shownPair>>;
const shownRollout = statusParts.rollout.extend({
  seats: z
    .array(shownPair)
    .readonly()
    .meta({ description: "Both identities of every seat, while a green fleet runs." }),
});
const extension = z.object({
  kind: text("Kind of the object, such as `SwarmExport`."),
  name: text("Name of the object."),
  ready: flag("Whether it does what its newest spec asks for."),
  reason: text("Why it is ready or not, in a word."),
  message: text("The same in a sentence."),
});

const swarm = z.object({
  name: text("Name of the swarm."),
  namespace: text("Namespace of the swarm."),
  deleting: flag("Whether the swarm is being deleted."),
  observed: flag("Whether the operator has seen the newest spec. If not, everything else describes the former one."),
  ready: flag("Whether every seat that the spec asks for votes."),
  ...fieldsOf(status, { chainId: true, epoch: true }),
  replicas: z
    .object({
      wanted: count("Seats that the spec asks for."),
      inForce: count("Seats of the operator in the current validator set."),
    })
    .meta({ description: "Number of seats." }),
  power: statusParts.power.nullable().meta({ description: "Voting power; null before genesis." }),
  conditions: z.array(statusParts.condition).readonly().meta({ description: "Conditions of the object's status." }),
  rollout: shownRollout.nullable().meta({ description: "The current or last rollout." }),
  canary: statusParts.canary.nullable().meta({ description: "The canary that the spec asks for; null: none." }),
  disruptionLock: statusParts.disruptionLock
    .nullable()
    .meta({ description: "The current disruption lock; null while it is free." }),
  membershipChange: statusParts.membershipChange
    .nullable()
    .meta({ description: "The current change of the validator set." }),
  sites: z.array(statusParts.site).meta({ description: "Sites of the chain; empty for a single cluster." }),
  roles: statusParts.roles,
  archive: statusParts.archive,
  recoveryPoint: statusParts.recoveryPoint,
  extensions: z
    .array(extension)
    .readonly()
    .optional()
    .meta({ description: "Its exports and agents. Unset: they cannot be listed." }),
  unreachablePeers: statusParts.unreachablePeers,
  announcedChanges: statusParts.announcedChanges,
  lastCheckpoint: statusParts.checkpoint
    .nullable()
    .meta({ description: "Newest checkpoint kept outside the validators' volumes." }),
  regions: z.array(region).readonly().meta({ description: "Regions in the spec's order." }),
  gateways: z.array(pod).readonly().meta({ description: "Pods of the gateways and of the netting writer." }),
});
/** A swarm in `swarm status`. */
export type SwarmReport = Readonly<z.infer<typeof swarm>>;

export const statusOutputSchema = z.object({
  swarms: z.array(swarm).readonly().meta({ description: "Swarms by name; with NAME, only that one." }),
});
