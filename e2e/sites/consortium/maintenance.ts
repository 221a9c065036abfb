/** What a site's platform team does to it, and a monitor of the effect on the chain. */

import { expect } from "vitest";
import { timeBound } from "../../../testkit/bounds.ts";
import { requestBlocks } from "../../../testkit/faults/blocks.ts";
import { buildReleaseImage, releaseNumbered } from "../../../testkit/releases/builds.ts";
import type { Site } from "../../../testkit/sites.ts";
import { waitUntilReconciled } from "../../../testkit/swarm/changes.ts";

/** Times a wait for something that a site may do only in its turn. `wait` is given a limit against hangs. */
export const awaitTurn = (wait: (limitMs: number) => Promise<unknown>): Promise<unknown> =>
  timeBound("sites/maintenance-turn", () => wait(300_000));

const validators = "app.kubernetes.io/component=validator";
const blueGreen = { strategy: "BlueGreen", shadow: { minBlocks: 20, minPayments: 10 }, rollbackWindowSeconds: 0 };

/** `round` makes the revision new. */
const kinds = {
  async drain(site: Site) {
    const node = site.view.seats[0]!.region;
    await site.run(`kubectl drain ${node} --pod-selector ${validators} --delete-emptydir-data`);
    await site.run(`kubectl uncordon ${node}`);
  },
  rolling: (site: Site, round: number) =>
    site.patchSpec({ rollout: { strategy: "Rolling" }, consensus: { advanced: { maxTimeout: 10_001 + round } } }),
  async "blue-green"(site: Site, round: number) {
    const { image } = await buildReleaseImage(releaseNumbered(2 + round), site.directory, ["validator", "gateway"]);
    await site.patchSpec({ rollout: blueGreen, image });
  },
  "scale up": (site: Site) => site.patchSpec({ replicas: 2 }),
  "scale down": (site: Site) => site.patchSpec({ replicas: 1 }),
};
export type Maintenance = keyof typeof kinds;

/** Resolves when the site has other validator processes than before, and they vote. */
export async function maintain(site: Site, kind: Maintenance, round = 0): Promise<void> {
  const processes = () => site.pods("validator").map((pod) => pod.pid());
  const before = processes();
  await kinds[kind](site, round);
  await awaitTurn((ms) => waitUntilReconciled(site, ms));
  await Promise.all(site.validators().map((validator) => validator.ready()));
  expect(processes(), `${kind} at ${site.name}`).not.toEqual(before);
}

/** Follows the validators' own status streams. A site is away while none of its validators answers that it votes. */
export function monitorChain(sites: readonly Site[]) {
  const worst = { away: 0, gapMs: 0, gapEnd: "" };
  let newest = { height: 0, at: performance.now() };
  function sample(): void {
    const seats = sites.map(({ view }) => view.state.seats().filter(({ reachable }) => reachable));
    worst.away = Math.max(worst.away, seats.filter((own) => !own.some(({ status }) => status?.voting)).length);
    const height = Math.max(...seats.flat().map(({ status }) => status?.finalizedHeight ?? 0));
    const gapMs = Math.round(performance.now() - newest.at);
    if (gapMs > worst.gapMs) Object.assign(worst, { gapMs, gapEnd: new Date().toISOString() });
    if (height > newest.height) newest = { height, at: performance.now() };
  }
  const stops = sites.map(({ view }) => view.state.watch(sample));
  // A pause of the payments must not count as a gap.
  const ticking = setInterval(() => requestBlocks(sites[0]!), 1_000).unref();
  return () => {
    clearInterval(ticking);
    for (const stop of stops) stop();
    sample();
    return worst;
  };
}
