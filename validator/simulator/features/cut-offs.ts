/**
 * Governance gives the euro a cut-off for customer payments, shortly before midnight UTC. In the healed world that
 * evening comes: banks pay, queue and resend across the cut-off and the close, and a member restarts between the two.
 */

import { receiptCode, receiptOf } from "../../../protocol/ledger/state/receipt-codes.ts";
import { dateAt, dayMs } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { closingDailyAt } from "../../../protocol/ledger/testing/calendars.ts";
import type { MessageOptions } from "../../driver/testing/payment-messages.ts";
import { pendingAccountOf, punctualBank, trueTime } from "../../driver/testing/swarm.ts";
import { cutOffMs } from "../checkers/business-days.ts";
import { banks } from "../parties.ts";
import { resendOf } from "../simulated-banks.ts";
import type { HostileWorld } from "../world.ts";
import { type Feature, hasReceipt } from "./feature.ts";

const calendar = closingDailyAt("24:00", new Date(cutOffMs).toISOString().slice(11, 19));
const kinds: readonly Partial<MessageOptions>[] = [
  {},
  { atomic: true },
  { terms: { type: "institution-transfer" } },
  { terms: { instant: true } },
];

export const cutOffs: Feature = {
  name: "cut-offs",
  probability: 0.08,
  create: (dice) => ({
    prepare: ({ council }) => void council.propose({ kind: "set-calendar", currency: "EUR", calendar }),
    round({ swarm, submit, anyMember }, round) {
      const valueDate = dateAt(trueTime(swarm.world) + dice.pick([-dayMs, dayMs]));
      submit(anyMember(), { id: `other day ${round}`, institution: dice.pick(banks), valueDate, ...dice.pick(kinds) });
    },
    finish: spendEvening,
    tookEffect: (world) => hasReceipt(world, (code) => code === receiptCode("late")),
  }),
};

async function spendEvening(world: HostileWorld): Promise<void> {
  const { swarm, tip, dice, generation } = world;
  // Otherwise the passing day would excuse a message that the last round has lost.
  await world.until(world.progress.isAnswered);
  const now = trueTime(swarm.world);
  const evening = cutOffMs - 3_000;
  const midnight = now - (now % dayMs) + (now % dayMs < evening ? 0 : dayMs);
  const valueDate = dateAt(midnight);
  const reach = async (time: number) => {
    const hasCome = await world.until(() => tip.time >= time);
    if (!hasCome) world.report("liveness", "block time does not follow the clocks");
  };
  const sent: MessageOptions[] = [];
  async function pay(when: string): Promise<void> {
    const fresh = [0, punctualBank].flatMap((institution) =>
      [...kinds, { debtor: pendingAccountOf(institution), amount: 1_000_000 }].map((kind, i) => {
        return { id: `${when} ${i} on chain ${generation}`, institution, valueDate, ...kind };
      }),
    );
    const copies = sent.map((first) => resendOf(first, `${first.id}, again ${when}`, dice.random));
    const all = [...fresh, ...copies.filter(() => dice.chance(0.3))];
    // The punctual bank may be suspended or robbed, so nobody waits for its answers.
    const { awaited = [], others = [] } = Object.groupBy(all, (each) =>
      each.institution === 0 ? "awaited" : "others",
    );
    for (const message of others) world.submit(dice.pick(world.running()), message);
    const answers = await world.decide(awaited);
    if (answers.includes(undefined)) world.report("liveness", `a payment ${when} gets no answer`);
    world.log(`payments ${when} end as [${answers.map((each) => receiptOf(each?.code ?? -1)?.name)}]`);
    sent.push(...fresh);
  }

  world.passTime(midnight + evening - now);
  await reach(midnight + evening - 1_000);
  await pay("in time");
  await reach(midnight + cutOffMs);
  await pay("after the cut-off");
  const restarted = dice.pick(world.running());
  world.crash(restarted);
  await world.start(restarted);
  await reach(midnight + dayMs + 1_000);
  await pay("after the close");
  await world.until(world.progress.isAnswered);
}
