/** The last step of a reconcile: applies what needs no plan, and performs the plan's actions in order. */
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { ensured } from "../apply/ensure-result.ts";
import { ensureNetworkPolicy } from "../apply/networking.ts";
import type { PerformContext } from "../apply/perform-action.ts";
import { applyWriterRetainPolicy } from "../apply/volume-lifecycle.ts";
import type { RunResult } from "../kube/work-queue.ts";
import { dateAnnotation, delegateKey } from "../objects/names.ts";
import { resubmitIntervalMs } from "../observe/governance-relay.ts";
import type { Preparation } from "../plan/dependence.ts";
import { dateToConfirm } from "./confirm-date.ts";
import { applyContextOf, type ReconcileContext } from "./context.ts";
import { ensureResources } from "./ensure-resources.ts";
import type { ObservedState } from "./observe-and-plan.ts";
import { performActions } from "./perform-actions.ts";
import type { Prerequisites } from "./prerequisites.ts";
import { auditUserCommands } from "./record-user-commands.ts";
import { publishCard } from "./site.ts";
import { createRefusalCollector, type StatusUpdate } from "./update-status.ts";

/** Longest backoff after a failure, ms: the work that does not depend on it has countdowns of its own. */
const maxBackoffMs = 10_000;

export async function executePlan(
  context: ReconcileContext,
  observed: ObservedState,
  prepared: Prerequisites,
  updated: StatusUpdate,
): Promise<RunResult> {
  const refused = createRefusalCollector(context, observed, updated);
  for (const { reason, message } of prepared.missing)
    refused.addResult({ kind: "refused", message }, reason, "Prepare");
  refused.addResult(prepared.recorded, "RevisionNotRecorded", "Prepare");
  const { deleting } = observed.snapshot.swarm;
  const isIdle = deleting || observed.desired.paused;
  const shared = applyContextOf(context, observed.swarm.spec);
  const guarded = isIdle ? ensured : await ensureNetworkPolicy(shared);
  refused.addResult(guarded, "ExposureRefused", "EnsureExposure");
  // A deletion is audited before it stops the validators, which cannot record it afterwards.
  const canAudit = !deleting || observed.snapshot.pods.some((pod) => !pod.deleting);
  if (observed.genesis && canAudit) await auditUserCommands(context);
  await relayDate(context, observed, updated);
  const retained = deleting ? await applyWriterRetainPolicy({ ...shared, claims: observed.claims }) : ensured;
  refused.addResult(retained, "VolumesRefused", "ApplyRetainPolicy");
  const unrecorded = prepared.recorded.kind === "ensured" ? undefined : observed.desired.podRevision;
  const rest = isIdle ? ensured : await ensureResources(context, observed, updated, refused, unrecorded);
  const { keys, validators, clock } = context.options;
  const performContext: PerformContext = {
    ...shared,
    swarm: updated.object,
    snapshot: observed.snapshot,
    genesis: observed.genesis,
    validators,
    operatorKey: prepared.operatorKey,
    institutionKeys: () =>
      keys.institutions(
        { swarm: context.object, spec: shared.spec, hasChain: observed.genesis !== undefined },
        institutionsWithoutKeys(shared.spec),
      ),
    now: () => clock.wall(),
  };
  const card = isIdle ? ensured : await publishCard(context, performContext, observed.planned.card);
  refused.addResult(card, "CardRefused", "PublishCard");
  const unprepared: Preparation[] = [];
  if (unrecorded !== undefined) unprepared.push({ kind: "record-revision", revision: unrecorded });
  // Where policies are refused, the swarm runs without one, and its status says so.
  if (guarded.kind === "failed" && !observed.genesis) unprepared.push({ kind: "create-network-policy" });
  if (retained.kind !== "ensured") unprepared.push({ kind: "delete-writer-volume" });
  const { planned } = observed;
  const round = await performActions(context, { planned, unprepared, perform: performContext, refused });
  if (round.kind === "interrupted") return { kind: "again", afterMs: 0 };
  await refused.flush();
  const results = [...round.failures, prepared.certified, prepared.recorded, guarded, retained, rest];
  const pauses = results.flatMap((each) => (each.kind === "failed" ? [each.retryAfterMs] : []));
  if (round.failures.length + unprepared.length + pauses.length === 0)
    return { kind: "again", afterMs: nextRequeueMs(observed, updated) };
  return { kind: "retry", atLeastMs: Math.max(0, ...pauses), atMostMs: maxBackoffMs };
}

/** Validators that still wait afterwards get the date again in the next reconcile. */
async function relayDate(
  { object, options, run, now }: ReconcileContext,
  { snapshot }: ObservedState,
  { status: { wokenAt } }: StatusUpdate,
): Promise<void> {
  const date = dateToConfirm(snapshot.reports, { named: object.metadata.annotations?.[dateAnnotation], wokenAt }, now);
  if (date === undefined) return;
  const result = await options.validators.confirmDate(run.id, date);
  const event =
    result.kind === "done"
      ? ({ type: "Normal", reason: "DateConfirmed", note: `Block time may advance to ${date}.` } as const)
      : ({ type: "Warning", reason: "DateRefused", note: `${date} is not confirmed: ${result.reason}` } as const);
  run.events.report(object, { ...event, action: "ConfirmDate" });
}

/** BICs of the institutions whose keys the spec leaves out, and `delegateKey` for their delegate. */
const institutionsWithoutKeys = ({ genesis: { institutions, delegate } }: ValidatorSwarmSpec) => [
  ...institutions.flatMap(({ bic, key }) => (key === undefined ? [bic] : [])),
  ...(delegate && delegate.key === undefined ? [delegateKey] : []),
];

/** Time until the next due work that no watch event announces. */
function nextRequeueMs({ planned, checkpoints }: ObservedState, { status }: StatusUpdate): number {
  const awaitsChain = status.governance?.transactions?.some(({ outcome }) => outcome === "Pending")
    ? resubmitIntervalMs
    : Number.POSITIVE_INFINITY;
  return Math.min(planned.requeueAfterMs, checkpoints.plan.requeueAfterMs ?? Number.POSITIVE_INFINITY, awaitsChain);
}
