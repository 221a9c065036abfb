/** Three banks net their payments: they prefund, start writers, give notice, and co-sign the agent's cycles. */
import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import type { GovernanceTransaction } from "../../../protocol/consensus/types.ts";
import {
  buildAgentTransaction,
  buildInstitutionTransaction,
} from "../../../protocol/ledger/state/governance/transaction.ts";
import { entry, hpkeKey, netIn, signCycle } from "../../../protocol/ledger/testing/netting.ts";
import { seeded } from "../../driver/testing/payment-messages.ts";
import { bicOf, type NamedSigner, troubledBanks } from "../parties.ts";
import type { HostileWorld } from "../world.ts";
import { type Feature, wasGranted } from "./feature.ts";

/** Banks by their index in the group. */
const members = [1, ...troubledBanks];
const orderKinds = ["prefund-netting", "register-netting-writer", "give-netting-notice"] as const;

const groupOf = ({ tip }: HostileWorld) => tip.state.netting?.[0];
const keyOf = ({ tip, keys }: HostileWorld, bank: number) => keys.holderOf(tip.state.institutions[bank]?.key);

export const netting: Feature = {
  name: "netting",
  probability: 0.2,
  create: (dice) => ({
    async prepare(world) {
      if (groupOf(world)) return;
      const terms = members.map((bank) => ({ bic: bicOf(bank), paymentLimit: 1_000, cycleLimit: 5_000 }));
      world.council.demand({
        kind: "open-netting-group",
        group: "retail",
        currency: "EUR",
        agent: { key: world.keys.named("agent").key, address: "https://agent.example" },
        auditorKey: hpkeKey,
        terms: { members: terms, noticeSeconds: dice.pick([1, 600]) },
      });
      await world.until(() => groupOf(world) !== undefined);
      for (const bank of members) await world.request(drawOrder(world, bank, keyOf(world, bank), "prefund-netting"));
      await world.until(() => groupOf(world)?.members.every(({ balance }) => balance > 0) === true, 2_000);
    },
    async round(world) {
      const bank = dice.pick(members);
      if (dice.chance(0.5)) await world.request(drawOrder(world, bank, keyOf(world, bank)));
      if (dice.chance(0.5)) await world.request(drawCycle(world, bank));
      if (dice.chance(0.02))
        world.council.propose({ kind: "retire-netting-member", group: "retail", member: bicOf(3) });
    },
    async finish(world) {
      // Bank 1 is never suspended, and its key never revoked.
      const hasNetted = () => groupOf(world)?.cycles.length !== 0;
      for (let i = 0; i < 4 && !hasNetted(); i++) {
        if (!(await world.request(drawCycle(world, 1))))
          await world.request(drawOrder(world, 1, keyOf(world, 1), "prefund-netting"));
        await world.until(hasNetted, 500);
      }
    },
    tookEffect: (world) => wasGranted(world, "settle-cycle"),
  }),
};

/** Draws a member's next order; undefined in a world without netting. */
export function drawOrder(
  world: HostileWorld,
  bank: number,
  { sign }: NamedSigner,
  kind = world.dice.pick(orderKinds),
): GovernanceTransaction | undefined {
  const { swarm, tip, dice } = world;
  const member = groupOf(world)?.members[members.indexOf(bank)];
  if (!member) return undefined;
  const order = { group: "retail", bic: member.bic, sequence: member.sequence, expiresAt: tip.time + 3_600_000 };
  const writer = { id: toHex(seeded(`writer ${dice.random()}`).subarray(0, 16)), key: hpkeKey };
  const { chainId } = swarm.chain;
  if (kind === "prefund-netting") return buildInstitutionTransaction(chainId, { kind, ...order, amount: 400 }, sign);
  if (kind === "give-netting-notice")
    return buildInstitutionTransaction(chainId, { kind, ...order, withdraw: 100 }, sign);
  return buildInstitutionTransaction(chainId, { kind, ...order, writer }, sign);
}

/** Draws the next cycle, in which this bank pays another member. */
function drawCycle(world: HostileWorld, bank: number): GovernanceTransaction | undefined {
  const { swarm, dice } = world;
  const group = groupOf(world);
  if (!group) return undefined;
  const payee = dice.pick(members.filter((other) => other !== bank));
  const netted = netIn(group, [entry(members.indexOf(bank), members.indexOf(payee), 1 + dice.below(150))]);
  const cycle = signCycle(swarm.chain.chainId, group, netted, { keys: members.map((each) => keyOf(world, each)) });
  return buildAgentTransaction(swarm.chain.chainId, cycle, world.keys.named("agent").sign);
}
