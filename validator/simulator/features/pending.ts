/** Banks whose payments are held, queued and scheduled, and which decide about them and reorder them at any time, also too late or twice. */
import { hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { pendingId } from "../../../protocol/codec/pending-payment.ts";
import { priorities } from "../../../protocol/codec/record-types.ts";
import { moves } from "../../../protocol/ledger/payments/pending/reordering.ts";
import { isPending } from "../../../protocol/ledger/state/receipt-codes.ts";
import { dateAt, dayMs } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { MessageOptions } from "../../driver/testing/payment-messages.ts";
import { pendingAccountOf, trueTime } from "../../driver/testing/swarm.ts";
import { banks, ownerOf } from "../parties.ts";
import { resendOf } from "../simulated-banks.ts";
import type { HostileWorld } from "../world.ts";
import { type Feature, hasReceipt } from "./feature.ts";

export const pending: Feature = {
  name: "pending",
  probability: 0.35,
  create(dice) {
    const sent: { readonly hash: string; readonly options: MessageOptions }[] = [];
    return {
      round(world, round) {
        const { submit, submitBundle, anyMember } = world;
        for (const [i, { hash, options }] of sent.slice(-4).entries()) {
          const decision = drawDecision(world, `decision ${round} ${i}`, hash, options);
          if (dice.chance(1 / 6)) submit(anyMember(), decision);
          else if (dice.chance(1 / 5)) submitBundle(anyMember(), [decision]);
          const reorder = drawReorder(world, `reorder ${round} ${i}`, hash, options);
          if (dice.chance(1 / 2)) submit(anyMember(), reorder);
          else if (dice.chance(1 / 3)) submitBundle(anyMember(), [reorder]);
          if (dice.chance(0.1)) submit(anyMember(), resendOf(options, `again ${round} ${i}`, dice.random));
        }
        for (const i of [0, 1]) {
          const options = drawWaitingPayment(world, `pending ${round} ${i}`, dice.pick(banks));
          const hash = submit(anyMember(), options);
          if (hash) sent.push({ hash, options });
        }
      },
      tookEffect: (world) => hasReceipt(world, isPending),
    };
  },
};

/** Draws a message of two payments between the small accounts, which are likely to wait. */
export function drawWaitingPayment({ swarm, dice }: HostileWorld, id: string, institution: number): MessageOptions {
  const now = trueTime(swarm.world);
  const soon = Math.ceil(now / 1_000) + dice.below(3);
  const instant = { terms: { instant: true }, amount: 1 + dice.below(300), life: 500 + dice.below(3_000) };
  return {
    id,
    institution,
    debtor: pendingAccountOf(institution),
    creditor: pendingAccountOf(dice.pick(banks)),
    payments: 2,
    amount: 1 + dice.below(1_200),
    private: "Erika Mustermann",
    ...dice.pick([
      instant,
      instant,
      { terms: { priority: "HIGH" } },
      { terms: { priority: "URGT" } },
      { terms: { notBefore: soon } },
      { terms: { rejectAt: soon } },
      { valueDate: dateAt(now + (1 + dice.below(9)) * dayMs) },
    ]),
  };
}

/** Draws a new priority or place for a payment of the message with this hash. Now and then another bank asks for it. */
function drawReorder({ dice }: HostileWorld, id: string, hash: string, sent: MessageOptions): MessageOptions {
  const { institution = 0, debtor = institution, creditor = 0, amount = 1, payments = 1 } = sent;
  const reference = new Uint8Array(16);
  reference.set(utf8ToBytes(dice.pick([...priorities, moves.front, moves.end])));
  const terms = { type: "reorder", uetr: pendingId(hexToBytes(hash), dice.below(payments)), reference } as const;
  return { id, institution: dice.chance(0.1) ? dice.pick(banks) : institution, debtor, creditor, amount, terms };
}

/** Draws the receiver's answer to a hold, or else the sender's cancellation, for a payment of the message with this hash. */
export function drawDecision({ dice }: HostileWorld, id: string, hash: string, sent: MessageOptions): MessageOptions {
  const { institution = 0, debtor = institution, creditor = 0, amount = 1, payments = 1 } = sent;
  const type = sent.terms?.instant ? dice.pick(["accept", "accept", "reject"] as const) : "cancel";
  const terms = { type, uetr: pendingId(hexToBytes(hash), dice.below(payments)) } as const;
  return { id, institution: type === "cancel" ? institution : ownerOf(creditor), debtor, creditor, amount, terms };
}
