/**
 * `npm run e2e:consortium`: banks with an operator each, two of them on real control planes, with HAProxy between them
 * and payments in all directions. Needs micromamba, and root to install HAProxy. Scenarios build on each other, except
 * the rounds: `-t round` runs only those, and `-t story` only the rest.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect } from "vitest";
import { bundlePrograms } from "../../../devnet/devnet.ts";
import { termsFor } from "../../../devnet/sites/manifests.ts";
import { install } from "../../../testkit/programs.ts";
import { scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { openSite, type Site, type SiteContext } from "./consortium-site.ts";
import { listProcesses, type Maintenance, maintain, monitorChain, patchSpec, untilReconciled } from "./maintenance.ts";
import { createLoad } from "./payment-load.ts";

const maxGapMs = 3_000;

const directory = useLogDirectory("consortium-");
const defer = useCleanup();
const load = createLoad();
let context: SiteContext;
let frankfurt: Site;
let stockholm: Site;
let newYork: Site;
let singapore: Site;
let toronto: Site;
let sites: readonly Site[];

const save = (file: string, text: string) => writeFileSync(join(directory, file), text);
const saveCard = async (site: Site) =>
  save(`${site.name}.card`, await site.swarm(`card ${site.name} --sign ${site.key}`));
const seconds = (ms: number) => `${Math.round(ms / 1_000)} s`;

beforeAll(async () => {
  install("haproxy");
  context = { directory, defer, programs: await bundlePrograms(directory) };
  frankfurt = await openSite(context, 0, "real");
  stockholm = await openSite(context, 1, "embedded");
  newYork = await openSite(context, 2, "real");
  singapore = await openSite(context, 3, "embedded");
  sites = [frankfurt, stockholm, newYork, singapore];
  defer(load.close);
  await Promise.all(sites.map(saveCard));
  save("terms.yaml", JSON.stringify(termsFor(sites.map((site) => site.gateway().bic))));
  save("genesis.json", await frankfurt.swarm(`found terms.yaml ${sites.map(({ name }) => `${name}.card`).join(" ")}`));
  await Promise.all(sites.map((site) => site.swarm(`join ${site.name} genesis.json --yes`)));
  await Promise.all(sites.map(untilReconciled));
  console.log(await load.during(sites, async () => "founded"));
});

/** What Frankfurt, Stockholm, New York and Singapore begin at the same moment. */
const rounds: readonly (readonly Maintenance[])[] = [
  ["drain", "drain", "drain", "drain"],
  ["rolling", "rolling", "rolling", "rolling"],
  ["blue-green", "drain", "scale up", "rolling"],
  ["drain", "blue-green", "scale down", "drain"],
  ["rolling", "drain", "blue-green", "drain"],
  ["drain", "rolling", "drain", "blue-green"],
  ["drain", "drain", "rolling", "rolling"],
  ["rolling", "rolling", "drain", "drain"],
  ["rolling", "drain", "rolling", "drain"],
  ["drain", "rolling", "drain", "rolling"],
];

for (const [round, kinds] of rounds.entries())
  scenario(`round ${round + 1}: ${kinds.join(", ")}`, () =>
    load.during(sites, async () => {
      const stop = monitorChain(sites);
      await Promise.all(sites.map((site, i) => maintain(site, kinds[i]!, round)));
      const { away, gapMs, gapEnd } = stop();
      // Each site has 12 of 48, and F is 15.
      expect(away, "sites away at once").toBe(1);
      expect(gapMs, `gap between blocks, until ${gapEnd}`).toBeLessThanOrEqual(maxGapMs);
      return `${away} site away, longest gap ${gapMs} ms`;
    }),
  );

/** The first site proposes, and the others approve through their own clusters. They must be exactly the threshold. */
async function govern(change: string, proposer: Site, ...approvers: readonly Site[]): Promise<void> {
  await proposer.swarm(`propose ${proposer.name} ${change} --sign ${proposer.key}`);
  for (const site of approvers) {
    await site.until("shown the proposal", ({ governance }) => governance?.proposals?.length === 1);
    await site.swarm(
      `approve ${site.name} ${site.observer.status()?.governance?.proposals?.[0]?.id} --sign ${site.key}`,
    );
  }
  for (const site of [proposer, ...approvers])
    await site.until("executed", ({ governance }) => !governance?.proposals?.length);
}

