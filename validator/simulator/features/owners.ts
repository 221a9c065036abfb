/**
 * The sites' owners name operators, for the current epoch or another, repeat earlier transactions, and give a faulty
 * member's seat new keys or another name while evidence is on its way. None of it may stop a correct member.
 */

import type { GovernanceTransaction } from "../../../protocol/consensus/types.ts";
import { blsSigner } from "../../../protocol/crypto/bls.ts";
import type { ActionDocument } from "../../../protocol/ledger/state/governance/action.ts";
import { buildSiteTransaction } from "../../../protocol/ledger/state/governance/transaction.ts";
import { evidenceAgainst, publicKeysOf, seatRotation } from "../../driver/testing/governance-transactions.ts";
import { seeded, signerNamed } from "../../driver/testing/payment-messages.ts";
import { siteOf } from "../parties.ts";
import { grantedActions } from "../run-history-types.ts";
import type { HostileWorld } from "../world.ts";
import type { Feature } from "./feature.ts";

export const owners: Feature = {
  name: "owners",
  probability: 0.2,
  shape: () => ({ sites: true }),
  create(dice) {
    const sent: (GovernanceTransaction | undefined)[] = [];
    let hasRotated = false;

    async function send(world: HostileWorld, transaction: GovernanceTransaction | undefined): Promise<void> {
      sent.push(transaction);
      await world.request(transaction);
    }

    function nameOperator(world: HostileWorld, epochsAhead: number): Promise<void> {
      const node = world.anyMember();
      const operator = world.keys.named(`named operator ${sent.length}`).key;
      return send(
        world,
        asOwner(world, node, { kind: "set-site-operator", site: siteOf(node), operator }, epochsAhead),
      );
    }

    async function rotate(world: HostileWorld, seat: number): Promise<void> {
      const { swarm, tip } = world;
      hasRotated = true;
      world.log(`the owner of ${seat} gives it new keys`);
      const next = { bls: blsSigner(seeded("rotated bls")), peer: signerNamed("rotated peer") };
      const action = dice.chance(0.5) ? seatRotation(swarm, seat, next) : renaming(world, seat, next);
      await send(world, asOwner(world, seat, action));
      await world.request(evidenceAgainst(swarm, seat, tip.state.set.epoch));
    }

    return {
      prepare: (world) => nameOperator(world, 0),
      async round(world) {
        const [faulty] = world.scenario.faulty.keys();
        if (faulty !== undefined && !hasRotated && dice.chance(0.1)) await rotate(world, faulty);
        if (dice.chance(0.15)) await world.request(dice.pick(sent));
        if (dice.chance(0.25)) await nameOperator(world, dice.below(2));
      },
      tookEffect: ({ recorder }) => grantedActions(recorder.facts).some(({ authority }) => authority === "site"),
    };
  },
};

/** Returns the action that moves a seat's power to a new one with these keys. */
function renaming({ tip }: HostileWorld, node: number, next: Parameters<typeof publicKeysOf>[0]): ActionDocument {
  const site = siteOf(node);
  const [former, id] = [`seat-${node}`, `${site}-renamed`];
  const { power, region, zones = [] } = tip.state.set.members.find((each) => each.id === former) ?? {};
  const seat = { id, power, region, zones: [...zones], ...publicKeysOf(next, { site, seat: id }) };
  return { kind: "set-seats", site, remove: [former], members: [seat] };
}

/** Signs as the present owner of the node's site; undefined if the chain has no such site. */
export function asOwner({ swarm, tip, keys }: HostileWorld, node: number, action: ActionDocument, epochsAhead = 0) {
  const site = tip.state.governance.sites?.find(({ name }) => name === siteOf(node));
  if (!site) return undefined;
  const signer = { site: site.name, role: "owner", sign: keys.holderOf(site.owner).sign } as const;
  return buildSiteTransaction(swarm.chain.chainId, tip.state.set.epoch + epochsAhead, action, signer);
}
