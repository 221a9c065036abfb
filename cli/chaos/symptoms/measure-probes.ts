/** Measures of a swarm's validators, and how far they rise. */
import { messageOf } from "../../../operator/kube/api-client.ts";
import { arrayAt, isRecord, numberAt, textAt } from "../../../operator/kube/object-types-and-accessors.ts";
import { mainContainerStatus } from "../../../operator/objects/containers.ts";
import { containerOfComponent } from "../../../operator/objects/names.ts";
import { instanceLabel, podsOf } from "../../cluster/pods.ts";
import { type Measure, parseUsage } from "../experiment/symptom.ts";
import type { TargetSwarm } from "../target-swarm.ts";
import type { Probe } from "./probe-interface.ts";

/** The present values of a measure, by link or by pod. */
type Values = readonly (readonly [series: string, value: number])[];
type Sample = () => Values | Promise<Values>;

const deadlineMs = 10_000;

/** Its reading is the largest rise of any series over its value when the period began. */
export function createMeasureProbe(subject: TargetSwarm, measure: Measure, signal: AbortSignal): Probe {
  const sample = samplerOf(subject, measure, signal);
  let newest: Values = [];
  let initial = new Map<string, number>();
  let amount = 0;
  let problem = "";
  return {
    async poll() {
      try {
        newest = await sample();
        if (newest.length === 0) problem ||= "no validator reports it";
      } catch (error) {
        problem ||= messageOf(error);
      }
      for (const [series, value] of newest) {
        const from = initial.get(series) ?? value;
        initial.set(series, from);
        amount = Math.max(amount, value - from);
      }
    },
    endPeriod() {
      const reading = { amount, problem };
      initial = new Map(newest);
      amount = 0;
      problem = "";
      return [[measure, reading]];
    },
  };
}

function samplerOf(subject: TargetSwarm, measure: Measure, signal: AbortSignal): Sample {
  switch (measure) {
    case "round-trip":
      return () => readRoundTrips(subject);
    case "restarts":
      return createStartCounter(subject);
    case "cpu":
    case "memory":
      return () => readUsage(subject, measure, signal);
  }
}

/** A round trip of 0 has not been measured yet. */
const readRoundTrips = ({ view }: TargetSwarm): Values =>
  view.state.seats().flatMap(({ seat, status }) => {
    const measured = (status?.peers ?? []).filter(({ rttMs }) => rttMs > 0);
    return measured.map((peer) => [`${seat.name} ${peer.seat}`, peer.rttMs] as const);
  });

/** Counts the starts of each identity's container, also when its pod is made again. */
function createStartCounter({ swarm, pods }: TargetSwarm): Sample {
  /** By a pod's name, and then by its uid. */
  const starts = new Map<string, Map<string, number>>();
  return () => {
    for (const pod of podsOf(swarm, pods(), "validator")) {
      const { name, uid } = pod.metadata;
      const restarts = numberAt(mainContainerStatus(pod), "restartCount") ?? 0;
      starts.set(name, (starts.get(name) ?? new Map()).set(uid, 1 + restarts));
    }
    return [...starts].map(([name, byUid]) => [name, byUid.values().reduce((sum, each) => sum + each, 0)]);
  };
}

/** Asks the metrics API, because a stressor is another process in the container: the validator cannot report it. */
async function readUsage(
  { api, namespace, swarm }: TargetSwarm,
  resource: "cpu" | "memory",
  signal: AbortSignal,
): Promise<Values> {
  const path = `/apis/metrics.k8s.io/v1beta1/namespaces/${namespace}/pods`;
  const query = { labelSelector: `${instanceLabel}=${swarm}` };
  const answer = await api.request({ method: "GET", path, query, signal, deadlineMs });
  if (answer.kind === "failed") throw new Error(`metrics.k8s.io cannot be read: ${answer.failure.message}`);
  return arrayAt(answer.body, "items").flatMap((pod) => {
    const container = arrayAt(pod, "containers").find(
      (each) => textAt(each, "name") === containerOfComponent.validator,
    );
    if (!isRecord(pod) || !isRecord(container)) return [];
    const value = parseUsage(textAt(container["usage"], resource));
    return value === undefined ? [] : [[textAt(pod["metadata"], "name"), value] as const];
  });
}
