/** The probes that the operator gives a gateway, against a real gateway's process, on a clock that a test can hurry. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { findFreePort } from "../../../lib/testing/free-port.ts";
import { startProgram } from "../../../lib/testing/program-process.ts";
import { temporaryFolder } from "../../../lib/testing/temporary-folder.ts";
import { type Clock, systemClock } from "../../../operator/kube/clock.ts";
import { probesAfterStart } from "../../../operator/objects/liveness-probe.ts";
import { eventually } from "../../../testkit/wait.ts";
import { watchHealth } from "./container-health-monitor.ts";
import type { ContainerSpec } from "./spec.ts";

test("a gateway is restarted when it freezes, but neither while it starts nor for lack of validators", async () => {
  const port = await findFreePort();
  let waitedMs = 0;
  const clock: Clock = {
    ...systemClock,
    after: (ms, call) =>
      systemClock.after(1, () => {
        waitedMs += ms;
        call();
      }),
  };
  async function letMinutesPass(): Promise<void> {
    const until = waitedMs + 180_000;
    await eventually(() => expect(waitedMs).toBeGreaterThan(until));
  }
  const { startupProbe, livenessProbe } = probesAfterStart("metrics");
  const defaults = { initialDelaySeconds: 0, successThreshold: 1 };
  const container = {
    ports: [{ name: "metrics", containerPort: port }],
    startupProbe: { ...defaults, ...startupProbe },
    // Unlike the pauses between probes, their timeout is real time.
    livenessProbe: { ...defaults, ...livenessProbe, timeoutSeconds: 1 },
  } as ContainerSpec;
  const deaths: string[] = [];
  const probes = watchHealth(container, clock, { onReady() {}, onDead: (why) => deaths.push(why) });
  onTestFinished(() => probes.forEach(({ stop }) => void stop()));
  await letMinutesPass();
  expect(deaths).toEqual([]);

  const folder = temporaryFolder();
  writeFileSync(join(folder, "seed"), "07".repeat(32));
  const config = {
    listen: { port: 0 },
    metrics: { host: "127.0.0.1", port },
    validators: [{ seat: "absent-0", url: "http://127.0.0.1:1" }],
    institutions: [{ bic: "QSWADEFFXXX", keyFile: join(folder, "seed") }],
    allowInsecureInstitutionHeader: true,
  };
  writeFileSync(join(folder, "config.json"), JSON.stringify(config));
  const gateway = startProgram([
    join(import.meta.dirname, "../../../gateway/main.ts"),
    "--config",
    join(folder, "config.json"),
  ]);
  onTestFinished(async () => void (await gateway.kill("SIGKILL")));
  await gateway.logged("started");
  expect((await fetch(`http://127.0.0.1:${port}/readyz`)).status).toBe(503);
  await letMinutesPass();
  expect(deaths).toEqual([]);

  gateway.child.kill("SIGSTOP");
  await eventually(() => expect(deaths).toContain("no answer in 1 s"));
});
