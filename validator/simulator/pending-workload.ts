/** Banks whose payments are held, queued and scheduled, and which decide about them at any time, also too late or twice. */
import { hexToBytes } from "@noble/hashes/utils.js";
import { pendingId } from "../../protocol/codec/pending-payment.ts";
import type { MessageOptions } from "../driver/testing/payment-messages.ts";
import { pendingAccountOf, trueTime } from "../driver/testing/swarm.ts";
import { resendOf } from "./passing-days.ts";
import type { HostileWorld } from "./world.ts";

/** Returns a function that submits one round's messages. */
export function createPendingWorkload(world: HostileWorld): (round: number) => void {
  const { swarm, scenario } = world;
  const draw = (below: number) => Math.floor(swarm.world.random() * below);
  const submit = (options: MessageOptions) => world.submit(draw(scenario.powers.length), options);
  const sent: { readonly hash: string; readonly receiver: number; readonly options: MessageOptions }[] = [];

  function pay(id: string): void {
    const [institution, receiver] = [draw(4), draw(4)];
    const soon = Math.ceil(trueTime(swarm.world) / 1_000) + draw(3);
    const terms = [{ instant: true }, { instant: true }, { urgent: true }, { notBefore: soon }, { rejectAt: soon }][
      draw(5)
    ];
    const options = {
      ...{ id, institution, debtor: pendingAccountOf(institution), creditor: pendingAccountOf(receiver) },
      ...{ payments: 2, amount: 1 + draw(terms?.instant ? 300 : 1_200), terms, private: "Erika Mustermann" },
      ...(terms?.instant && { life: 500 + draw(3_000) }),
    };
    const hash = submit(options);
    if (hash) sent.push({ hash, receiver, options });
  }

  function decide(id: string, { hash, receiver, options }: (typeof sent)[number]): void {
    const type = options.terms?.instant ? (["accept", "accept", "reject"] as const)[draw(3)] : "cancel";
    const { life: _, ...payment } = options;
    const terms = { type, uetr: pendingId(hexToBytes(hash), draw(2)) } as const;
    const decision = { ...payment, id, payments: 1, terms, ...(type !== "cancel" && { institution: receiver }) };
    if (draw(2) === 0) submit(decision);
    else world.submitBundle(draw(scenario.powers.length), [decision]);
  }

  return (round) => {
    for (const [i, earlier] of sent.slice(-4).entries()) {
      if (draw(3) === 0) decide(`decision ${round} ${i}`, earlier);
      if (draw(10) === 0) submit(resendOf(earlier.options, `copy ${round} ${i}`, swarm.world.random));
    }
    for (const i of [0, 1]) pay(`pending ${round} ${i}`);
  };
}
