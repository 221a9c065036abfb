/** The state of one pod's validator: its latest status, and what its last chain report has proven. */

import type { LightClient } from "../../../client/light-client.ts";
import { severeStallMs } from "../../plan/blue-green/surge.ts";
import type { PublicKeys } from "../../plan/governance-transaction-types.ts";
import type { Claim, Report } from "../../plan/observed-state-types.ts";
import type { ReportTarget } from "./connection.ts";
import type { ClaimedStatus } from "./parse-unverified-status.ts";
import { certifiedSets } from "./validator-set-for-planner.ts";
import type { ReportVerification } from "./verify-shadow-state-root.ts";

/** Everything that a pod's report is made from. */
export interface PodState {
  readonly target: ReportTarget;
  readonly keys: Claim<PublicKeys>;
  /** Undefined when the pod does not answer. */
  readonly status: ClaimedStatus | undefined;
  /** Wall-clock time when the status came, ms since the Unix epoch. */
  readonly receivedAt: number;
  readonly examined: ReportVerification;
}

export const initialPodState: Pick<PodState, "keys" | "status" | "receivedAt" | "examined"> = {
  keys: { kind: "absent" },
  status: undefined,
  receivedAt: 0,
  examined: { kind: "nothing" },
};

/** Builds the pod's report; undefined while the pod does not answer. */
export function reportOf(pod: PodState, lightClient: LightClient | undefined, site: string): Report | undefined {
  const { target, keys, status, receivedAt, examined } = pod;
  if (!status) return undefined;
  const { height, root, governanceHeight: _, ...claimed } = status;
  const origin = { identity: target.identity, podUid: target.podUid, observedAt: receivedAt, keys };
  const shared = { ...origin, ...claimed };
  if (examined.kind !== "proven" || !lightClient)
    return {
      ...shared,
      height: { kind: "unverified", value: height },
      root: { kind: "unverified", value: root },
      sets: examined.kind === "refused" ? { kind: "unverified", value: examined.reason } : { kind: "absent" },
      outcomes: { kind: "absent" },
    };
  const { header, trusted, shadow } = examined;
  return {
    ...shared,
    height: { kind: "verified", value: header.height },
    root: { kind: "verified", value: header.root },
    sets: { kind: "verified", value: certifiedSets(trusted, lightClient, site) },
    shadow,
    outcomes: { kind: "verified", value: lightClient.outcomes() },
  };
}

/** Blocks per step in which a learner's height counts as a change. */
const learnerStep = 16;

const unproven = { epoch: -1, degradedRegions: [], protocol: undefined };

/** A digest that changes only when the planner would act on the difference. */
export function digestOf(report: Report | undefined): string {
  if (!report) return "";
  const { identity, podUid, keys, role, voting, epoch, height, root, sets, shadow, liveMembers, outcomes } = report;
  const step = role === "learner" && height.kind === "verified" ? Math.floor(height.value / learnerStep) : 0;
  // A set does not change during its epoch.
  const { epoch: proven, degradedRegions, protocol } = sets.kind === "verified" ? sets.value.current : unproven;
  const archived = report.archive && [report.archive.pending, report.archive.height > 0, report.archive.problem !== ""];
  const claims = [
    height.kind,
    root.kind,
    sets.kind,
    proven,
    degradedRegions,
    protocol,
    report.duplicateWindowDays,
    report.paymentsPerDay,
    report.awaitsHub,
    archived,
    report.awaitsSeal,
    role === "learner" && report.replay?.isDone,
    report.reference,
    role === "learner" && report.catchingUp,
    report.storageCorrupt,
    report.dateProblem,
    report.dialErrors,
    report.wrappingKeyId,
    report.archive?.wrappingKeyIds,
    report.stallMs && (report.stallMs >= severeStallMs ? "severe" : "stalled"),
  ];
  // The counters are left out, because they grow with every block.
  const compared = shadow && [shadow.kind, shadow.kind === "verified" ? shadow.value.mismatch : undefined];
  return JSON.stringify([identity, podUid, keys, role, voting, epoch, step, claims, compared, liveMembers, outcomes]);
}
