/** Prerequisites of a reconcile's writes: keys, certificates, all that the spec names, and the revision record. */
import { patienceMs } from "../api/progress.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { sameJson } from "../apply/compare.ts";
import { type EnsureResult, ensured } from "../apply/ensure-result.ts";
import type { KeyRequest, KeyResult, Keys } from "../apply/read-key-secrets.ts";
import { quoteAll } from "../apply/rejected-request-tracker.ts";
import { recordRevision } from "../apply/revisions.ts";
import type { Finding } from "../apply/status-writer.ts";
import { pods } from "../kube/kinds.ts";
import type { ObjectId } from "../kube/object-types-and-accessors.ts";
import type { RunResult } from "../kube/work-queue.ts";
import { withServedZones } from "../objects/archiver.ts";
import { operatorKeySecret } from "../objects/names.ts";
import type { RouteReader } from "../observe/outgoing-route.ts";
import type { SampleWatch } from "../observe/validator-client-interface.ts";
import type { SamplingRequest } from "../plan/rollout/canary.ts";
import { startingAnchor } from "../sites/anchor.ts";
import { applyContextOf, type ReconcileContext, reportBlocked, retryAfter } from "./context.ts";
import type { ObservedState } from "./observe-and-plan.ts";
import { withInstitutions } from "./permitted-gateways.ts";
import { connectivityOf } from "./site.ts";

/** Delay before a missing Secret is read again; Secrets are not watched. */
const keyMissingMs = 5_000;

export interface Prerequisites {
  readonly kind: "prepared";
  readonly operatorKey: KeyResult;
  /** Missing prerequisites that do not stop a running swarm. */
  readonly missing: readonly Finding[];
  /** Whether the present revision is on record, so that its pods can be made. */
  readonly recorded: EnsureResult;
  /** Whether the certificates are up to date. */
  readonly certified: EnsureResult;
}

export interface OperatorKeys {
  /** Returns the operator's key; reads it again when it is to sign, because Secrets are not watched. */
  readonly of: (id: ObjectId, request: KeyRequest, signs: boolean) => Promise<KeyResult>;
  readonly forget: (id: ObjectId) => void;
}

/** Caches the key that was last read for each swarm. */
export function createOperatorKeys(keys: Keys): OperatorKeys {
  const known = new Map<ObjectId, { readonly version: string; readonly result: KeyResult }>();
  return {
    async of(id, request, signs) {
      const { uid, generation } = request.swarm.metadata;
      // Reading trial keys also updates the labels of their Secrets, which follow the spec.
      const version = request.spec.trialKeys ? `${uid} ${generation}` : uid;
      const before = known.get(id);
      if (!signs && before?.version === version && before.result.kind === "ok") return before.result;
      const result = await keys.operator(request);
      known.set(id, { version, result });
      return result;
    },
    forget: (id) => void known.delete(id),
  };
}

export async function ensurePrerequisites(
  context: ReconcileContext,
  observed: ObservedState,
  keys: OperatorKeys,
): Promise<Prerequisites | RunResult> {
  const { options, run, object } = context;
  const { id, writer } = run;
  const { spec } = observed.swarm;
  const { deleting } = observed.snapshot.swarm;
  const signs =
    observed.planned.card !== undefined ||
    observed.planned.actions.some(({ kind }) => kind === "write-genesis" || kind === "submit-governance");
  const operatorKey = await keys.of(id, { swarm: object, spec, hasChain: observed.genesis !== undefined }, signs);
  const missing: Finding[] = [];
  // Deleting a swarm needs no signature.
  if (operatorKey.kind === "missing" && !deleting) missing.push({ reason: "KeyMissing", message: operatorKey.reason });
  const archived = withServedZones(spec, observed.permitted.institutions);
  // Certificates come before the pods and requests that use them. A paused swarm gets them too, because that disturbs
  // no pod.
  const running = context.run.objects.childrenOf(pods, context.run.id);
  const certified =
    deleting || !options.certificates ? ensured : await options.certificates.ensure(object, archived, writer, running);
  if (certified.kind === "failed" && !observed.genesis) return retryAfter(certified);
  if (certified.kind === "refused") missing.push({ reason: "CertificateMissing", message: certified.message });
  const { wrappingKey } = observed.snapshot;
  if (wrappingKey?.kind === "unknown" && !observed.genesis) return { kind: "retry" };
  if (wrappingKey?.kind === "missing") missing.push({ reason: "WrappingKeyMissing", message: wrappingKey.message });
  if (!deleting) missing.push(...(await findUnmetNeeds(context, observed, operatorKey, signs)));
  // Founding is final, so it waits for everything. A running swarm is repaired all the same: its certificates serve
  // until they expire, and its pods come back without a signature.
  if (missing[0] && !observed.genesis)
    return awaitPrerequisites(context, { reason: missing[0].reason, message: quoteAll(missing) });
  // An operator that has just started has planned without its authority, which belongs on the card.
  if (observed.planned.card && !sameJson(connectivityOf(context, observed), observed.snapshot.connectivity))
    return { kind: "again", afterMs: 0 };
  if (operatorKey.kind === "ok") subscribe(context, observed, operatorKey);
  const unreachable = deleting ? undefined : diagnoseUnreachable(context, observed);
  if (unreachable) missing.push(unreachable);
  const recorded = deleting ? ensured : await recordRevision(applyContextOf(context, spec));
  return { kind: "prepared", operatorKey, missing, recorded, certified };
}

