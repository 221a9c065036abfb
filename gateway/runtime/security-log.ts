/** A gateway's security log, which goes to its standard output and to the archiver (docs/operations/security-log.md). */
import { hostname } from "node:os";
import type { Logger } from "pino";
import { Filer } from "../../lib/security-log/filer.ts";
import { SecurityLog } from "../../lib/security-log/security-log.ts";
import { atEveryLevel } from "../../lib/service/log.ts";
import type { Metrics } from "./metrics.ts";

/** With the drain before it, this stays below the 30 s that a pod has to stop. */
const CLOSE_MS = 3_000;

type Store = (lines: string) => Promise<unknown>;

/** `findStore`: returns the way to the archiver; undefined while the swarm has none. */
export function openSecurityLog(log: Logger, metrics: Metrics, findStore: () => Store | undefined) {
  const output = atEveryLevel(log);
  const { gateway_security_log_dropped_lines_total: dropped, gateway_security_log_failing_seconds: failing } = metrics;
  const filer = new Filer({
    store: async (lines) => findStore()?.(lines),
    fields: { name: "gateway", host: hostname() },
    onFailure: (error) => log.warn({ error: String(error) }, "the archiver does not take the security log"),
    onDropped: (lines) => dropped.inc(lines),
  });
  Object.assign(failing, { collect: () => failing.set((Date.now() - (filer.failingSince ?? Date.now())) / 1000) });
  const security = new SecurityLog((line, party) => {
    output.info(line, "security");
    if (findStore()) filer.add(line, party);
  });
  return {
    security,
    close(): Promise<void> {
      security.flushAll();
      return filer.close(CLOSE_MS);
    },
  };
}
