/** An exporter as a child process. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, openSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import type { ExporterSettings } from "../config.ts";
import type { metricTable } from "../metrics-table.ts";
import type { ExportStatus } from "../status.ts";

export type ExporterProcess = ReturnType<typeof startExporterProcess>;

/** Runs the directory's bundle `exporter.mjs`, or else the sources. Configuration and log are named after the port. */
export function startExporterProcess(directory: string, port: number, settings: ExporterSettings, env = {}) {
  const base = join(directory, `exporter-${port}`);
  function configure(next: ExporterSettings): void {
    writeFileSync(`${base}.tmp`, JSON.stringify({ ...next, listen: { host: "127.0.0.1", port } }));
    renameSync(`${base}.tmp`, `${base}.json`);
  }
  configure(settings);
  const program = [join(directory, "exporter.mjs")].find(existsSync) ?? join(import.meta.dirname, "../main.ts");
  const log = openSync(`${base}.log`, "a");
  const child = spawn(process.execPath, [program, "--config", `${base}.json`], {
    stdio: ["ignore", log, log],
    env: { ...process.env, ...env },
  });
  closeSync(log);
  const ended = once(child, "exit");
  const get = (path: string) =>
    fetch(`http://127.0.0.1:${port}${path}`)
      .then((response) => response.text())
      .catch(() => "");
  return {
    pid: child.pid!,
    configure,
    /** Returns the first status that matches. Rejects if the process ends, or after the timeout. */
    async until(matches: (status: ExportStatus) => boolean, timeoutMs = 180_000): Promise<ExportStatus> {
      for (const deadline = performance.now() + timeoutMs; ; await delay(50)) {
        const text = await get("/status");
        if (text && matches(JSON.parse(text))) return JSON.parse(text);
        if ((child.exitCode ?? child.signalCode) !== null || performance.now() > deadline)
          throw new Error(`the exporter's last status is ${text || "unknown"}; see ${base}.log`);
      }
    },
    /** Returns the metric's first series; undefined if it has none, or the process does not answer. */
    async metric(name: keyof typeof metricTable): Promise<number | undefined> {
      const found = new RegExp(`^${name}\\{.*\\} (.+)$`, "m").exec(await get("/metrics"));
      return found ? Number(found[1]) : undefined;
    },
    /** Returns the exit code, or the signal that ended the process. */
    async stop(signal: NodeJS.Signals = "SIGTERM"): Promise<number | string> {
      child.kill(signal);
      const [code, by] = await ended;
      return code ?? by;
    },
  };
}
