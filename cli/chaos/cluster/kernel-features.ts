/** Finds kernel features that a cluster's nodes lack: Chaos Mesh would retry such a fault for ever. */

import { tryParseJson } from "../../../lib/json.ts";
import { pods as podKind } from "../../../operator/kube/kinds.ts";
import { listPages } from "../../../operator/kube/list-pages.ts";
import { pathOf, type StoredObject, textAt } from "../../../operator/kube/object-types-and-accessors.ts";
import { openChannel } from "../../cluster/pod-channel.ts";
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

/** The streams before this one are the command's input, output and errors. */
const statusStream = 3;
const maxOutputLength = 4_096;

/** Returns "" when the command succeeds or is forbidden, otherwise its output. */
async function execInDaemon(
  config: ClusterAccess["config"],
  { namespace, name }: StoredObject["metadata"],
  command: readonly string[],
): Promise<string> {
  const query = new URLSearchParams({ container: "chaos-daemon", stdout: "true", stderr: "true" });
  for (const word of command) query.append("command", word);
  const opened = await openChannel(config, `${pathOf(podKind, namespace, name, "exec")}?${query}`);
  if (opened.kind === "failed") return opened.failure.status === 403 ? "" : opened.failure.message;
  const { channel } = opened;
  const timer = setTimeout(() => channel.destroy(new Error("it does not end")), deadlineMs);
  let output = "";
  try {
    for await (const message of channel as AsyncIterable<Buffer>) {
      const text = message.subarray(1).toString();
      if (message[0] !== statusStream) output = (output + text).slice(0, maxOutputLength);
      else if (text !== "") {
        const status = tryParseJson(text);
        return textAt(status, "status") === "Success" ? "" : output.trim() || textAt(status, "message") || text;
      }
    }
    return "the connection closed";
  } catch (error) {
    return (error as Error).message;
  } finally {
    clearTimeout(timer);
    channel.destroy();
  }
}
