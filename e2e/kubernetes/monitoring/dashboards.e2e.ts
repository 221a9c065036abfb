/**
 * Prometheus records a swarm that is healthy, upgrades, stalls and ends. Every dashboard is then drawn for each of these
 * moments, into `e2e/output/dashboards/`: look at them after a change. `docs/rollout.png` is the top of
 * `upgrading-rollout.png`.
 */
import { join } from "node:path";
import { expect } from "vitest";
import { openBrowser } from "../../../testkit/browser.ts";
import { buildReleaseImage, nextRelease } from "../../../testkit/releases/builds.ts";
import { lazy, scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { isIdle } from "../../../testkit/swarm/status.ts";
import { dashboards } from "../../../tools/monitoring/generated-files.ts";
import { settlement } from "../../../tools/monitoring/panels/shared.ts";
import { waitForPanelData, waitForSeries, waitForVerdict } from "./dashboard-queries.ts";
import { bundlePage, type DrawnPanel, drawDashboard } from "./draw-dashboards.ts";
import { startMonitoredSwarm } from "./monitored-swarm.ts";

const output = join(import.meta.dirname, "../../output/dashboards");
const rollout = { strategy: "BlueGreen", shadow: { minBlocks: 100, minPayments: 500 }, rollbackWindowSeconds: 10 };
const rolloutTimeoutMs = 400_000;

const directory = useLogDirectory("swarm-dashboards-");
const defer = useCleanup();

/** Moments are in ms since the Unix epoch. */
const record = lazy(async () => {
  const { swarm, prometheus, stopSwarm } = await startMonitoredSwarm(directory, defer, { rollout });
  const when = (expr: string) => waitForSeries(prometheus, expr, rolloutTimeoutMs);
  const from = await when("validator_info");
  const { image } = await buildReleaseImage(nextRelease, swarm.directory, ["validator", "gateway"]);
  await waitForPanelData(prometheus, undefined);
  const healthy = await when("validator_info offset 30s");

  await swarm.patchSpec({ image });
  const shadowing = await when('operator_rollout_waiting{reason="Shadowing"}');
  await waitForPanelData(prometheus, "a rollout");
  const upgrading = await when('operator_rollout_seats{state="updated"} >= 2');
  await swarm.waitForStatus("the rollout has ended", isIdle, rolloutTimeoutMs);

  const victims = swarm.validators().slice(0, 2);
  await Promise.all(victims.map((victim) => victim.hold()));
  const stalled = await waitForVerdict(prometheus, settlement, "Stalled");

  await stopSwarm();
  const ended = await when('absent({__name__=~"validator_info|operator_leader|gateway_files_total"})');
  const moments = { healthy, shadowing, upgrading, stalled, ended };
  return { prometheus, from, moments };
});

const prepare = lazy(async () => {
  const bundle = join(directory, "page");
  await bundlePage(bundle);
  const { prometheus, from, moments } = await record();
  const browser = await openBrowser();
  defer(() => browser.close());
  return { drawing: { browser, prometheus, bundle }, from, moments };
});
type Moment = keyof Awaited<ReturnType<typeof record>>["moments"];

/** Returns the panels by `dashboard / panel`. */
async function draw(moment: Moment, names = dashboards.map(({ name }) => name)): Promise<Map<string, DrawnPanel>> {
  const { drawing, from, moments } = await prepare();
  const range = { from, to: moments[moment], stepMs: 2_000 };
  const panels = new Map<string, DrawnPanel>();
  for (const name of names)
    for (const panel of await drawDashboard(drawing, name, range, join(output, `${moment}-${name}.png`)))
      panels.set(`${name} / ${panel.title}`, panel);
  return panels;
}

const titlesOf = (panels: Map<string, DrawnPanel>, matches: (panel: DrawnPanel) => boolean) =>
  [...panels].filter(([, panel]) => matches(panel)).map(([title]) => title);

scenario("dashboards: a healthy swarm shows nothing red", async () => {
  const panels = await draw("healthy", [...dashboards.map(({ name }) => name), "runbooks"]);
  expect(titlesOf(panels, ({ red }) => red > 0)).toEqual([]);
  expect(titlesOf(panels, ({ text }) => text === "" || text === "No data")).toEqual([]);
  expect(panels.get("swarm / Settlement")?.text).toBe("Settling");
  expect(panels.get("swarm / Settlement")?.green).toBeGreaterThan(0);
  expect(panels.get("rollout / Stage")?.text).toBe("Idle");
});

scenario("dashboards: an upgrade shows its stage, what it waits for, and both fleets", async () => {
  const shadowing = await draw("shadowing", ["rollout"]);
  expect(shadowing.get("rollout / Stage")?.text).toBe("Shadowing");
  expect(shadowing.get("rollout / Waits for")?.text).toMatch(/^The (shadow|green gateway)$/);
  const panels = await draw("upgrading");
  expect(panels.get("rollout / Stage")?.text).toBe("Promoting");
  expect(panels.get("rollout / Shadow")?.text).toBe("of 100 blocks 100% of 500 payments 100%");
  expect(panels.get("rollout / Seats")?.text).toMatch(/^of 4 greens started 100% of 4 seats moved (50|75)%$/);
  expect(panels.get("rollout / Settlement")?.text).toMatch(/Settling|Slow/);
  const compared = titlesOf(panels, ({ title }) => title.startsWith("Blue against green"));
  expect(new Set(compared.map((title) => panels.get(title)?.text))).toEqual(new Set(["blue green"]));
});

scenario("dashboards: a stall is red in the first row of each", async () => {
  const panels = await draw("stalled");
  expect(titlesOf(panels, ({ inFirstRow, red }) => inFirstRow && red > 0)).toEqual(
    expect.arrayContaining([
      ...["swarm", "rollout", "validator", "gateway"].map((name) => `${name} / Settlement`),
      "operator / Swarms that are not ready",
    ]),
  );
  expect(panels.get("swarm / Settlement")?.text).toBe("Stalled");
});

scenario("dashboards: once nothing reports, the first rows show no value and nothing green", async () => {
  const panels = await draw("ended");
  const claimsSomething = ({ text, green }: DrawnPanel) => green > 0 || !/^(No data|None reported)$/.test(text);
  expect(titlesOf(panels, (panel) => panel.inFirstRow && claimsSomething(panel))).toEqual([]);
});
