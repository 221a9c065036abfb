/** A primary region that leads most views, often through a faulty member that censors. Governance may move the roles. */
import type { Roles } from "../../../protocol/ledger/state/membership/region-roles.ts";
import type { Motion } from "../council.ts";
import type { Dice } from "../dice.ts";
import { censoringLeader } from "../strategies/censoring-leader.ts";
import type { Feature } from "./feature.ts";

export const roles: Feature = {
  name: "roles",
  probability: 0.2,
  shape({ regions, faulty }, dice) {
    const [first] = faulty.keys();
    if (first === undefined || dice.chance(0.25)) return { roles: drawRoles(regions, dice) };
    const censors = dice.chance(2 / 3);
    return {
      roles: drawRoles(regions, dice, regions[first]),
      faulty: censors ? new Map([...faulty, [first, censoringLeader]]) : faulty,
    };
  },
  create(dice) {
    let move: Motion | undefined;
    return {
      round({ scenario, council, log }) {
        if (move?.outcome === "open" || !dice.chance(0.05)) return;
        const next = drawRoles(scenario.regions, dice);
        log(`the primary is to be ${next.primary}`);
        move = council.propose({ kind: "set-members", roles: next });
      },
      tookEffect: ({ tip }) => tip.state.set.roles !== undefined && tip.height > 0,
    };
  },
};

function drawRoles(regions: readonly string[], dice: Dice, primary = dice.pick(regions)): Roles {
  const others = regions.filter((region) => region !== primary);
  return others.length > 0 && dice.chance(0.8) ? { primary, secondary: dice.pick(others) } : { primary };
}
