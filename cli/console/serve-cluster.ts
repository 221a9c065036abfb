/** `swarm console`: the devnet's console for any swarm, without the desks, which alone can change something. */

import { once } from "node:events";
import { Agent, get } from "node:http";
import { anySignal } from "../../lib/async/any-signal.ts";
import { deadline } from "../../lib/async/timeout-after-io.ts";
import { waitForAbort } from "../../operator/kube/clock.ts";
import { readBounded } from "../../operator/kube/response-reader.ts";
import { stopSignal } from "../client/stop-signal.ts";
import { findSwarm } from "../cluster/find-swarm-endpoints.ts";
import { portOf } from "../cluster/pod-dialer.ts";
import { forwardPort } from "../cluster/port-forward.ts";
import { type ClusterAccess, describePlace } from "../cluster/select-api-server.ts";
import { attachToSwarm } from "../live/attach.ts";
import { startLiveStats } from "../live/live-stats.ts";
import type { LiveObserver } from "../live/observer.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { startConsole } from "./server.ts";
import type { ReadMetrics } from "./source/audit-view.ts";
import { createConsoleSource } from "./source/console-source.ts";

export interface ConsoleOptions {
  readonly swarm?: string;
  readonly port?: number;
}

/** Runs until Ctrl-C. */
export async function serveConsole(cluster: ClusterAccess, options: ConsoleOptions, output: Output): Promise<ExitCode> {
  const swarm = await findSwarm(cluster, options.swarm);
  if (swarm.kind === "failed") return output.fail(swarm.code, swarm.reason);
  const attached = await attachToSwarm(cluster, swarm.object, "reader");
  if (attached.kind === "failed") return output.fail(attached.code, attached.reason);
  const { observer } = attached;
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(observer.close);
  const live = startLiveStats(observer.view);
  cleanup.defer(live.close);
  const source = createConsoleSource(observer, live, {
    cluster: { context: cluster.context || cluster.config.server, namespace: cluster.namespace },
    ...(!cluster.isDevnet && { readMetrics: forwardedMetrics(cluster, observer) }),
  });
  cleanup.defer(source.close);
  const page = await startConsole(source, options.port ?? 0).catch((error: NodeJS.ErrnoException) => error);
  if (page instanceof Error)
    return output.fail(
      exitCodes.usage,
      `Port ${options.port} cannot be used: ${page.code}. Choose another with --port.`,
    );
  cleanup.defer(page.close);
  const stopped = waitForAbort(stopSignal());
  output.error(`Swarm ${swarm.object.metadata.name} in ${describePlace(cluster)}, read-only. Ctrl-C ends it.`);
  if (output.json) writeJson(output, { url: page.url });
  else output.line(page.url);
  await stopped;
  return exitCodes.ok;
}

const metricsTimeoutMs = 10_000;
const maxMetricsBytes = 4 << 20;

/** Keeps one connection to each pod, which the agent knows as a host. */
function forwardedMetrics(cluster: ClusterAccess, observer: LiveObserver): ReadMetrics {
  const agent = new Agent({ keepAlive: true });
  agent.createConnection = ({ host, port }) => forwardPort(cluster, { pod: String(host), port: Number(port) });
  return async ({ identity }, stop) => {
    const pod = observer.pod(identity);
    const port = pod && portOf(cluster, pod, "metrics");
    if (port === undefined) return "";
    const signal = anySignal(stop, deadline(metricsTimeoutMs));
    const call = get({ agent, signal, host: identity, port, path: "/metrics", headers: { host: "localhost" } });
    // A validator that does not answer has no figures.
    call.on("error", () => {});
    const [response] = await once(call, "response").catch(() => []);
    const body = response && (await readBounded(response, maxMetricsBytes));
    return body?.kind === "whole" ? body.text : "";
  };
}
