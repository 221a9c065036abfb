/**
 * Hours and days pass between rounds. In the healed world about twelve more follow: at each step a member restarts, the
 * other features play a round, and a bank resends what it has paid and asks about it.
 */

import { receiptOf } from "../../../protocol/ledger/state/receipt-codes.ts";
import { dateAt, dayMs, isRemembered } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { MessageOptions } from "../../driver/testing/payment-messages.ts";
import { trueTime } from "../../driver/testing/swarm.ts";
import { awaitHub } from "../links/directory-age.ts";
import { eraDepth } from "../short-eras.ts";
import { resendOf } from "../simulated-banks.ts";
import type { HostileWorld } from "../world.ts";
import type { Feature } from "./feature.ts";

type Paid = MessageOptions & { readonly valueDate: number };

export const days: Feature = {
  name: "days",
  probability: 0.11,
  shape: ({ rounds }) => ({ rounds: Math.ceil(rounds / 2) }),
  create(dice) {
    let isStepping = false;
    /** With a restore, the twelve days pass on one of the two chains. */
    const generation = dice.below(2);
    return {
      round(world) {
        if (!isStepping && dice.chance(0.2)) world.passTime(dayMs / 12 + dice.below(dayMs));
      },
      async finish(world, playRound) {
        if (world.scenario.features.includes("restore") && world.generation !== generation) return;
        isStepping = true;
        await passDays(world, playRound);
        isStepping = false;
      },
      tookEffect: ({ swarm, tip }) => tip.time > swarm.chain.genesis.time + dayMs,
    };
  },
};

async function passDays(world: HostileWorld, playRound: () => Promise<void>): Promise<void> {
  const { swarm, tip, dice, running } = world;
  const paid: Paid[] = [];
  for (let step = 0; step < 5 && !world.violation(); step++) {
    if (step > 0) {
      // Otherwise the next days would excuse a message that the last round has lost.
      await world.until(world.progress.isAnswered);
      const restarted = dice.pick(running());
      world.crash(restarted);
      world.passTime(step * dayMs + dice.below(dayMs));
      await world.start(restarted);
    }
    if (step === 4 && dice.chance(0.5)) await crossLongGap(world);
    const now = trueTime(swarm.world);
    const timeAt = (node: number) => swarm.nodes[node]?.driver?.services.horizon().time ?? 0;
    if (!(await world.until(() => world.present().every((node) => timeAt(node) > now - 3_600_000))))
      return world.report("liveness", "block time does not follow the clocks");
    await awaitHub(world);
    for (const asked of running()) {
      const lost = await findLost(world, asked, paid);
      if (lost) return world.report("true answer", `${asked} denies ${lost.id}, whose date it claims to remember`);
    }
    if (step > 0) await playRound();
    paid.push(await payAndResend(world, paid));
    // The first payments can be forgotten only if their era ends early enough.
    const era = () => Math.floor(tip.height / 2 ** eraDepth);
    const current = era();
    if (step === 1) await world.until(() => era() > current);
  }
}

/** Lets more time pass than block time may cross, until the correct members' operators confirm the date. */
async function crossLongGap(world: HostileWorld): Promise<void> {
  const { swarm, tip } = world;
  const limit = trueTime(swarm.world) + 30 * dayMs;
  world.passTime(31 * dayMs);
  if (await world.until(() => tip.time > limit, 1_500)) world.report("block time", "a month has passed unconfirmed");
  // A member forgets the confirmation if it restarts itself.
  for (let i = 0; i < 10 && tip.time <= limit; i++) {
    for (const node of world.running()) swarm.driver(node).services.confirmDate(trueTime(swarm.world));
    await world.until(() => tip.time > limit, 3_000);
  }
}

/** Sends the earlier payments again in several ways, and returns a new one that has settled. */
async function payAndResend(world: HostileWorld, paid: readonly Paid[]): Promise<Paid> {
  const { dice } = world;
  const step = paid.length;
  const resends = (way: string) => paid.map((first) => resendOf(first, `${first.id} ${way} ${step}`, dice.random));
  // These have expired, and some of the others are for more than the bank has.
  const late = resends("late").map((entry) => ({ ...entry, life: -7_200_000 }));
  const unfunded = resends("again").map((each) => ({ ...each, amount: dice.pick([1, 2_000_000_000]) }));
  if (step > 0) world.submitBundle(dice.pick(world.running()), [...late, ...resends("bundled")]);
  const fresh = { id: `day${step}`, valueDate: dateAt(trueTime(world.swarm.world)) };
  const [first, ...others] = (await world.decide([fresh, ...unfunded])).map(
    (each) => receiptOf(each?.code ?? -1)?.name,
  );
  if (first !== "settled" || others.includes(undefined))
    world.report("liveness", `the payments of ${fresh.valueDate} end as [${[first, ...others]}]`);
  world.log(`on ${fresh.valueDate} resends end as [${others}]`);
  return fresh;
}

/** Returns a payment that the member finds by only one of its ids or by none, although its horizon covers it. */
async function findLost({ swarm }: HostileWorld, node: number, paid: readonly Paid[]): Promise<Paid | undefined> {
  const { paidAt, horizon } = swarm.driver(node).services;
  for (const each of paid) {
    const uses = await paidAt(0, [{ uetr: swarm.uetr(each.id, 0) }, { reference: swarm.reference(each.id, 0) }]);
    if (uses.some(({ height }) => height === 0) && isRemembered(each.valueDate, horizon().forgottenUntil)) return each;
  }
  return undefined;
}
