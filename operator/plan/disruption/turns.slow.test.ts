import { expect, test } from "vitest";
import { createRandom } from "../../../lib/random.ts";
import { type Maintenance, maintenanceKinds, runSites } from "../model-checker/sites.ts";

/** `TURN_SEEDS=200` explores further. */
const seeds = Array.from({ length: Number(process.env["TURN_SEEDS"] ?? 3) }, (_, seed) => seed);
const outcomesOf = (sites: number, maintenance: readonly Maintenance[], takesTurns = true) =>
  seeds.map((seed) => runSites({ sites, maintenance, takesTurns, random: createRandom(seed) }));
const allFinished = seeds.map(() => "finished");

test.each(maintenanceKinds.flatMap((first) => maintenanceKinds.map((second) => [first, second] as const)))(
  "two planners keep the quorum and finish: %s beside %s",
  (first, second) => expect(outcomesOf(4, [first, second])).toEqual(allFinished),
);

test.each([4, 7])("%i sites that all drain or restart at once keep the quorum, but only with turns", (sites) => {
  const maintenance = Array.from({ length: sites }, (_, i): Maintenance => (i % 2 === 0 ? "drain" : "restart"));
  expect(outcomesOf(sites, maintenance)).toEqual(allFinished);
  expect(outcomesOf(sites, maintenance, false)).toContain("quorum lost");
});
