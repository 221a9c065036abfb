/** Governance expels a site, faulty or correct, and the seats after it move up. */
import { maxTransitMs } from "../../driver/voting/next-quorum-check.ts";
import type { Motion } from "../council.ts";
import { faultPower } from "../epoch-voting-power.ts";
import { nodeOfSeat, siteOf } from "../parties.ts";
import type { Scenario } from "../scenario.ts";
import type { HostileWorld } from "../world.ts";
import { type Feature, wasGranted } from "./feature.ts";

export const expulsion: Feature = {
  name: "expulsion",
  probability: 0.18,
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
      finale: expelDuringOutage,
      tookEffect: (world) => wasGranted(world, "expel-site"),
    };
  },
};

/** Loses as many members as the set tolerates, and then asks to expel one more. The chain must not grant its own end. */
async function expelDuringOutage(world: HostileWorld): Promise<void> {
  const { swarm, scenario, tip, council, running } = world;
  const powerOf = (node: number) => tip.state.set.members.find(({ id }) => nodeOfSeat(id) === node)?.power ?? 0;
  let spare = faultPower(
    tip.state.set.members.map(({ power }) => power),
    scenario.faultModel,
  );
  for (const node of [...scenario.faulty.keys(), ...running()]) {
    if (powerOf(node) > spare) continue;
    spare -= powerOf(node);
    world.log(`${node} is lost for good`);
    world.lose(node);
  }
  // No rule can allow for a loss that nobody has noticed yet.
  await swarm.world.runFor(maxTransitMs);
  const hasNoticed = (node: number) => swarm.status(node).liveMembers.every((id) => world.isUp(nodeOfSeat(id)));
  await world.until(() => running().every(hasNoticed));
  council.propose({ kind: "expel-site", site: siteOf(world.dice.pick(running())) });
  await world.until(council.isIdle);
}

/** Returns whether the faulty members would still have at most F power. No rule can know that. */
function isSafeWithout({ powers, faulty }: Scenario, leaver: number): boolean {
  const left = powers.with(leaver, 0);
  return faulty.keys().reduce((sum, node) => sum + left[node]!, 0) <= faultPower(left);
}
