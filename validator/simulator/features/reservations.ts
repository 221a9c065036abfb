/** Banks reserve money and set floors and ceilings while they pay. Some orders reach a member only after newer ones. */
import { type LiquidityChanges, liquidityOrderRecord } from "../../../protocol/codec/liquidity-order.ts";
import type { MessageOptions } from "../../driver/testing/payment-messages.ts";
import { pendingAccountOf, trueTime } from "../../driver/testing/swarm.ts";
import { banks } from "../parties.ts";
import { listReceipts } from "../run-history-types.ts";
import type { HostileWorld } from "../world.ts";
import type { Feature } from "./feature.ts";
import { drawWaitingPayment } from "./pending.ts";

export const reservations: Feature = {
  name: "reservations",
  probability: 0.3,
  create(dice) {
    const orders = new Set<string | undefined>();
    const delayed: MessageOptions[] = [];
    return {
      prepare(world) {
        // A shard knows no bank until it has heard from its hub.
        for (const bank of banks.filter((each) => world.tip.state.institutions[each]))
          orders.add(world.submit(world.anyMember(), drawOrder(world, "first order", bank)));
      },
      round(world, round) {
        const { submit, submitBundle, anyMember } = world;
        const bank = dice.pick(banks);
        for (const order of [drawOrder(world, `order ${round}`, bank), ...delayed.splice(0)])
          orders.add(submit(anyMember(), order));
        delayed.push(drawOrder(world, `late order ${round}`, dice.pick(banks)));
        for (const i of [0, 1, 2]) {
          const drawn = drawWaitingPayment(world, `reserved ${round} ${i}`, dice.pick([bank, dice.pick(banks)]));
          const payment = { ...drawn, payments: 1, amount: 1 + dice.below(500) };
          if (dice.chance(0.3)) submitBundle(anyMember(), [payment]);
          else submit(anyMember(), payment);
        }
      },
      tookEffect: ({ recorder }) => listReceipts(recorder.facts).some(({ hash }) => orders.has(hash)),
    };
  },
};

function drawOrder({ swarm, dice }: HostileWorld, id: string, institution: number): MessageOptions {
  const account = pendingAccountOf(institution);
  const createdAt = Math.floor(trueTime(swarm.world));
  const some = (below: number) => (dice.chance(0.6) ? dice.below(below) : undefined);
  const changes: LiquidityChanges = {
    urgentReservation: dice.below(800),
    instantReservation: some(400),
    floor: some(1_200),
    ceiling: dice.chance(0.1) ? null : some(2_000),
  };
  const { type, uetr, reference } = liquidityOrderRecord({ account, currency: 978, createdAt, changes }, 0);
  return { id, institution, debtor: account, creditor: account, amount: createdAt, terms: { type, uetr, reference } };
}
