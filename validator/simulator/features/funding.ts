/** Governance pays money into accounts and takes it out, sometimes more than is free, or under a used reference. */
import { accountNamed, banks } from "../parties.ts";
import type { HostileWorld } from "../world.ts";
import { type Feature, wasGranted } from "./feature.ts";

export const funding: Feature = {
  name: "funding",
  probability: 0.25,
  create(dice) {
    function order({ council }: HostileWorld, kind: "fund" | "withdraw"): void {
      const reference = `transfer ${dice.below(8)}`;
      council.propose({
        kind,
        reference,
        ...accountNamed(dice.below(2 * banks.length)),
        amount: 1 + dice.below(1_500),
      });
    }
    return {
      prepare: (world) => order(world, "fund"),
      round(world) {
        if (dice.chance(0.4)) order(world, dice.pick(["fund", "withdraw"]));
      },
      tookEffect: (world) => wasGranted(world, "fund") || wasGranted(world, "withdraw"),
    };
  },
};
