/** Prepares a visit's writes: the operator's key, certificates and the record of the revision have to exist first. */
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { type Kept, kept } from "../apply/gateways.ts";
import type { KeyResult, Keys } from "../apply/keys.ts";
import { recordRevision } from "../apply/revisions.ts";
import type { Finding } from "../apply/status-writes.ts";
import type { ObjectKey, StoredObject } from "../kube/objects.ts";
import type { RunResult } from "../kube/work-queue.ts";
import type { SampleWatch } from "../observe/validators.ts";
import type { Watch } from "../plan/canary.ts";
import type { Scene } from "./scene.ts";
import { failure, report, type Visit } from "./visit.ts";

/** Pause before a missing Secret is read again, ms; Secrets are not watched. */
const keyMissingMs = 5_000;

export interface Prepared {
  readonly kind: "prepared";
  readonly operatorKey: KeyResult;
  /** What a running swarm goes on without for now. */
  readonly lacks: readonly Finding[];
  /** Whether the present revision is on record, so that its pods can be made. */
  readonly recorded: Exclude<Kept, { readonly kind: "failed" }>;
}

export interface OperatorKeys {
  /** Returns the operator's key; reads it again when it is to sign, because Secrets are not watched. */
  readonly of: (key: ObjectKey, swarm: StoredObject, spec: ValidatorSwarmSpec, signs: boolean) => Promise<KeyResult>;
  readonly forget: (key: ObjectKey) => void;
}

/** Caches the key that was last read for each swarm. */
export function createOperatorKeys(keys: Keys): OperatorKeys {
  const known = new Map<ObjectKey, { readonly uid: string; readonly result: KeyResult }>();
  return {
    async of(key, swarm, spec, signs) {
      const { uid } = swarm.metadata;
      const before = known.get(key);
      if (!signs && before?.uid === uid && before.result.kind === "ok") return before.result;
      const result = await keys.operator(swarm, spec);
      known.set(key, { uid, result });
      return result;
    },
    forget: (key) => void known.delete(key),
  };
}

export async function prepare(visit: Visit, scene: Scene, keys: OperatorKeys): Promise<Prepared | RunResult> {
  const { options, run, object, writes } = visit;
  const { key, objects, writer } = run;
  const { spec } = scene.swarm;
  const { deleting } = scene.snapshot.swarm;
  const signs = scene.planned.actions.some(({ kind }) => kind === "write-genesis" || kind === "submit-governance");
  const operatorKey = await keys.of(key, object, spec, signs);
  const lacks: Finding[] = [];
  // Deleting a swarm needs no signature.
  if (operatorKey.kind === "missing" && !deleting) lacks.push({ reason: "KeyMissing", message: operatorKey.reason });
  // Certificates come before the pods and requests that use them. A paused swarm gets them too, because that disturbs
  // no pod.
  const certified = deleting ? kept : await options.certificates?.keep(object, spec, writer);
  if (certified?.kind === "failed") return failure(certified);
  if (certified?.kind === "refused") lacks.push({ reason: "CertificateMissing", message: certified.message });
  // A running swarm has certificates that serve until they expire, and its pods come back without a signature.
  if (lacks[0] && !scene.genesis) return awaitSecret(visit, lacks[0]);
  if (operatorKey.kind === "ok") follow(visit, scene, operatorKey);
  const silence = deleting ? undefined : silenceOf(visit, scene);
  if (silence) lacks.push(silence);
  const recorded = deleting ? kept : await recordRevision({ swarm: object, spec, objects, writer, writes });
  if (recorded.kind === "failed") return failure(recorded);
  return { kind: "prepared", operatorKey, lacks, recorded };
}

/**
 * Says why no validator answers the operator though pods are ready: a certificate has expired, or a port is closed.
 * Kubelets ask another port, so nothing else shows it.
 */
function silenceOf({ options, run }: Visit, { snapshot }: Scene): Finding | undefined {
  if (snapshot.reports.length > 0) return undefined;
  const troubles = snapshot.pods.flatMap(({ name, ready }) => {
    const trouble = ready ? options.validators.trouble(run.key, name) : "";
    return trouble === "" ? [] : [`${name}: ${trouble}.`];
  });
  if (!troubles[0]) return undefined;
  const message = `No validator answers the operator, though their pods are ready. ${troubles[0]}`;
  return { reason: "ValidatorsSilent", message };
}

async function awaitSecret(visit: Visit, finding: Finding): Promise<RunResult> {
  const reported = await report(visit, finding);
  return reported.kind === "done" ? { kind: "again", afterMs: keyMissingMs } : reported;
}

/** Makes the validators' client poll these targets for the next visits. */
function follow({ options, run, object }: Visit, scene: Scene, { key }: Extract<KeyResult, { kind: "ok" }>): void {
  const { permit } = scene.snapshot;
  const { watch } = scene.planned;
  options.validators.follow(run.key, {
    targets: scene.targets,
    genesis: scene.genesis,
    key,
    transaction: permit?.submittedAt === undefined ? undefined : permit.transaction,
    watch: watch && sampleWatch(watch, scene.swarm.spec, object.metadata.namespace),
  });
}

/** Prometheus takes one sample per scrape, and a shorter window would hold none. */
function sampleWatch({ every }: Watch, { monitoring }: ValidatorSwarmSpec, namespace = "default"): SampleWatch {
  const { prometheus } = monitoring;
  if (!prometheus) return { every, prometheus };
  const { url, scrapeIntervalSeconds } = prometheus;
  return { every: Math.max(every, 2_000 * scrapeIntervalSeconds), prometheus: { url, namespace } };
}
