/** What a site's platform team does to it, and a monitor of the effect on the chain. */
import { expect } from "vitest";
import type { Site } from "./consortium-site.ts";

const validators = "app.kubernetes.io/component=validator";

export const patchSpec = (site: Site, spec: object) =>
  site.kubectl(`patch validatorswarm ${site.name} --type=merge -p ${JSON.stringify({ spec })}`);

/** Returns the uid and restart count of each pod. */
export const listProcesses = (site: Site, selector = validators) =>
  site.kubectl(
    `get pods -l ${selector} --no-headers -o custom-columns=A:metadata.uid,B:status.containerStatuses[0].restartCount`,
  );

export async function untilReconciled(site: Site): Promise<void> {
  const generation = Number(await site.kubectl(`get validatorswarm ${site.name} -o jsonpath={.metadata.generation}`));
  await site.until(
    "reconciled",
    ({ conditions, observedGeneration }) =>
      observedGeneration === generation && conditions.some(({ reason }) => reason === "Reconciled"),
  );
}

const blueGreen = { strategy: "BlueGreen", shadow: { minBlocks: 20, minPayments: 10 }, rollbackWindowSeconds: 0 };

/** `round` makes the revision new. */
const kinds = {
  async drain(site: Site) {
    await site.kubectl(`drain ${site.node} --pod-selector ${validators} --delete-emptydir-data`);
    await site.kubectl(`uncordon ${site.node}`);
  },
  rolling: (site: Site, round: number) =>
    patchSpec(site, { rollout: { strategy: "Rolling" }, consensus: { hintTimeout: 51 + round } }),
  "blue-green": (site: Site, round: number) =>
    patchSpec(site, { rollout: blueGreen, consensus: { hintTimeout: 51 + round } }),
  "scale up": (site: Site) => patchSpec(site, { replicas: 2 }),
  "scale down": (site: Site) => patchSpec(site, { replicas: 1 }),
};
export type Maintenance = keyof typeof kinds;

/** Resolves when the site has other validator processes than before, and they vote. */
export async function maintain(site: Site, kind: Maintenance, round = 0): Promise<void> {
  const before = await listProcesses(site);
  await kinds[kind](site, round);
  await untilReconciled(site);
  // A validator without a seat is retired later.
  await site.until("rid of former validators", ({ seats }) =>
    site.observer.pods().every((pod) => !/-g\d+$/.test(pod) || seats.some(({ identity }) => identity === pod)),
  );
  // Unlike the observer, kubectl lists a pod until it has terminated.
  await expect
    .poll(() => listProcesses(site), { interval: 1_000, timeout: 60_000, message: `${kind} at ${site.name}` })
    .not.toBe(before);
}

/** Follows the validators' own status streams. A site is away while none of its validators answers that it votes. */
export function monitorChain(sites: readonly Site[]) {
  const worst = { away: 0, gapMs: 0, gapEnd: "" };
  let newest = { height: 0, at: performance.now() };
  function sample(): void {
    const seats = sites.map(({ observer }) => observer.view.state.seats().filter(({ reachable }) => reachable));
    worst.away = Math.max(worst.away, seats.filter((own) => !own.some(({ status }) => status?.voting)).length);
    const height = Math.max(...seats.flat().map(({ status }) => status?.finalizedHeight ?? 0));
    const gapMs = Math.round(performance.now() - newest.at);
    if (gapMs > worst.gapMs) Object.assign(worst, { gapMs, gapEnd: new Date().toISOString() });
    if (height > newest.height) newest = { height, at: performance.now() };
  }
  const stops = sites.map(({ observer }) => observer.view.state.watch(sample));
  return () => {
    for (const stop of stops) stop();
    sample();
    return worst;
  };
}
