/**
 * A kubelet that starts nothing. It reports every pod as running and ready, and every deleted one as ended; it reports
 * the pods of every Deployment and StatefulSet as available without creating any. An image with the tag `missing`
 * cannot be pulled.
 */
import type { ApiClient } from "../kube/api-client.ts";
import { systemClock } from "../kube/clock.ts";
import { deployments, persistentVolumeClaims, pods, statefulSets } from "../kube/kinds.ts";
import { startListWatch } from "../kube/list-watch.ts";
import { arrayAt, type Kind, numberAt, pathOf, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";

/** Acts for every node of the cluster until the signal is aborted. */
export function startModelKubelet(api: ApiClient, signal: AbortSignal): { readonly done: Promise<void> } {
  const watch = (kind: Kind, act: (object: StoredObject) => void) =>
    startListWatch({
      api,
      clock: systemClock,
      random: Math.random,
      signal,
      selection: { kind, namespace: undefined },
      onChange: (change) => {
        if (change.kind !== "deleted") act(change.object);
      },
    }).done;
  const patch = (kind: Kind, { metadata }: StoredObject, value: unknown, subresource?: "status") =>
    void api.request({
      method: "PATCH",
      path: pathOf(kind, metadata.namespace, metadata.name, subresource),
      body: { type: "application/merge-patch+json", value },
      signal,
      deadlineMs: 5_000,
    });
  const endGracePeriod = ({ metadata: { namespace, name, uid } }: StoredObject) =>
    void api.request({
      method: "DELETE",
      path: pathOf(pods, namespace, name),
      body: { type: "application/json", value: { gracePeriodSeconds: 0, preconditions: { uid } } },
      signal,
      deadlineMs: 5_000,
    });

  const pod = (object: StoredObject) => {
    const { metadata, spec, status } = object;
    const names = arrayAt(spec, "containers").map((container) => textAt(container, "name"));
    const deleting = metadata.deletionTimestamp !== undefined;
    const isMissing = lacksImage(spec);
    const phase = deleting ? "Succeeded" : isMissing ? "Pending" : "Running";
    if (textAt(spec, "nodeName") === "") {
      if (!deleting) patch(pods, object, { spec: { nodeName: "model" } });
      return;
    }
    if (textAt(status, "phase") === phase) {
      if (deleting) endGracePeriod(object);
      return;
    }
    const ready = phase === "Running";
    const waiting = isMissing ? { waiting: { reason: "ImagePullBackOff" } } : { running: {} };
    const state = deleting ? { terminated: { exitCode: 0 } } : waiting;
    const conditions = [{ type: "Ready", status: ready ? "True" : "False" }];
    const containerStatuses = names.map((name) => ({ name, ready, restartCount: 0, image: "", imageID: "", state }));
    patch(pods, object, { status: { phase, podIP: "127.0.0.1", conditions, containerStatuses } }, "status");
  };
  const claim = (object: StoredObject) => {
    if (["", "Pending"].includes(textAt(object["status"], "phase")))
      patch(persistentVolumeClaims, object, { status: { phase: "Bound" } }, "status");
  };
  const replicated = (kind: Kind) => (object: StoredObject) => {
    const { generation: observedGeneration = 0 } = object.metadata;
    const replicas = numberAt(object["spec"], "replicas") ?? 1;
    const known = object["status"];
    if (numberAt(known, "observedGeneration") === observedGeneration && numberAt(known, "replicas") === replicas)
      return;
    const availableReplicas = lacksImage(Object(object["spec"]).template.spec) ? 0 : replicas;
    const status = {
      observedGeneration,
      replicas,
      updatedReplicas: replicas,
      readyReplicas: availableReplicas,
      availableReplicas,
    };
    patch(kind, object, { status }, "status");
  };
  const workloads = [deployments, statefulSets].map((kind) => watch(kind, replicated(kind)));
  const watches = [watch(pods, pod), watch(persistentVolumeClaims, claim), ...workloads];
  return { done: Promise.all(watches).then(() => {}) };
}

const lacksImage = (podSpec: unknown) =>
  arrayAt(podSpec, "containers").some((container) => textAt(container, "image").endsWith(":missing"));
