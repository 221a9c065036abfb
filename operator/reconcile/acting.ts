/** The end of a visit: applies what needs no plan, and performs the plan's actions in order. */
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { keepPolicy } from "../apply/exposure.ts";
import { kept } from "../apply/gateways.ts";
import { type PerformContext, perform } from "../apply/perform.ts";
import { leaveGatewayVolumes } from "../apply/volumes.ts";
import type { RunResult } from "../kube/work-queue.ts";
import { delegateKey } from "../objects/names.ts";
import { handInAgainMs } from "../observe/handed-in.ts";
import { phrase } from "../plan/explain.ts";
import { keepRest } from "./keeping.ts";
import { noteOrders } from "./ordering.ts";
import type { Prepared } from "./preparing.ts";
import type { Scene } from "./scene.ts";
import { createRefused, type Refused, type Told, tellAction } from "./telling.ts";
import { failure, type Visit } from "./visit.ts";

export async function act(visit: Visit, scene: Scene, prepared: Prepared, told: Told): Promise<RunResult> {
  const { options, run, object, writes } = visit;
  const { objects, writer } = run;
  const refused = createRefused(visit, scene, told);
  for (const { reason, message } of prepared.lacks) refused.addKept({ kind: "refused", message }, reason, "Prepare");
  // Without its record no pod of the revision can be made.
  if (prepared.recorded.kind === "refused") {
    const finding = { reason: "RevisionNotRecorded", message: prepared.recorded.message };
    visit.onProblem(run.key, finding);
    refused.add(finding);
    await refused.tell();
    return { kind: "retry" };
  }
  const { deleting } = scene.snapshot.swarm;
  const isIdle = deleting || scene.desired.paused;
  const { spec } = scene.swarm;
  const policy = { swarm: object, spec, objects, writer, writes, platform: options.platform };
  const guarded = isIdle ? kept : await keepPolicy(policy);
  if (guarded.kind === "failed") return failure(guarded);
  refused.addKept(guarded, "ExposureRefused", "KeepExposure");
  // A deletion is recorded before it ends the validators, which nobody can ask afterwards.
  const canNote = !deleting || scene.snapshot.pods.some((pod) => !pod.deleting);
  if (scene.genesis && canNote) await noteOrders(visit);
  const volumes = { claims: scene.claims, spec, key: run.key, writer, writes };
  const left = deleting ? await leaveGatewayVolumes(volumes) : kept;
  if (left.kind !== "kept") {
    refused.addKept(left, "VolumesRefused", "LeaveVolumes");
    await refused.tell();
    return failure(left);
  }
  const rest = scene.genesis && !isIdle ? await keepRest(visit, scene, told, refused) : kept;
  const stopped = await performAll(visit, scene, contextOf(visit, scene, prepared, told), refused);
  if (stopped) return stopped;
  await refused.tell();
  return rest.kind === "failed" ? failure(rest) : { kind: "again", afterMs: nextVisit(scene, told) };
}

/** Performs the actions, and stops at the first that fails: the next plan starts from the present state. */
async function performAll(
  visit: Visit,
  scene: Scene,
  context: PerformContext,
  refused: Refused,
): Promise<RunResult | undefined> {
  const { run, options } = visit;
  for (const action of scene.planned.actions) {
    if (run.signal.aborted) return { kind: "retry" };
    const result = await perform(action, context);
    options.onAction?.(run.key, action, result);
    if (result.kind === "done") {
      tellAction(visit, "Normal", action, action.message);
      continue;
    }
    if (result.kind === "refused") {
      tellAction(visit, "Warning", action, `${action.message} Refused: ${result.message}`);
      refused.add({ reason: "Refused", message: `Refused: ${phrase(action)}: ${result.message}` });
    }
    await refused.tell();
    return failure(result);
  }
  return undefined;
}

function contextOf(
  { options, run, object, writes }: Visit,
  scene: Scene,
  prepared: Prepared,
  told: Told,
): PerformContext {
  const { keys, validators, platform, clock } = options;
  const { spec } = scene.swarm;
  return {
    swarm: told.object,
    spec,
    snapshot: scene.snapshot,
    genesis: scene.genesis,
    objects: run.objects,
    writer: run.writer,
    writes,
    validators,
    platform,
    operatorKey: prepared.operatorKey,
    institutionKeys: () => keys.institutions(object, keyless(spec)),
    recovery: (secret) => keys.recovery(object, secret),
    now: () => clock.wall(),
  };
}

/** BICs of the institutions whose keys the spec leaves out, and `delegateKey` for their delegate. */
const keyless = ({ genesis: { institutions, delegate } }: ValidatorSwarmSpec) => [
  ...institutions.flatMap(({ bic, key }) => (key === undefined ? [bic] : [])),
  ...(delegate && delegate.key === undefined ? [delegateKey] : []),
];

/** ms until the next thing is due that no event announces. */
function nextVisit({ planned, checkpoints }: Scene, { status }: Told): number {
  const awaitsChain = status.governance?.transaction?.outcome === "Pending" ? handInAgainMs : Number.POSITIVE_INFINITY;
  return Math.min(planned.requeueAfter, checkpoints.plan.requeueAfter ?? Number.POSITIVE_INFINITY, awaitsChain);
}
