/** Reads the logs of a swarm's pods. */
import type { StreamItem } from "../../operator/kube/api-client.ts";
import { pods } from "../../operator/kube/kinds.ts";
import { pathOf, type StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import { mainContainerName } from "../../operator/objects/containers.ts";
import type { TargetSwarm } from "./target-swarm.ts";

const requestTimeoutMs = 60_000;
/** A healthy pod may log nothing for a whole experiment. */
const followIdleMs = 3_600_000;

/** Returns the lines of the pod's whole log that match. Rejects if it cannot be read. */
export async function readLogLines(
  subject: TargetSwarm,
  pod: StoredObject,
  pattern: RegExp,
): Promise<readonly string[]> {
  const { signal } = new AbortController();
  const found: string[] = [];
  for await (const line of await openLog(subject, pod, {}, requestTimeoutMs, signal))
    if (pattern.test(line)) found.push(line);
  return found;
}

/** Returns the lines that the pod's container logs from now on. Rejects, or throws later, if they cannot be read. */
export const followLog = (subject: TargetSwarm, pod: StoredObject, signal: AbortSignal) =>
  openLog(subject, pod, { follow: true, tailLines: 0 }, followIdleMs, signal);

async function openLog(
  { api, namespace }: TargetSwarm,
  pod: StoredObject,
  range: { readonly follow?: boolean; readonly tailLines?: number },
  idleMs: number,
  signal: AbortSignal,
): Promise<AsyncIterable<string>> {
  const { name } = pod.metadata;
  const path = pathOf(pods, namespace, name, "log");
  // A service mesh may have added containers.
  const query = { container: mainContainerName(pod), ...range };
  const answer = await api.stream({ method: "GET", path, query, signal, deadlineMs: requestTimeoutMs, idleMs });
  if (answer.kind === "failed") throw new Error(`the log of ${name} cannot be read: ${answer.failure.message}`);
  return linesOf(name, answer.items);
}

async function* linesOf(pod: string, items: AsyncIterable<StreamItem>): AsyncGenerator<string> {
  for await (const item of items) {
    // The rest of the log may hold the evidence.
    if (item.kind === "failed") throw new Error(`the log of ${pod} breaks off: ${item.failure.message}`);
    if (item.kind === "line") yield item.text;
  }
}
