/** Runs the pod that tries a component's buckets, reads its verdicts, and deletes it. */
import { anySignal } from "../../../lib/async/any-signal.ts";
import { sleep, systemClock } from "../../../operator/kube/clock.ts";
import { pods } from "../../../operator/kube/kinds.ts";
import {
  arrayAt,
  type JsonRecord,
  numberAt,
  pathOf,
  textAt,
} from "../../../operator/kube/object-types-and-accessors.ts";
import type { Check } from "../../../operator/needs/check.ts";
import { decodeOutcome } from "../../../protocol/checkpoint/pod-termination-message.ts";
import { sendRequest } from "../../cluster/api-reads.ts";
import type { ClusterAccess } from "../../cluster/select-api-server.ts";
import type { Trial } from "./trial-pods.ts";

export interface TrialOptions {
  readonly timeoutMs: number;
  /** Ends the wait. The pod is still deleted. */
  readonly signal: AbortSignal;
  readonly onProgress: (sentence: string) => void;
}

const pollMs = 1_000;
/** Reasons of a waiting container that waiting longer will not change. */
const hopeless = ["ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName", "CreateContainerConfigError"];

/** Returns the checks of buckets that were not tried. */
export const untried = ({ buckets }: Pick<Trial, "buckets">, why: string, remedy = ""): readonly Check[] =>
  buckets.map(({ subject }) => ({ subject, result: "unknown", message: `Not tried. ${why}`, remedy }));

export async function runTrial(cluster: ClusterAccess, trial: Trial, options: TrialOptions): Promise<readonly Check[]> {
  const { name } = trial.pod.metadata;
  options.onProgress(`Pod ${name} tries the buckets of ${trial.user}.`);
  // The pod ends by itself even if this program is killed.
  const spec = { ...trial.pod.spec, activeDeadlineSeconds: Math.ceil(options.timeoutMs / 1_000) + 60 };
  const body = { type: "application/json", value: { ...trial.pod, spec } } as const;
  const created = await sendRequest(cluster, { method: "POST", path: pathOf(pods, cluster.namespace), body });
  if (created.kind === "failed" && created.failure.kind === "refused")
    return untried(trial, `Its pod was refused: ${created.failure.message}.`);
  const path = pathOf(pods, cluster.namespace, name);
  // A request without an answer may have created the pod all the same.
  const checks =
    created.kind === "ok"
      ? judge(trial, await awaitEnd(cluster, path, trial, options))
      : untried(trial, `Its pod could not be created: ${created.failure.message}.`);
  const deleted = await sendRequest(cluster, { method: "DELETE", path });
  if (deleted.kind === "ok" || deleted.failure.status === 404) return checks;
  const message = `It could not be deleted: ${deleted.failure.message}.`;
  const remedy = `kubectl delete pod ${name} -n ${cluster.namespace}`;
  return [...checks, { subject: `Pod ${name}`, result: "unknown", message, remedy }];
}

/** Returns the pod's last status. The pod itself may never end, because a service mesh adds containers. */
async function awaitEnd(cluster: ClusterAccess, path: string, { buckets }: Trial, options: TrialOptions) {
  const over = anySignal(options.signal, AbortSignal.timeout(options.timeoutMs));
  let status: JsonRecord = {};
  const isDecided = ({ container }: Trial["buckets"][number]) => {
    const { terminated, waiting } = stateOf(status, container);
    return terminated !== undefined || hopeless.includes(textAt(waiting, "reason"));
  };
  while (!over.aborted) {
    const answer = await sendRequest(cluster, { method: "GET", path });
    if (answer.kind === "ok") status = Object(answer.body["status"]);
    else if (answer.failure.status === 404 || answer.failure.status === 403) return { message: answer.failure.message };
    if (buckets.every(isDecided) || textAt(status, "phase") === "Failed") break;
    await sleep(systemClock, pollMs, over);
  }
  return status;
}

function stateOf(status: JsonRecord, container: string): { readonly terminated?: unknown; readonly waiting?: unknown } {
  const found = arrayAt(status, "containerStatuses").find((each) => textAt(each, "name") === container);
  return Object(Object(found).state);
}

function judge({ buckets }: Trial, status: JsonRecord): readonly Check[] {
  return buckets.flatMap((bucket): readonly Check[] => {
    const { subject, container } = bucket;
    const { terminated, waiting } = stateOf(status, container);
    const said = textAt(terminated, "message");
    const outcome = decodeOutcome(said);
    if (outcome?.failure) {
      const remedy = "Check the bucket, its role or credentials, spec.outgoing, and the namespace's NetworkPolicies.";
      return [{ subject, result: "wrong", message: toSentence(outcome.failure.message), remedy }];
    }
    if (outcome && numberAt(terminated, "exitCode") === 0)
      return [{ subject, result: "ok", message: "It does all that is asked of it.", remedy: "" }];
    const unscheduled = arrayAt(status, "conditions").find((each) => textAt(each, "type") === "PodScheduled");
    const messages = [terminated, waiting, unscheduled, status].map((each) => textAt(each, "message"));
    const reasons = [terminated, waiting].map((each) => textAt(each, "reason"));
    const why = [...messages, ...reasons].find(Boolean)?.trim().slice(-500) ?? "the wait is over";
    const remedy = "See the pod's events with `kubectl events`, or raise --timeout.";
    return untried({ buckets: [bucket] }, `Its pod gave no verdict: ${why.replace(/\.$/, "")}.`, remedy);
  });
}

/** A store's errors begin with the bucket's name, which the check's subject has already. */
function toSentence(error: string): string {
  const text = error.replace(/^bucket \S+: /, "").replace(/^bucket \S+ /, "it ");
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}${/[.?]$/.test(text) ? "" : "."}`;
}
