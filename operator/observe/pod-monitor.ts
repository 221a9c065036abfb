/** Asks pods for their `/status`. */
import { LRUCache } from "lru-cache";
import type { StoredObject } from "../kube/object-types-and-accessors.ts";
import { isReady, portAddress } from "../objects/pod.ts";
import { fetchText } from "./samples/metrics-source-interface.ts";

/** Longest time between two reconciles of an extension, ms. */
export const pollMs = 5_000;

/**
 * The function takes the pods of one Deployment. It returns the last answer and requests a
 * new one, so that a hanging pod delays no reconcile. `read`: undefined for an unreadable `/status`. `silent` gets
 * words such as "does not answer".
 */
export function createPodMonitor<Answer extends {}, Silence extends {}>(
  read: (text: string) => Answer | undefined,
  silent: (what: string) => Silence,
): (pods: readonly StoredObject[]) => Answer | Silence {
  const answers = new LRUCache<string, Answer | Silence, string>({
    max: 4_096,
    ttl: pollMs / 2,
    allowStale: true,
    async fetchMethod(_uid, _stale, { context: address, signal }) {
      const fetched = await fetchText(`http://${address}/status`, {}, signal);
      if (fetched.kind === "failed") return silent(fetched.reason);
      return read(fetched.text) ?? silent("gives an answer that cannot be read");
    },
  });
  return (pods) => {
    const pod = pods.find((each) => isReady(each) && each.metadata.deletionTimestamp === undefined);
    const address = pod && (portAddress(pod, "metrics") ?? portAddress(pod, "health"));
    if (!pod || address === undefined) return silent("has not started yet");
    // Rejects only if the entry is evicted meanwhile.
    answers.fetch(pod.metadata.uid, { context: address }).catch(() => {});
    return answers.peek(pod.metadata.uid) ?? silent("has not answered yet");
  };
}
