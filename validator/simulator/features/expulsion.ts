/** Governance expels a site, faulty or correct, and the seats after it move up. */
import type { Motion } from "../council.ts";
import { faultPower } from "../epoch-voting-power.ts";
import { siteOf } from "../parties.ts";
import type { Scenario } from "../scenario.ts";
import type { HostileWorld } from "../world.ts";
import { type Feature, wasGranted } from "./feature.ts";

export const expulsion: Feature = {
  name: "expulsion",
  probability: 0.2,
  shape: (scenario, dice) => ({
    sites: true,
    leaver: dice.pick([...scenario.powers.keys()].filter((node) => isSafeWithout(scenario, node))),
  }),
  create(dice) {
    const motions = new Map<HostileWorld, Motion>();

    function expel(world: HostileWorld): void {
      if ((motions.get(world)?.outcome ?? "refused") !== "refused") return;
      motions.set(world, world.council.propose({ kind: "expel-site", site: siteOf(world.scenario.leaver ?? 0) }));
    }

    return {
      round(world) {
        if (dice.chance(0.2)) expel(world);
      },
      async finish(world) {
        expel(world);
        await world.until(world.council.isIdle);
      },
      tookEffect: (world) => wasGranted(world, "expel-site"),
    };
  },
};

/** Returns whether the faulty members would still have at most F power. No rule can know that. */
function isSafeWithout({ powers, faulty }: Scenario, leaver: number): boolean {
  const left = powers.with(leaver, 0);
  return faulty.keys().reduce((sum, node) => sum + left[node]!, 0) <= faultPower(left);
}
