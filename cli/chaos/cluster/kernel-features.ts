/** Finds kernel features that a cluster's nodes lack: Chaos Mesh would retry such a fault for ever. */

import { Writable } from "node:stream";
import type { V1Status } from "@kubernetes/client-node";
import { loadFromLibrary } from "../../../operator/kube/client-library.ts";
import { pods as podKind } from "../../../operator/kube/kinds.ts";
import { listPages } from "../../../operator/kube/list-pages.ts";
import { type StoredObject, textAt } from "../../../operator/kube/object-types-and-accessors.ts";
import { noKubeConfig, openChannel } from "../../cluster/pod-channel.ts";
import type { ClusterAccess } from "../../cluster/select-api-server.ts";
import type { Fault } from "../experiment/steps.ts";

/** Arguments of `tc` that need the same feature as a NetworkChaos, by its action. */
const netem = ["netem", "delay", "1ms"];
const disciplines: Readonly<Record<string, readonly string[]>> = {
  netem,
  delay: netem,
  loss: netem,
  duplicate: netem,
  corrupt: netem,
  bandwidth: ["tbf", "rate", "1mbit", "burst", "32kbit", "latency", "1ms"],
};
const deadlineMs = 10_000;

/**
 * Runs `tc` in Chaos Mesh's daemons on the nodes of these pods, each in a temporary network namespace. Returns a
 * message for each node that lacks the feature. A user who may not look there finds out when the fault is injected.
 */
export async function checkKernelFeatures(
  { api, config }: ClusterAccess,
  { kind, spec }: Fault,
  pods: readonly StoredObject[],
): Promise<readonly string[]> {
  const discipline = kind === "NetworkChaos" ? disciplines[textAt(spec, "action")] : undefined;
  if (!discipline) return [];
  const nodes = new Set(pods.map((pod) => textAt(pod["spec"], "nodeName")));
  const selection = { kind: podKind, labelSelector: "app.kubernetes.io/component=chaos-daemon" };
  const { signal } = new AbortController();
  const listed = await listPages({ api, selection, pageSize: 500, deadlineMs, signal });
  if (listed.kind === "failed" && listed.failure.status === 403) return [];
  if (listed.kind === "failed") return [`the daemons of Chaos Mesh cannot be listed: ${listed.failure.message}`];
  const daemons = listed.objects.filter((pod) => nodes.has(textAt(pod["spec"], "nodeName")));
  const probe = ["unshare", "--net", "tc", "qdisc", "add", "dev", "lo", "root", ...discipline];
  const answers = daemons.map(async ({ metadata, spec }) => {
    const failure = await execInDaemon(config, metadata, probe);
    return failure === "" ? [] : [`no ${discipline[0]} on ${textAt(spec, "nodeName")}: ${failure}`];
  });
  return (await Promise.all(answers)).flat();
}

const maxOutputLength = 4_096;

/** Returns "" when the command succeeds or is forbidden, otherwise its output. */
export async function execInDaemon(
  config: ClusterAccess["config"],
  { namespace = "", name }: Pick<StoredObject["metadata"], "namespace" | "name">,
  command: readonly string[],
): Promise<string> {
  const { Exec } = await loadFromLibrary(() => import("@kubernetes/client-node/dist/exec.js"));
  let output = "";
  let status: V1Status | undefined;
  const sink = new Writable({
    write(bytes: Buffer, _, done) {
      output = (output + bytes.toString()).slice(0, maxOutputLength);
      done();
    },
  });
  const opened = await openChannel(config, (handler) =>
    new Exec(noKubeConfig, handler).exec(
      namespace,
      name,
      "chaos-daemon",
      [...command],
      sink,
      sink,
      null,
      false,
      (end) => {
        status = end;
      },
    ),
  );
  if (opened.kind === "failed") return opened.failure.status === 403 ? "" : opened.failure.message;
  const timer = setTimeout(() => opened.webSocket.emit("error", new Error("it does not end")), deadlineMs);
  const error = await opened.closed;
  clearTimeout(timer);
  if (!status) return error?.message ?? "the connection closed";
  return status.status === "Success" ? "" : output.trim() || status.message || JSON.stringify(status);
}
