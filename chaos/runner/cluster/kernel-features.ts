/** Finds kernel features that a cluster's nodes lack: Chaos Mesh would retry such a fault for ever. */
import { PassThrough } from "node:stream";
import { Exec, type KubeConfig, type V1Status } from "@kubernetes/client-node";
import type { ApiClient } from "../../../operator/kube/api-client.ts";
import { pods as podKind } from "../../../operator/kube/kinds.ts";
import { listPages } from "../../../operator/kube/list-pages.ts";
import { type StoredObject, textAt } from "../../../operator/kube/object-types-and-accessors.ts";
import type { Fault } from "../steps.ts";

/** Arguments of `tc` that need the same feature as a NetworkChaos, by its action. */
const netem = ["netem", "delay", "1ms"];
const disciplines: Readonly<Record<string, readonly string[]>> = {
  ...{ netem, delay: netem, loss: netem, duplicate: netem, corrupt: netem },
  bandwidth: ["tbf", "rate", "1mbit", "burst", "32kbit", "latency", "1ms"],
};
const deadlineMs = 10_000;

/**
 * Runs `tc` in Chaos Mesh's daemons on the nodes of these pods, each in a temporary network namespace. Returns a
 * message for each node that lacks the feature.
 */
export async function checkKernelFeatures(
  { api, config }: { readonly api: ApiClient; readonly config: KubeConfig },
  { kind, spec }: Fault,
  pods: readonly StoredObject[],
): Promise<readonly string[]> {
  const discipline = kind === "NetworkChaos" ? disciplines[textAt(spec, "action")] : undefined;
  if (!discipline) return [];
  const nodes = new Set(pods.map((pod) => textAt(pod["spec"], "nodeName")));
  const selection = { kind: podKind, labelSelector: "app.kubernetes.io/component=chaos-daemon" };
  const { signal } = new AbortController();
  const listed = await listPages({ api, selection, pageSize: 500, deadlineMs, signal });
  if (listed.kind === "failed") return [`the daemons of Chaos Mesh cannot be listed: ${listed.failure.message}`];
  const daemons = listed.objects.filter((pod) => nodes.has(textAt(pod["spec"], "nodeName")));
  const probe = ["unshare", "--net", "tc", "qdisc", "add", "dev", "lo", "root", ...discipline];
  const answers = daemons.map(async ({ metadata, spec }) => {
    const failure = await execInDaemon(new Exec(config), metadata, probe);
    return failure === "" ? [] : [`no ${discipline[0]} on ${textAt(spec, "nodeName")}: ${failure}`];
  });
  return (await Promise.all(answers)).flat();
}

/** Returns "" when the command succeeds, otherwise its output. */
async function execInDaemon(exec: Exec, pod: StoredObject["metadata"], command: readonly string[]): Promise<string> {
  const { promise, resolve } = Promise.withResolvers<V1Status>();
  const output = new PassThrough();
  let captured = "";
  output.on("data", (piece: Buffer) => {
    captured += piece;
  });
  const { namespace = "", name } = pod;
  const failed = ({ message }: { readonly message: string }) => resolve({ status: "Failure", message });
  exec.exec(namespace, name, "chaos-daemon", [...command], output, output, null, false, resolve).then((connection) => {
    connection.onclose = () => failed({ message: "the connection closed" });
  }, failed);
  const { status, message = "" } = await promise;
  return status === "Success" ? "" : captured.trim() || message;
}
