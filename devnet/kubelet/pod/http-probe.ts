/** Probes a process over HTTP for readiness or liveness. */
import { Agent, get } from "node:http";
import type { Clock } from "../../../operator/kube/clock.ts";
import type { ProbeSpec } from "./spec.ts";

export interface ProbeOptions {
  readonly probe: ProbeSpec;
  readonly port: number;
  readonly clock: Clock;
  readonly initially: boolean;
  /**
   * Called when the verdict changes, with the last response as `why`. While the probe fails it is also called when the
   * response changes, but rate-limited, since responses may contain growing numbers.
   */
  readonly onVerdict: (passes: boolean, why: string) => void;
}

export interface Probe {
  readonly stop: () => void;
}

interface ProbeResult {
  readonly passes: boolean;
  /** False when nothing listens, as while a process is starting. */
  readonly answered: boolean;
  readonly why: string;
}

const maxBodyChars = 200;
const minReportIntervalMs = 5_000;
/** Longest interval between probes until the verdict first changes, ms. */
const eagerMs = 200;

/** Starts a probe. The verdict changes after `successThreshold` or `failureThreshold` equal answers in a row. */
export function startProbe(options: ProbeOptions): Probe {
  const { probe, port, clock, initially, onVerdict } = options;
  // One connection is kept open, since one for each probe would flood 127.0.0.1.
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  let verdict = initially;
  let streak = 0;
  let last: boolean | undefined;
  // Only a process that is still starting is probed more often than its period.
  let settled = initially;
  let lastReported = "";
  let lastReportedAt = Number.NEGATIVE_INFINITY;
  let stopped = false;
  // A process that has just started is not ready, but not dead either.
  const firstDelaySeconds = probe.initialDelaySeconds + (initially ? probe.periodSeconds : 0);
  let cancel = clock.after(firstDelaySeconds * 1_000, runProbe);

  function runProbe(): void {
    void probeOnce(probe, port, agent).then(({ passes, answered, why }) => {
      if (stopped) return;
      streak = passes === last ? streak + 1 : 1;
      last = passes;
      if (passes !== verdict && streak >= (passes ? probe.successThreshold : probe.failureThreshold)) {
        verdict = passes;
        settled = true;
        report(why);
      } else if (
        !passes &&
        !verdict &&
        (answered || settled) &&
        why !== lastReported &&
        clock.monotonic() - lastReportedAt >= minReportIntervalMs
      )
        report(why);
      if (stopped) return;
      const period = probe.periodSeconds * 1_000;
      cancel = clock.after(settled ? period : Math.min(eagerMs, period), runProbe);
    });
  }

  function report(why: string): void {
    lastReported = why;
    lastReportedAt = clock.monotonic();
    onVerdict(verdict, why);
  }

  return {
    stop() {
      stopped = true;
      cancel();
      agent.destroy();
    },
  };
}

function probeOnce({ httpGet, timeoutSeconds }: ProbeSpec, port: number, agent: Agent): Promise<ProbeResult> {
  const { promise, resolve } = Promise.withResolvers<ProbeResult>();
  const timeoutMs = timeoutSeconds * 1_000;
  const request = get({ host: "127.0.0.1", port, path: httpGet.path, agent, timeout: timeoutMs });
  const timeout = setTimeout(() => request.destroy(new Error(`no answer in ${timeoutSeconds} s`)), timeoutMs);
  const settle = (reply: ProbeResult) => {
    clearTimeout(timeout);
    resolve(reply);
  };
  request.once("error", ({ message }) => settle({ passes: false, answered: false, why: message }));
  request.once("response", (response) => {
    const status = response.statusCode ?? 0;
    let body = "";
    response.setEncoding("utf8");
    response.on("data", (text: string) => {
      body = (body + text).slice(0, maxBodyChars);
    });
    response.once("error", ({ message }) => settle({ passes: false, answered: false, why: message }));
    response.once("end", () =>
      settle({
        passes: status >= 200 && status < 400,
        answered: true,
        why: `status ${status}${body === "" ? "" : `: ${body.trim()}`}`,
      }),
    );
  });
  return promise;
}
