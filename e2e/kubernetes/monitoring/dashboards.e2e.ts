/**
 * Prometheus records a swarm that is healthy, upgrades by each strategy, stalls and ends. Dashboards are then drawn for
 * these moments, into `e2e/output/dashboards/`: look at them after a change. `docs/rollout.png` is the top 737 pixels of
 * `upgrading-rollout.png`.
 */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { sourcesImage } from "../../../devnet/kubelet/images.ts";
import { openBrowser } from "../../../testkit/browser.ts";
import { buildReleaseImage, nextRelease } from "../../../testkit/releases/builds.ts";
import { lazy, scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { isIdle } from "../../../testkit/swarm/status.ts";
import type { Swarm } from "../../../testkit/swarm/swarm.ts";
import { dashboards } from "../../../tools/monitoring/generated-files.ts";
import { settlement } from "../../../tools/monitoring/panels/shared.ts";
import { verdictIs, waitForPanelData, waitForSeries } from "./dashboard-queries.ts";
import { bundlePage, type Drawing, type DrawnPanel, drawDashboard } from "./draw-dashboards.ts";
import { type MonitoredSwarm, startMonitoredSwarm } from "./monitored-swarm.ts";

const output = join(import.meta.dirname, "../../output/dashboards");
const rollout = { strategy: "BlueGreen", shadow: { minBlocks: 100, minPayments: 500 }, rollbackWindowSeconds: 10 };
const rolloutTimeoutMs = 400_000;
const stepMs = 2_000;

const all = dashboards.map(({ name }) => name);
/** The dashboards that are drawn for each moment. */
const pictures = {
  healthy: [...all, "runbooks"],
  shadowing: ["rollout"],
  upgrading: all,
  rolling: ["rollout"],
  stalled: all,
  ended: all,
};
type Moment = keyof typeof pictures;
/** In ms since the Unix epoch. Graphs begin at `start`. */
type Times = Partial<Record<Moment | "start", number>>;

const directory = useLogDirectory("swarm-dashboards-");
const defer = useCleanup();

/** On a busy machine scrapes time out, so a moment names every program whose series its pictures need. */
const allOf = (...exprs: readonly string[]) => exprs.map((expr) => `(${expr})`).join(" and on () ");
const isWhole = allOf(
  "count(consensus_voting == 1) == 4",
  'count(operator_seat_power{voting="yes"}) == 4',
  'operator_swarm_condition{condition="Ready",status="True"}',
  "gateway_files_total",
  "absent(coverage_degraded > 0 or residency_zone_unavailable > 0)",
);

/** Adds each moment to `times` when it is reached. */
async function record({ swarm, prometheus, stopSwarm }: MonitoredSwarm, times: Times): Promise<void> {
  const when = (expr: string, since?: number) => waitForSeries(prometheus, expr, rolloutTimeoutMs, since);
  // The build slows the swarm down, which a healthy one should not show.
  const { image } = await buildReleaseImage(nextRelease, swarm.directory, ["validator", "gateway"]);
  times.start = await when(isWhole);
  await waitForPanelData(prometheus, undefined);
  times.healthy = await when(
    allOf(isWhole, verdictIs(settlement, "Settling")),
    Math.max(Date.now(), times.start + 30_000),
  );

  await swarm.patchSpec({ image });
  // Greens may execute the whole shadow while they catch up. Then only their gateway is waited for.
  const waitsInShadow = 'operator_rollout_waiting{reason=~"Shadowing|GreenGateway"}';
  times.shadowing = await when(allOf('operator_rollout_stage{stage="Shadowing"}', waitsInShadow));
  await waitForPanelData(prometheus, "a rollout");
  const isHalfway = allOf('operator_rollout_seats{state="updated"} >= 2', verdictIs(settlement, "Settling|Slow"));
  times.upgrading = await when(isHalfway, times.shadowing);
  await swarm.waitForStatus("the rollout has ended", isIdle, rolloutTimeoutMs);

  const rollsSince = Date.now();
  await rollOneSeat(swarm);
  const isRolling = allOf('operator_rollout_seats{state="updated"} == 1', "operator_rollout_waiting");
  times.rolling = await when(isRolling, rollsSince);

  const victims = swarm.validators().slice(0, 2);
  await Promise.all(victims.map((victim) => victim.hold()));
  const isUnready = 'operator_swarm_condition{condition="Ready",status!="True"}';
  times.stalled = await when(allOf(verdictIs(settlement, "Stalled"), isUnready));

  await stopSwarm();
  times.ended = await when('absent({__name__=~"validator_info|operator_leader|gateway_files_total"})');
}

/** Begins a rolling update, and saves the time of the other seats by a maintenance window that is years away. */
async function rollOneSeat(swarm: Swarm): Promise<void> {
  await swarm.patchSpec({ image: sourcesImage, rollout: { strategy: "Rolling" } });
  await swarm.waitForStatus("a seat is updated", ({ rollout }) => rollout?.updatedSeats === 1);
  await swarm.patchSpec({ disruption: { maintenanceWindows: [{ schedule: "0 0 29 2 *", durationSeconds: 3_600 }] } });
  await swarm.waitForStatus(
    "the others wait for the window",
    ({ rollout, disruptionLock }) => rollout?.waitingReason === "MaintenanceWindow" && !disruptionLock,
  );
}

/** Returns the panels by `dashboard / panel`. A picture that fails costs no other. */
async function draw(drawing: Drawing, moment: Moment, start: number, to: number) {
  // The last step of a graph is the moment itself.
  const range = { from: start + ((to - start) % stepMs), to, stepMs };
  const panels = new Map<string, DrawnPanel>();
  const errors: unknown[] = [];
  for (const name of pictures[moment])
    try {
      for (const panel of await drawDashboard(drawing, name, range, join(output, `${moment}-${name}.png`)))
        panels.set(`${name} / ${panel.title}`, panel);
    } catch (cause) {
      errors.push(new Error(`cannot draw ${moment}-${name}`, { cause }));
    }
  return { panels, errors };
}

/** Saves the pictures of every moment that was reached, before any scenario judges one. */
const drawAll = lazy(async () => {
  // Tools come first: one that is missing should not cost a recording.
  const bundle = join(directory, "page");
  await bundlePage(bundle);
  const browser = await openBrowser();
  defer(() => browser.close());

  const monitored = await startMonitoredSwarm(directory, defer, { rollout });
  const times: Times = {};
  const failures: unknown[] = [];
  await record(monitored, times).catch((error) => failures.push(error));
  await monitored.stopSwarm().catch((error) => failures.push(error));
  // Prometheus' data is kept after a failure. With these times it can be drawn again.
  console.log(`moments: ${JSON.stringify(times)}`);

  rmSync(output, { recursive: true, force: true });
  const drawing = { browser, prometheus: monitored.prometheus, bundle };
  const drawn = new Map<Moment, Awaited<ReturnType<typeof draw>>>();
  for (const moment of Object.keys(pictures) as Moment[]) {
    const { start, [moment]: to } = times;
    if (start !== undefined && to !== undefined) drawn.set(moment, await draw(drawing, moment, start, to));
  }
  return { drawn, failures };
});

async function panelsAt(moment: Moment): Promise<Map<string, DrawnPanel>> {
  const { drawn, failures } = await drawAll();
  const { panels, errors = failures } = drawn.get(moment) ?? {};
  if (errors.length > 0) throw errors[0];
  assert(panels, `${moment} was not recorded`);
  return panels;
}

const titlesOf = (panels: Map<string, DrawnPanel>, matches: (panel: DrawnPanel) => boolean) =>
  [...panels].filter(([, panel]) => matches(panel)).map(([title]) => title);

scenario("dashboards: a healthy swarm shows nothing red", async () => {
  const panels = await panelsAt("healthy");
  expect.soft(titlesOf(panels, ({ red }) => red > 0)).toEqual([]);
  expect.soft(titlesOf(panels, ({ text }) => text === "" || text === "No data")).toEqual([]);
  expect.soft(panels.get("swarm / Settlement")?.text).toBe("Settling");
  expect.soft(panels.get("swarm / Settlement")?.green).toBeGreaterThan(0);
  expect.soft(panels.get("rollout / Stage")?.text).toBe("Idle");
});

scenario("dashboards: an upgrade shows its stage, what it waits for, and both fleets", async () => {
  const shadowing = await panelsAt("shadowing");
  expect.soft(shadowing.get("rollout / Stage")?.text).toBe("Shadowing");
  expect.soft(shadowing.get("rollout / Waits for")?.text).toMatch(/^(The shadow|GreenGateway)$/);
  const panels = await panelsAt("upgrading");
  expect.soft(panels.get("rollout / Stage")?.text).toBe("Promoting");
  expect.soft(panels.get("rollout / Release")?.text).toMatch(/^(\S+) → (?!\1$)\S+$/);
  expect.soft(panels.get("rollout / Shadow")?.text).toBe("of 100 blocks 100% of 500 payments 100%");
  expect.soft(panels.get("rollout / Seats")?.text).toMatch(/^of 4 greens started 100% of 4 seats moved (50|75)%$/);
  expect.soft(panels.get("rollout / Settlement")?.text).toMatch(/Settling|Slow/);
  const compared = titlesOf(panels, ({ title }) => title.startsWith("Blue against green"));
  expect.soft(new Set(compared.map((title) => panels.get(title)?.text))).toEqual(new Set(["blue green"]));
});

scenario("dashboards: a rolling update shows what it waits for and how far it is, and is not red", async () => {
  const panels = await panelsAt("rolling");
  expect.soft(panels.get("rollout / Stage")).toMatchObject({ text: "Restarting", red: 0 });
  expect.soft(panels.get("rollout / Waits for")?.text).toMatch(/^(A restart|MaintenanceWindow)$/);
  expect.soft(panels.get("rollout / Seats")?.text).toBe("25%");
});

scenario("dashboards: a stall is red in the first row of each", async () => {
  const panels = await panelsAt("stalled");
  expect
    .soft(titlesOf(panels, ({ inFirstRow, red }) => inFirstRow && red > 0))
    .toEqual(
      expect.arrayContaining([
        ...["swarm", "rollout", "validator", "gateway"].map((name) => `${name} / Settlement`),
        "operator / Swarms that are not ready",
      ]),
    );
  expect.soft(panels.get("swarm / Settlement")?.text).toBe("Stalled");
});

scenario("dashboards: once nothing reports, the first rows show no value and nothing green", async () => {
  const panels = await panelsAt("ended");
  const claimsSomething = ({ text, green }: DrawnPanel) => green > 0 || !/^(No data|None reported)$/.test(text);
  expect(titlesOf(panels, (panel) => panel.inFirstRow && claimsSomething(panel))).toEqual([]);
});
