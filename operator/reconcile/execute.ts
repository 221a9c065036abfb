/** The last step of a reconcile: applies what needs no plan, and performs the plan's actions in order. */
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { ensured } from "../apply/ensure-result.ts";
import { ensureNetworkPolicy } from "../apply/exposure.ts";
import { type PerformContext, performAction } from "../apply/perform-action.ts";
import { applyGatewayRetainPolicy } from "../apply/volumes.ts";
import type { RunResult } from "../kube/work-queue.ts";
import { delegateKey } from "../objects/names.ts";
import { resubmitIntervalMs } from "../observe/governance-relay.ts";
import { describeAction } from "../plan/explain.ts";
import { auditUserCommands } from "./audit-commands.ts";
import { type ReconcileContext, retryAfter } from "./context.ts";
import { ensureResources } from "./ensure-resources.ts";
import type { ObservedState } from "./observe-and-plan.ts";
import type { Prerequisites } from "./prerequisites.ts";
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
  const { options, run, object, writes } = context;
  const { objects, writer } = run;
  const refused = createRefusalCollector(context, observed, updated);
  for (const { reason, message } of prepared.missing)
    refused.addResult({ kind: "refused", message }, reason, "Prepare");
  // Without its record no pod of the revision can be made.
  if (prepared.recorded.kind === "refused") {
    const finding = { reason: "RevisionNotRecorded", message: prepared.recorded.message };
    context.onProblem(run.key, finding);
    refused.add(finding);
    await refused.flush();
    return { kind: "retry" };
  }
  const { deleting } = observed.snapshot.swarm;
  const isIdle = deleting || observed.desired.paused;
  const { spec } = observed.swarm;
  const policy = { swarm: object, spec, objects, writer, writes, platform: options.platform };
  const guarded = isIdle ? ensured : await ensureNetworkPolicy(policy);
  if (guarded.kind === "failed") return retryAfter(guarded);
  refused.addResult(guarded, "ExposureRefused", "EnsureExposure");
  // A deletion is audited before it stops the validators, which cannot record it afterwards.
  const canAudit = !deleting || observed.snapshot.pods.some((pod) => !pod.deleting);
  if (observed.genesis && canAudit) await auditUserCommands(context);
  const volumes = { claims: observed.claims, spec, key: run.key, writer, writes };
  const left = deleting ? await applyGatewayRetainPolicy(volumes) : ensured;
  if (left.kind !== "ensured") {
    refused.addResult(left, "VolumesRefused", "ApplyRetainPolicy");
    await refused.flush();
    return retryAfter(left);
  }
  const rest = observed.genesis && !isIdle ? await ensureResources(context, observed, updated, refused) : ensured;
  const performContext = createPerformContext(context, observed, prepared, updated);
  const stopped = await performAll(context, observed, performContext, refused);
  if (stopped) return stopped;
  await refused.flush();
  return rest.kind === "failed" ? retryAfter(rest) : { kind: "again", afterMs: nextRequeueMs(observed, updated) };
}

/** Performs the actions, and stops at the first that fails: the next plan starts from the present state. */
async function performAll(
  context: ReconcileContext,
  observed: ObservedState,
  performContext: PerformContext,
  refused: RefusalCollector,
): Promise<RunResult | undefined> {
  const { run, options } = context;
  for (const action of observed.planned.actions) {
    if (run.signal.aborted) return { kind: "retry" };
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

function createPerformContext(
  { options, run, object, writes }: ReconcileContext,
  observed: ObservedState,
  prepared: Prerequisites,
  updated: StatusUpdate,
): PerformContext {
  const { keys, validators, platform, clock } = options;
  const { spec } = observed.swarm;
  return {
    swarm: updated.object,
    spec,
    snapshot: observed.snapshot,
    genesis: observed.genesis,
    objects: run.objects,
    writer: run.writer,
    writes,
    validators,
    platform,
    operatorKey: prepared.operatorKey,
    institutionKeys: () => keys.institutions(object, institutionsWithoutKeys(spec)),
    recovery: (secret) => keys.recovery(object, secret),
    now: () => clock.wall(),
  };
}

/** BICs of the institutions whose keys the spec leaves out, and `delegateKey` for their delegate. */
const institutionsWithoutKeys = ({ genesis: { institutions, delegate } }: ValidatorSwarmSpec) => [
  ...institutions.flatMap(({ bic, key }) => (key === undefined ? [bic] : [])),
  ...(delegate && delegate.key === undefined ? [delegateKey] : []),
];

/** Time until the next due work that no watch event announces. */
function nextRequeueMs({ planned, checkpoints }: ObservedState, { status }: StatusUpdate): number {
  const awaitsChain =
    status.governance?.transaction?.outcome === "Pending" ? resubmitIntervalMs : Number.POSITIVE_INFINITY;
  return Math.min(planned.requeueAfterMs, checkpoints.plan.requeueAfterMs ?? Number.POSITIVE_INFINITY, awaitsChain);
}
