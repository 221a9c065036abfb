/**
 * Counts log events of validators and archivers as they arrive. A log that is read afterwards may have gone with its
 * pod, and its times are wrong under a fault of the clock.
 */
import { messageOf } from "../../../operator/kube/api-client.ts";
import { podsOf } from "../../cluster/pods.ts";
import { followLog } from "../pod-logs.ts";
import type { TargetSwarm } from "../target-swarm.ts";
import type { Probe } from "./probe-interface.ts";

/** `signal` closes the logs. */
export function createEventProbe(subject: TargetSwarm, events: readonly string[], signal: AbortSignal): Probe {
  const counts = new Map<string, number>();
  /** Uids of the pods whose log is open. */
  const followed = new Set<string>();
  let problem = "";

  function noteProblem(error: unknown): void {
    problem ||= messageOf(error);
  }

  async function count(lines: AsyncIterable<string>): Promise<void> {
    for await (const line of lines)
      for (const event of events)
        if (line.includes(`"event":"${event}"`)) counts.set(event, (counts.get(event) ?? 0) + 1);
  }

  return {
    async poll() {
      const { swarm, pods } = subject;
      const all = [...podsOf(swarm, pods(), "validator"), ...podsOf(swarm, pods(), "archiver")];
      const opening = all
        .filter(({ metadata }) => !followed.has(metadata.uid))
        .map(async (pod) => {
          const { uid } = pod.metadata;
          const lines = await followLog(subject, pod, signal);
          followed.add(uid);
          // A log ends with its container. The next poll opens that of the successor.
          void count(lines)
            .catch(noteProblem)
            .finally(() => followed.delete(uid));
        });
      await Promise.all(opening.map((each) => each.catch(noteProblem)));
    },
    endPeriod() {
      const readings = events.map((event) => [event, { amount: counts.get(event) ?? 0, problem }] as const);
      counts.clear();
      problem = "";
      return readings;
    },
  };
}
