/** Reads the logs of a swarm's validators. */
import { pods } from "../../operator/kube/kinds.ts";
import { pathOf } from "../../operator/kube/object-types-and-accessors.ts";
import { containerOfComponent } from "../../operator/objects/names.ts";
import type { TargetSwarm } from "./target-swarm.ts";

const requestTimeoutMs = 60_000;

/** Returns the lines of the pod's whole log that match. Rejects if it cannot be read. */
export async function readLogLines(
  { api, namespace }: TargetSwarm,
  pod: string,
  pattern: RegExp,
): Promise<readonly string[]> {
  const { signal } = new AbortController();
  const path = pathOf(pods, namespace, pod, "log");
  // A service mesh may have added containers.
  const query = { container: containerOfComponent.validator };
  const timeouts = { deadlineMs: requestTimeoutMs, idleMs: requestTimeoutMs };
  const answer = await api.stream({ method: "GET", path, query, signal, ...timeouts });
  if (answer.kind === "failed") throw new Error(`the log of ${pod} cannot be read: ${answer.failure.message}`);
  const found: string[] = [];
  for await (const item of answer.items) {
    // The rest of the log may hold the evidence.
    if (item.kind === "failed") throw new Error(`the log of ${pod} breaks off: ${item.failure.message}`);
    if (item.kind === "line" && pattern.test(item.text)) found.push(item.text);
  }
  return found;
}

/** A log line with which a validator reports a fault: its time, and its event. */
const symptom = /"time":(\d+),.*"event":"(peer-disconnected|peer-unreachable|region-degraded|disk-fault|clock-step)"/;

/** Returns the events with which validators have reported a fault, sorted. `since`: ms since the Unix epoch. */
export async function readSymptoms(subject: TargetSwarm, since: number): Promise<readonly string[]> {
  const events = new Set<string>();
  for (const pod of subject.pods())
    for (const line of await readLogLines(subject, pod, symptom)) {
      const [, time, event = ""] = symptom.exec(line) ?? [];
      if (Number(time) >= since) events.add(event);
    }
  return [...events].sort();
}
