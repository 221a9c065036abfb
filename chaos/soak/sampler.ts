/** Watches every process: its memory, open files and disk, whether it ends by itself, and whether validators agree. */
import { readdirSync } from "node:fs";
import { componentLabel } from "../../cli/cluster/pods.ts";
import { metricLinesOf } from "../../cli/swarms/live-metrics.ts";
import { numberAt, type StoredObject } from "../../operator/kube/object-types-and-accessors.ts";
import { mainContainerStatus } from "../../operator/objects/containers.ts";
import { percentiles } from "../../testkit/statistics.ts";
import { restartsOf } from "./faults/pod-faults.ts";
import type { RunRecord, Sample } from "./record/run-record.ts";
import type { Target } from "./target/target.ts";
import type { Metric } from "./verdict/summary.ts";

/** A validator's volume is the sum of its three. */
const sources: Readonly<Record<string, Metric>> = {
  process_resident_memory_bytes: "memory",
  process_open_fds: "files",
  storage_log_bytes: "disk",
  storage_history_bytes: "disk",
  audit_trail_bytes: "disk",
};
/** How long after a fault a pod's process may end. It covers the longest fault. */
const excuseMs = 5 * 60_000;
/** With this exit code a validator asks to be started again, on a checkpoint of a later epoch that it has fetched. */
const continuesFromCheckpoint = 7;

export function createSampler(target: Target, record: RunRecord) {
  const excused = new Map<string, number>();
  let restarts = new Map<string, number>();

  async function scrape(pod: StoredObject): Promise<Sample[]> {
    const { name, labels = {} } = pod.metadata;
    const values = new Map<Metric, number>();
    let life = "";
    for await (const line of metricLinesOf(target.cluster, pod)) {
      const [, source = "", value = ""] = /^(\w+)(?:\{.*\})? (\S+)$/.exec(line) ?? [];
      const metric = sources[source];
      if (metric) values.set(metric, (values.get(metric) ?? 0) + Number(value));
      if (source === "process_start_time_seconds") life = value;
    }
    const program = labels[componentLabel] ?? "";
    return life === "" ? [] : Array.from(values, ([metric, value]) => ({ metric, program, name, life, value }));
  }

  function checkPods(): void {
    for (const [name, since] of excused) if (performance.now() - since > excuseMs) excused.delete(name);
    const pods = target.pods();
    for (const pod of pods) {
      const { name, uid } = pod.metadata;
      const exitCode = numberAt(Object(mainContainerStatus(pod)).lastState?.terminated, "exitCode");
      if (
        restartsOf(pod) > (restarts.get(uid) ?? Infinity) &&
        !excused.has(name) &&
        exitCode !== continuesFromCheckpoint
      )
        record.addFinding("crashes", `${name} has ended by itself, with the exit code ${exitCode}: see its log`);
    }
    restarts = new Map(pods.map((pod) => [pod.metadata.uid, restartsOf(pod)]));
    const height = target.view.state.divergedAt();
    if (height !== undefined) record.addFinding("answers", `validators have different state roots at height ${height}`);
  }

  return {
    /** Says that a fault may end this pod's process. */
    excuse: (pod: string) => void excused.set(pod, performance.now()),
    /** `latencies`: ms, since the last call. `booksBytes`: the size of the runner's own file. */
    async sample(latencies: readonly number[], booksBytes: number): Promise<void> {
      checkPods();
      const own = (metric: Metric, program: string, value: number) => ({
        metric,
        program,
        name: program,
        life: String(record.stretches().length),
        value,
      });
      const { p50, max } = percentiles(latencies);
      record.addSamples([
        ...(await Promise.all(target.pods().map(scrape))).flat(),
        own("memory", "runner", process.memoryUsage.rss()),
        own("files", "runner", readdirSync("/dev/fd").length),
        own("disk", "runner", booksBytes),
        ...(latencies.length > 0
          ? [own("latency", "median", Math.round(p50)), own("latency", "slowest", Math.round(max))]
          : []),
      ]);
    },
  };
}
