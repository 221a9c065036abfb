/**
 * A real Prometheus watches a swarm with the shipped rules and dashboards. Every panel has to
 * have data, and real faults have to cause exactly the right alerts.
 */

import { beforeAll, describe } from "vitest";
import { swarmCheckpoints } from "../../../operator/kube/kinds.ts";
import { scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { isSteady } from "../../../testkit/swarm/status.ts";
import { seatsMissing } from "../../../tools/monitoring/panels/shared.ts";
import { waitForPanelData, waitForVerdict } from "./dashboard-queries.ts";
import { faults } from "./faults-and-expected-alerts.ts";
import { type MonitoredSwarm, startMonitoredSwarm } from "./monitored-swarm.ts";

const directory = useLogDirectory("swarm-monitoring-");

const defer = useCleanup();
let swarm: MonitoredSwarm["swarm"];
let pager: MonitoredSwarm["pager"];
let prometheus: MonitoredSwarm["prometheus"];

const waitUntilReconciled = () =>
  swarm.waitForStatus("reconciled", (status) => isSteady(status) && !status.disruptionLock && !status.canary, 90_000);

/** Waits until earlier alerts have ended. */
const waitForAlertsToResolve = async () => {
  await pager.waitForFiring([], 90_000);
  pager.drainFired();
};

describe("a monitored swarm", () => {
  beforeAll(async () => {
    ({ swarm, pager, prometheus } = await startMonitoredSwarm(directory, defer));
  });
  scenario("every panel has data", () => waitForPanelData(prometheus, undefined));
  scenario("a canary and a checkpoint appear on dashboards and fire no alert", async () => {
    await waitForAlertsToResolve();
    const spec = { swarm: swarm.name, destination: { pvc: { size: "1Gi" } } };
    await swarm.objects.create(swarmCheckpoints, "by-hand", { spec });
    const overrides = { timeoutPolicy: "learned" };
    const analysis = [{ metric: "ViewTimeouts" }];
    await swarm.patchSpec({ canary: { seats: 1, durationSeconds: 3_600, overrides, analysis } });
    const summary = await waitForPanelData(prometheus, "a change").finally(() => swarm.patchSpec({ canary: null }));
    await waitUntilReconciled();
    const fired = pager.drainFired();
    if (fired.length > 0) throw new Error(`unexpected alerts: ${JSON.stringify(fired)}`);
    return summary;
  });
  for (const { name, alerts, inject } of faults)
    scenario(name, async () => {
      await waitForAlertsToResolve();
      const repair = await inject(swarm);
      const after = await pager.waitForFiring(alerts, 90_000).catch(async (error) => {
        await repair();
        throw error;
      });
      await waitForVerdict(prometheus, seatsMissing, `${swarm.name}-.+`).finally(repair);
      await waitUntilReconciled();
      const over = await pager.waitForFiring([], 90_000);
      const others = pager.drainFired().filter(({ alertname = "" }) => !alerts.includes(alertname));
      if (others.length > 0) throw new Error(`unexpected alerts: ${JSON.stringify(others)}`);
      return `${alerts.join(", ")} after ${after} s, over ${over} s after the end of the fault`;
    });
});
