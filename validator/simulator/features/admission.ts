/** Governance admits the newcomer's site. Its owner joins the governors, and its learner takes a seat. */
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { cardBytes, cardContentSchema } from "../../../protocol/ledger/state/governance/site-card.ts";
import { regionsOf } from "../../../protocol/ledger/state/membership/site.ts";
import { publicKeysOf } from "../../driver/testing/governance-transactions.ts";
import type { Motion } from "../council.ts";
import { nodeOfSeat, siteOf } from "../parties.ts";
import type { HostileWorld } from "../world.ts";
import type { Feature } from "./feature.ts";
import { asOwner } from "./owners.ts";

const isSeated = ({ tip, newcomer }: HostileWorld) =>
  tip.state.set.members.some(({ id }) => nodeOfSeat(id) === newcomer);

export const admission: Feature = {
  name: "admission",
  probability: 0.16,
  shape: ({ newcomer = 0 }) => ({ sites: true, newcomer }),
  create(dice) {
    const motions = new Map<HostileWorld, Motion>();

    async function advance(world: HostileWorld): Promise<boolean> {
      const { newcomer = 0, council, request } = world;
      if (!motions.has(world)) motions.set(world, council.demand({ kind: "admit-site", card: cardOf(world) }));
      if (isSeated(world) || !world.isUp(newcomer)) return false;
      return request(asOwner(world, newcomer, { kind: "set-seats", site: siteOf(newcomer), members: [seatOf(world)] }));
    }

    return {
      async round(world) {
        if (dice.chance(0.5)) await advance(world);
      },
      async finish(world) {
        await advance(world);
        await world.until(world.council.isIdle);
        if (await advance(world)) await world.until(() => isSeated(world), 5_000);
      },
      tookEffect: isSeated,
    };
  },
};

function seatOf({ swarm, newcomer = 0 }: HostileWorld) {
  const site = siteOf(newcomer);
  const id = `${site}-0`;
  return {
    id,
    power: 1,
    region: "region-new",
    zones: [],
    ...publicKeysOf(swarm.signersOf(newcomer), { site, seat: id }),
  };
}

function cardOf(world: HostileWorld) {
  const { swarm, keys, newcomer = 0, generation } = world;
  const owner = keys.named(`owner of the newcomer ${generation}`);
  const seats = [seatOf(world)];
  const content = cardContentSchema.parse({
    chainName: swarm.chain.genesis.chainName,
    expiresAt: world.tip.time + 365 * 86_400_000,
    site: { name: siteOf(newcomer), owner: owner.key, regions: regionsOf(seats), profile: { protocolVersion: 2 } },
    seats,
  });
  return { content, signature: toHex(owner.sign(cardBytes(content))) };
}
