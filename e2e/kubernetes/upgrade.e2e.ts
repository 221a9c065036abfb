/** The production swarm gets a new operator, and new releases. */
import { describe } from "vitest";
import { recordBound } from "../../testkit/bounds.ts";
import { requireCores, scenario } from "../../testkit/scenario.ts";
import { sized } from "../../testkit/size.ts";
import { type Act, useProduction } from "./production-scenarios.ts";
import { actWhilePaying } from "./production-swarm.ts";
import { testOperatorUpgrade, testPromotion, testUpgrade, testUpgradeBesideBusyCore } from "./upgrade.ts";

const { underLoad, context } = useProduction(["prometheus"]);

/** A rollout runs sixteen validators on seven nodes. `four-seat-upgrade.e2e.ts` has the size for two cores. */
function rolloutUnderLoad(title: string, act: Act): void {
  scenario(title, async (test) => {
    requireCores(test, 4);
    const { gapMs, figures } = await actWhilePaying(context(), act);
    recordBound("kubernetes/rollout-gap", gapMs);
    return figures;
  });
}

underLoad("operator-upgrade: a new operator replaces no pod", testOperatorUpgrade);

describe("rollouts", () => {
  for (const run of sized({ usual: [], long: [1, 2, 3] }))
    rolloutUnderLoad(`busy-upgrade: beside a busy core (${run})`, testUpgradeBesideBusyCore);
  for (const release of sized({ usual: [], long: ["0.2.0", "0.1.0"] }))
    rolloutUnderLoad(`upgrade: to ${release}, for good`, (each) => testPromotion(each, release));
  rolloutUnderLoad("upgrade: a new release, blue-green, and back", testUpgrade);
});
