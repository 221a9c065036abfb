/** Several planners on one chain, each with a model world of its own, under a running clock and a random schedule. */
import { plan } from "../plan.ts";
import { progressEvents } from "./events.ts";
import { performPrefix } from "./operator.ts";
import { createScenario, runningWorld, specOf } from "./scenarios.ts";
import { votes } from "./voting.ts";
import { copyWorld, editRegion, keysFor, type ModelSpec, now, quorumOf, type Scenario, type World } from "./world.ts";
import { observe } from "./world-to-snapshot.ts";

export const maintenanceKinds = ["drain", "restart", "blue-green", "scale"] as const;
export type Maintenance = (typeof maintenanceKinds)[number];

export interface SitesRun {
  /** Number of sites of equal weight. Those without maintenance have no planner. */
  readonly sites: number;
  readonly maintenance: readonly Maintenance[];
  readonly takesTurns: boolean;
  readonly random: () => number;
}

interface ModelSite {
  world: World;
  readonly index: number;
  readonly scenario: Scenario;
  readonly maintenance: Maintenance;
  readonly clockErrorMs: number;
  /** Seconds for which it still takes a silent seat for live. */
  readonly lag: number;
  /** For each of its seats that does not vote, the second at which it stopped. */
  readonly awaySince: Map<string, number>;
}

const weight = 12;
const maxSeconds = 1_200;

/** Every world calls its own site "s". These names for the others keep the sites' order. */
const nameIn = (viewer: number, site: number) => `${site < viewer ? "a" : "t"}${site}`;

function createSite({ sites, takesTurns, random }: SitesRun, maintenance: Maintenance, index: number): ModelSite {
  const others = Array.from({ length: sites }, (_, i) => nameIn(index, i)).toSpliced(index, 1);
  const members = others.map((id) => ({ id, power: weight, region: id, zones: [], ...keysFor(`key ${id}`) }));
  const base = specOf([weight], 1, { members, takesTurns });
  const changes: Record<Maintenance, Partial<ModelSpec>> = {
    drain: {},
    restart: { podRevision: "b" },
    "blue-green": { podRevision: "b", rollout: { ...base.rollout, strategy: "BlueGreen", rollbackWindow: 10_000 } },
    scale: { replicas: 2 },
  };
  const scenario = createScenario("site", [base, { ...base, ...changes[maintenance] }]);
  const world = { ...copyWorld(runningWorld(scenario)), spec: 1 };
  if (maintenance === "drain") Object.assign(editRegion(world, 0).nodes[0] ?? {}, { drained: true });
  const [clockErrorMs, lag] = [Math.round(4_000 * random()) - 2_000, 2 + Math.floor(9 * random())];
  return { world, index, scenario, maintenance, clockErrorMs, lag, awaySince: new Map() };
}

function reconcile(site: ModelSite, second: number): void {
  const { world, scenario } = site;
  const [blockTime, time] = [now + 1_000 * second, now + 1_000 * second + site.clockErrorMs];
  const seen = observe(world, scenario);
  const reports = seen.reports.map((each) => ({ ...each, observedAt: time, ...(each.blockTime && { blockTime }) }));
  const planned = plan(scenario.specs[1]!, { ...seen, reports }, time);
  const { next, breach } = performPrefix(world, planned, planned.actions.length, scenario, true);
  if (breach) throw new Error(breach);
  if (next.lock?.acquiredAt === now) next.lock = { ...next.lock, acquiredAt: time };
  if (next.lock?.submittedAt === now) next.lock = { ...next.lock, submittedAt: time };
  site.world = next;
}

/** Takes one step of the site's cluster. Pods start slowly, so that they are often away for longer than a turn. */
function progress(site: ModelSite, random: () => number): void {
  const events = progressEvents(site.world, site.scenario);
  const event = events[Math.floor(random() * events.length)];
  if (!event || (event.label.endsWith(" starts") && random() > 0.05)) return;
  site.world = event.next;
  if (site.world.chain?.pending) site.world = progressEvents(site.world, site.scenario).at(-1)?.next ?? site.world;
}

const ownSeats = ({ world }: ModelSite) => world.chain?.current.members.filter(({ managed }) => managed) ?? [];

/** Records which of the site's seats are away, and shows its seats to the others, each with its lag. */
function publish(site: ModelSite, all: readonly ModelSite[], second: number): void {
  const { world, awaySince } = site;
  const voters = world.regions.flatMap((region) => region.processes.filter((each) => votes(world, region, each)));
  for (const { id, blsKey } of ownSeats(site))
    if (voters.some(({ key }) => key === blsKey)) awaySince.delete(id);
    else if (!awaySince.has(id)) awaySince.set(id, second);
  for (const other of all) {
    const { chain, silent } = other.world;
    if (other === site || !chain || !world.chain) continue;
    const name = nameIn(other.index, site.index);
    const seats = ownSeats(site).map(({ id, power, blsKey }) => {
      const keys = keysFor(`${name} ${blsKey}`);
      return { id: `${name} ${id}`, power, region: name, zones: [], ...keys, site: name, managed: false };
    });
    const members = [...chain.current.members.filter((member) => member.site !== name), ...seats];
    const current = { ...chain.current, members, epoch: Math.max(1, world.chain.current.epoch) };
    const noticed = [...awaySince].filter(([, since]) => second - since >= other.lag).map(([id]) => `${name} ${id}`);
    const rest = silent.filter((id) => !id.startsWith(`${name} `));
    other.world = { ...other.world, chain: { ...chain, current }, silent: [...rest, ...noticed] };
  }
}

function isFinished(site: ModelSite): boolean {
  const { world, scenario, awaySince, maintenance } = site;
  const { replicas, podRevision } = scenario.specs[1]!;
  const pods = world.regions.flatMap((region) => region.pods);
  const isDrained = maintenance !== "drain" || pods.every(({ node }) => node !== "r0-n0");
  const isUpdated = pods.every(({ revision }) => revision === podRevision);
  return awaySince.size === 0 && ownSeats(site).length === replicas && isUpdated && isDrained;
}

/** Begins all maintenance at once, and runs until it is finished or has taken the quorum. */
export function runSites(run: SitesRun): "finished" | "quorum lost" | "stuck" {
  const sites = run.maintenance.map((maintenance, index) => createSite(run, maintenance, index));
  const start = 10 + Math.floor(120 * run.random());
  for (const site of sites) publish(site, sites, start);
  for (let second = start; second < start + maxSeconds; second += 1) {
    for (const site of sites) {
      reconcile(site, second);
      progress(site, run.random);
      publish(site, sites, second);
      const away = sites.flatMap((each) => ownSeats(each).filter(({ id }) => each.awaySince.has(id)));
      const voting = away.reduce((sum, { power }) => sum - power, run.sites * weight);
      if (voting < quorumOf(site.world, site.scenario)) return "quorum lost";
    }
    if (sites.every(isFinished)) return "finished";
  }
  return "stuck";
}
