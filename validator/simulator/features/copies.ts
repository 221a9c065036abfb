/**
 * Banks send copies of their attempts: signed again, by their present key or their delegate, at any member, or withheld
 * until the first copy was rejected. `checkers/final-rejections.ts` judges the result.
 */
import { dateAt, dayMs } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { defaultLifetimeMs, type MessageOptions } from "../../driver/testing/payment-messages.ts";
import { pendingAccountOf, trueTime } from "../../driver/testing/swarm.ts";
import { listRejections } from "../checkers/final-rejections.ts";
import { banks } from "../parties.ts";
import type { HostileWorld } from "../world.ts";
import type { Feature } from "./feature.ts";
import { drawDecision } from "./pending.ts";

export const copies: Feature = {
  name: "copies",
  probability: 0.3,
  create(dice) {
    /** Copies that were signed with the first one, by message id. */
    const withheld = new Map<string, MessageOptions>();
    let cancelled: MessageOptions | undefined;
    let followedRejection = false;

    function sendDoomed(world: HostileWorld, first: MessageOptions): MessageOptions {
      const copy = copyOf(world, first);
      world.sign(copy);
      withheld.set(first.id, copy);
      world.submit(world.anyMember(), first);
      return first;
    }

    function followRejections(world: HostileWorld): void {
      const rejected = listRejections(world.history()).map(({ hash }) => world.records.submitted.get(hash)!.options);
      if (rejected.length === 0 || world.running().length === 0) return;
      followedRejection = true;
      sendCopy(world, copyOf(world, dice.pick(rejected)));
      for (const { id, institution = 0, debtor = institution, amount = 1 } of rejected) {
        const copy = withheld.get(id);
        if (!copy) continue;
        withheld.delete(id);
        const node = dice.pick(world.running());
        world.submit(node, { id: `funds for ${id}`, institution, creditor: debtor, amount });
        sendCopy(world, copy, node);
        // The account must be short again for the next attempt.
        world.submit(node, { id: `unused funds of ${id}`, institution, debtor, amount, atomic: true });
      }
    }

    return {
      round(world, round) {
        if (dice.chance(0.3)) sendDoomed(world, dice.pick(doomedAttempts(`round ${round}`, dice.pick(banks))));
        const recent = [...world.records.submitted.values()].slice(-20);
        if (recent.length > 0) sendCopy(world, copyOf(world, dice.pick(recent).options));
        if (cancelled) sendCopy(world, copyOf(world, cancelled));
        followRejections(world);
      },
      async finish(world) {
        const id = `last ${world.generation}`;
        const valueDate = dateAt(trueTime(world.swarm.world) + 9 * dayMs);
        cancelled = { id: `${id} scheduled`, creditor: 1, valueDate };
        const doomed = doomedAttempts(id, 0).map((first) => sendDoomed(world, first));
        const [scheduled] = await world.decide([cancelled, ...doomed]);
        if (scheduled)
          world.submit(dice.pick(world.running()), drawDecision(world, `${id} cancelled`, scheduled.hash, cancelled));
        followRejections(world);
      },
      tookEffect: () => followedRejection,
    };
  },
};

/** Returns attempts whose first copy is rejected, although another could be paid. */
const doomedAttempts = (name: string, institution: number): readonly MessageOptions[] => [
  // An all-or-none message cannot wait in a queue, and this is more than the small account has.
  { id: `${name} unfunded`, institution, debtor: pendingAccountOf(institution), amount: 20_000, atomic: true },
  { id: `${name} refused`, institution, terms: { refused: true } },
  { id: `${name} wholly refused`, institution, terms: { refused: true, keep: true } },
];

/** Returns the same attempt with another expiry, and so with other bytes, from a gateway that does not refuse it. */
function copyOf({ dice }: HostileWorld, first: MessageOptions): MessageOptions {
  const life = first.terms?.instant ? 500 : defaultLifetimeMs;
  return { ...first, terms: { ...first.terms, refused: false, keep: false }, life: life + 1 + dice.below(3_000) };
}

function sendCopy(world: HostileWorld, copy: MessageOptions, node = world.anyMember()): void {
  if ((copy.payments ?? 1) === 1 && world.dice.chance(0.5)) world.submitBundle(node, [copy]);
  else world.submit(node, copy);
}
