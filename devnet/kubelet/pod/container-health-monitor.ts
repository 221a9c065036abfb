/** Runs the probes of a running container. */
import type { Clock } from "../../../operator/kube/clock.ts";
import { type Probe, startProbe } from "./http-probe.ts";
import { type ContainerSpec, type ProbeSpec, portOf } from "./spec.ts";

export interface HealthHandlers {
  /** Called when readiness changes; `why` is the probe's last answer. */
  readonly onReady: (ready: boolean, why: string) => void;
  /** Called when the liveness probe has failed. */
  readonly onDead: (why: string) => void;
}

/**
 * Starts the probes. A probe of a port that the container does not name never passes. A startup probe only holds back
 * the liveness probe: here a start may take any time.
 */
export function watchHealth(container: ContainerSpec, clock: Clock, health: HealthHandlers): readonly Probe[] {
  const { readinessProbe, startupProbe, livenessProbe } = container;
  const start = (probe: ProbeSpec | undefined, initially: boolean, onVerdict: HealthHandlers["onReady"]) => {
    if (!probe) return [];
    const port = portOf(container, probe.httpGet.port);
    return port === undefined ? [] : [startProbe({ probe, port, clock, initially, onVerdict })];
  };
  const watchLiveness = () =>
    start(livenessProbe, true, (passes, why) => {
      if (!passes) health.onDead(why);
    });
  let current: readonly Probe[] = startupProbe ? start(startupProbe, false, onStartup) : watchLiveness();
  function stop(): void {
    for (const probe of current) probe.stop();
  }
  function onStartup(hasStarted: boolean): void {
    if (!hasStarted) return;
    stop();
    current = watchLiveness();
  }
  return [...start(readinessProbe, false, health.onReady), { stop }];
}
