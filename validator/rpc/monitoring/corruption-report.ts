/** Makes damage on the volume known to the log, to Prometheus and, through the status, to the operator. */
import type { StorageFault } from "../../storage/storage-errors.ts";
import type { Log } from "./logging.ts";
import type { Metrics } from "./metrics.ts";

/** Number of files that are named, each once: reads and the scrubber find the same damage again and again. */
const maxLoggedFiles = 64;

export function createCorruptionReport(log: Log, metrics: Metrics) {
  const logged = new Set<string>();
  return {
    report({ path, offset, message }: StorageFault): void {
      if (logged.has(path) || logged.size >= maxLoggedFiles) return;
      logged.add(path);
      log("storage-corrupt", { file: path, offset: offset ?? -1, error: message });
      metrics.set("storage_corrupt", {}, 1);
    },
    isFound: () => logged.size > 0,
  };
}