/** Deletes the volume of the site's only seat with its key, and returns the time until another identity votes, ms. */
async function loseSeat(site: Site): Promise<number> {
  const { name, identity } = site.observer.status()!.seats.find((seat) => seat.identity !== "")!;
  await site.kubectl(`delete pvc,pod ${identity} --wait=false`);
  return site.until("repaired", ({ seats }) =>
    seats.some((seat) => seat.name === name && seat.identity !== identity && seat.identity && seat.voting === "yes"),
  );
}

async function expel(site: Site, proposer: Site, ...approvers: readonly Site[]): Promise<void> {
  await govern(`expel ${site.name}`, proposer, ...approvers);
  for (const each of sites) await each.until("without the site", ({ power }) => power?.total === 12 * sites.length);
}

describe("story", () => {
  scenario("a site's only seat is lost, and returns unaided", () =>
    load.during(sites, async () => `back after ${seconds(await loseSeat(newYork))}`),
  );

  scenario("one control plane is killed, and the others still pay, repair and govern", () =>
    load.during(sites, async () => {
      await frankfurt.plane!.killApiServer();
      await expect(frankfurt.kubectl("get pods")).rejects.toThrow("refused");
      const repairedMs = await loseSeat(stockholm);
      const { bic } = stockholm.gateway();
      save("fund.yaml", `{ kind: fund, institution: ${bic}, currency: EUR, amount: 5.00 }`);
      await govern("-f fund.yaml", singapore, newYork, stockholm);
      load.net.set(bic, load.net.get(bic)! + 500);
      await frankfurt.plane!.startApiServer();
      await frankfurt.until("up to date", ({ epoch }) => epoch >= stockholm.observer.status()!.epoch);
      return `repaired after ${seconds(repairedMs)}`;
    }),
  );

  scenario("a fifth bank joins by one proposal, and no other process restarts", async () => {
    const founders = sites;
    const processes = () => Promise.all(founders.map((site) => listProcesses(site, "app.kubernetes.io/component")));
    const before = await processes();
    const joined = await load.during(sites, async () => {
      toronto = await openSite(context, 4, "embedded");
      await saveCard(toronto);
      save("altered.card", readFileSync(join(directory, "toronto.card"), "utf8").replace("localhost", "localghost"));
      await expect(govern("admit altered.card", newYork)).rejects.toThrow(/altered|signature/);
      await govern(
        `admit toronto.card --account ${toronto.gateway().bic}:EUR:100000000.00`,
        newYork,
        stockholm,
        frankfurt,
      );
      save("invitation.json", await newYork.swarm("invite newyork"));
      await toronto.swarm("join toronto invitation.json --yes");
      return `voting after ${seconds(await toronto.until("voting", ({ power }) => power?.available === 60))}`;
    });
    await untilReconciled(toronto);
    sites = [...sites, toronto];
    const figures = await load.during(sites, async () => joined);
    expect(await processes()).toEqual(before);
    return figures;
  });

  scenario("an absent site delays a drain, status names it, and its expulsion ends that", () => {
    sites = [frankfurt, stockholm, newYork, toronto];
    return load.during(sites, async () => {
      await patchSpec(singapore, { hibernate: true });
      await newYork.until("aware of it", ({ sites }) =>
        sites?.some(({ name, voting }) => name === "singapore" && voting === "no"),
      );
      const blocked = newYork.observer.status()?.conditions.find(({ type }) => type === "EvictionAllowed");
      expect(blocked).toMatchObject({ status: "False", message: expect.stringContaining("singapore") });
      await expel(singapore, toronto, frankfurt, stockholm, newYork);
      await maintain(newYork, "drain");
      return "drained";
    });
  });

  scenario("one of four is expelled while it runs, and its card is not accepted again", () => {
    sites = [frankfurt, stockholm, newYork];
    return load.during(sites, async () => {
      await expel(toronto, stockholm, newYork, frankfurt);
      await expect(govern("admit toronto.card", newYork)).rejects.toThrow(/used|expelled/);
      return "expelled";
    });
  });
});

scenario("after each round and story, balances equal the payments that the banks saw", async () => {
  for (const site of sites) {
    const { bic, url } = site.gateway();
    const tls = `${site.name}/tls/${bic}`;
    const shown = await site.swarm(
      `balance ${bic} --gateway ${url} --ca ${tls}/ca.crt --cert ${tls}/tls.crt --key ${tls}/tls.key`,
    );
    expect(shown.replaceAll(",", "")).toContain((100_000_000 + load.net.get(bic)! / 100).toFixed(2));
  }
});
