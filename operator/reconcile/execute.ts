/** The last step of a reconcile: applies what needs no plan, and performs the plan's actions in order. */
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { closeTurn } from "../apply/close-turn.ts";
import { ensured } from "../apply/ensure-result.ts";
import { ensureNetworkPolicy } from "../apply/networking.ts";
import { type PerformContext, performAction } from "../apply/perform-action.ts";
import { applyGatewayRetainPolicy } from "../apply/volume-lifecycle.ts";
import type { RunResult } from "../kube/work-queue.ts";
import { dateAnnotation, delegateKey } from "../objects/names.ts";
import { exportPollMs } from "../observe/export-status.ts";
import { resubmitIntervalMs } from "../observe/governance-relay.ts";
import { describeAction } from "../plan/explain.ts";
import { dateToConfirm } from "./confirm-date.ts";
import { applyContextOf, type ReconcileContext, retryAfter } from "./context.ts";
import { ensureResources } from "./ensure-resources.ts";
import type { ObservedState } from "./observe-and-plan.ts";
import type { Prerequisites } from "./prerequisites.ts";
import { auditUserCommands } from "./record-user-commands.ts";
import { publishCard } from "./site.ts";
import {
  createRefusalCollector,
  type RefusalCollector,
  recordActionEvent,
  type StatusUpdate,
} from "./update-status.ts";

export async function executePlan(
  context: ReconcileContext,
  observed: ObservedState,
  prepared: Prerequisites,
  updated: StatusUpdate,
): Promise<RunResult> {
  const refused = createRefusalCollector(context, observed, updated);
  for (const { reason, message } of prepared.missing)
    refused.addResult({ kind: "refused", message }, reason, "Prepare");
  // Without its record no pod of the revision can be made.
  if (prepared.recorded.kind === "refused") {
    const finding = { reason: "RevisionNotRecorded", message: prepared.recorded.message };
    context.onProblem(context.run.key, finding);
    refused.add(finding);
    await closeTurn(context.run, context.object);
    await refused.flush();
    return { kind: "retry" };
  }
  const { deleting } = observed.snapshot.swarm;
  const isIdle = deleting || observed.desired.paused;
  const shared = applyContextOf(context, observed.swarm.spec);
  const guarded = isIdle ? ensured : await ensureNetworkPolicy(shared);
  if (guarded.kind === "failed") return retryAfter(guarded);
  refused.addResult(guarded, "ExposureRefused", "EnsureExposure");
  // A deletion is audited before it stops the validators, which cannot record it afterwards.
  const canAudit = !deleting || observed.snapshot.pods.some((pod) => !pod.deleting);
  if (observed.genesis && canAudit) await auditUserCommands(context);
  await relayDate(context, observed, updated);
  const retained = deleting ? await applyGatewayRetainPolicy({ ...shared, claims: observed.claims }) : ensured;
  if (retained.kind !== "ensured") {
    refused.addResult(retained, "VolumesRefused", "ApplyRetainPolicy");
    await refused.flush();
    return retryAfter(retained);
  }
  const rest = isIdle ? ensured : await ensureResources(context, observed, updated, refused);
  const { keys, validators, clock } = context.options;
  const performContext: PerformContext = {
    ...shared,
    swarm: updated.object,
    snapshot: observed.snapshot,
    genesis: observed.genesis,
    validators,
    operatorKey: prepared.operatorKey,
    institutionKeys: () => keys.institutions(context.object, institutionsWithoutKeys(shared.spec)),
    now: () => clock.wall(),
  };
  const card = isIdle ? ensured : await publishCard(context, performContext, observed.planned.card);
  refused.addResult(card, "CardRefused", "PublishCard");
  const stopped = await performAll(context, observed, performContext, refused);
  if (stopped) return stopped;
  await refused.flush();
  return rest.kind === "failed" ? retryAfter(rest) : { kind: "again", afterMs: nextRequeueMs(observed, updated) };
}

/** Validators that still wait afterwards get the date again in the next reconcile. */
async function relayDate(
  { object, options, run, now }: ReconcileContext,
  { snapshot }: ObservedState,
  { status: { wokenAt } }: StatusUpdate,
): Promise<void> {
  const date = dateToConfirm(snapshot.reports, { named: object.metadata.annotations?.[dateAnnotation], wokenAt }, now);
  if (date === undefined) return;
  const result = await options.validators.confirmDate(run.key, date);
  const event =
    result.kind === "done"
      ? ({ type: "Normal", reason: "DateConfirmed", note: `Block time may advance to ${date}.` } as const)
      : ({ type: "Warning", reason: "DateRefused", note: `${date} is not confirmed: ${result.reason}` } as const);
  run.events.report(object, { ...event, action: "ConfirmDate" });
}

/** Performs the actions, and stops at the first that fails: the next plan starts from the present state. */
async function performAll(
  context: ReconcileContext,
  observed: ObservedState,
  performContext: PerformContext,
  refused: RefusalCollector,
): Promise<RunResult | undefined> {
  const { run, options } = context;
  const { deadline = Number.POSITIVE_INFINITY } = observed.planned.status.turn ?? {};
  for (const action of observed.planned.actions) {
    if (run.signal.aborted) return { kind: "retry" };
    // The next site would not notice so late a disruption before it begins its own.
    if (options.clock.wall() >= deadline) return { kind: "again", afterMs: 0 };
    const result = await performAction(action, performContext);
    options.onAction?.(run.key, action, result);
    if (result.kind === "done") {
      recordActionEvent(context, "Normal", action, action.message);
      continue;
    }
    if (result.kind === "refused") {
      recordActionEvent(context, "Warning", action, `${action.message} Refused: ${result.message}`);
      refused.add({ reason: "Refused", message: `Refused: ${describeAction(action)}: ${result.message}` });
    }
    await refused.flush();
    return retryAfter(result);
  }
  return undefined;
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
  const pollsExports = status.exports ? exportPollMs : Number.POSITIVE_INFINITY;
  return Math.min(
    planned.requeueAfterMs,
    checkpoints.plan.requeueAfterMs ?? Number.POSITIVE_INFINITY,
    awaitsChain,
    pollsExports,
  );
}