/** Checks all that the spec names, except the Secrets that have been reported in words of their own. */
async function findUnmetNeeds(
  { options, run, object }: ReconcileContext,
  { swarm: { spec }, genesis, directory, snapshot, permitted }: ObservedState,
  operatorKey: KeyResult,
  signs: boolean,
): Promise<readonly Finding[]> {
  const { needs, validators, platform } = options;
  if (!needs) return [];
  const { name } = object.metadata;
  const readChain = async () => ({
    // Only the proven key counts, because the one in the genesis may have been replaced since.
    operatorKey: validators.directory?.(run.id)?.sites.find((site) => site.name === name)?.operator,
    institutionKeys: (await validators.institutionKeys?.(run.id)) ?? new Map(),
    directory,
  });
  const reported = [
    operatorKey.kind === "missing" ? (spec.authority.keySecretName ?? operatorKeySecret(name)) : [],
    snapshot.wrappingKey?.kind === "missing" ? (spec.storage.wrappingKeySecretName ?? []) : [],
  ].flat();
  // The next gateway mounts the Secrets of a held entry, which the spec may no longer name.
  const served = withInstitutions(spec, permitted.institutions);
  const request = { swarm: object, spec: served, platform, readChain: genesis && readChain, reported };
  return needs.findUnmet({ ...request, mustBeFresh: signs && !genesis });
}

/**
 * Says why no validator answers the operator though pods are ready: a certificate has expired, or a port is closed.
 * Kubelets ask another port, so nothing else shows it.
 */
function diagnoseUnreachable({ options, run }: ReconcileContext, { snapshot }: ObservedState): Finding | undefined {
  if (snapshot.reports.length > 0) return undefined;
  const errors = snapshot.pods.flatMap(({ name, ready }) => {
    const error = ready ? options.validators.lastError(run.id, name) : "";
    return error === "" ? [] : [`${name}: ${error}.`];
  });
  if (!errors[0]) return undefined;
  const message = `No validator answers the operator, though their pods are ready. Check network policies and certificates. ${errors[0]}`;
  return { reason: "ValidatorsUnreachable", message };
}

async function awaitPrerequisites(context: ReconcileContext, finding: Finding): Promise<RunResult> {
  const reported = await reportBlocked(context, finding, patienceMs.refusal);
  return reported.kind === "done" ? { kind: "again", afterMs: keyMissingMs } : reported;
}

/** Subscribes the validator clients to these targets for later reconciles. */
function subscribe(
  { options, run, object }: ReconcileContext,
  observed: ObservedState,
  { key }: Extract<KeyResult, { kind: "ok" }>,
): void {
  const { lock } = observed.snapshot;
  const { watch } = observed.planned;
  options.validators.follow(run.id, {
    targets: observed.targets,
    genesis: observed.genesis,
    directory: observed.directory,
    anchor: startingAnchor({ run, object }),
    key,
    transaction: lock?.submittedAt === undefined ? undefined : lock.transaction,
    watch: watch && sampleWatch(watch, observed.swarm.spec, options.routeOf, object.metadata.namespace),
  });
}

/** Prometheus takes one sample per scrape, and a shorter window would hold none. */
function sampleWatch(
  { every }: SamplingRequest,
  { monitoring, outgoing }: ValidatorSwarmSpec,
  routeOf: RouteReader | undefined,
  namespace = "default",
): SampleWatch {
  const { prometheus } = monitoring;
  if (!prometheus) return { every, prometheus };
  const { url, scrapeIntervalSeconds } = prometheus;
  const route = outgoing &&
    routeOf && { name: JSON.stringify(outgoing), read: (signal: AbortSignal) => routeOf(namespace, outgoing, signal) };
  return {
    every: Math.max(every, 2_000 * scrapeIntervalSeconds),
    prometheus: { url, namespace, ...(route && { route }) },
  };
}
