import type { Strategy } from "./strategy.ts";

/**
 * Sends votes with signatures that do not verify, so that each assembly with them fails and the bad ones have to be
 * found. Half of the time the bytes are no point of the curve, otherwise a genuine signature of something else.
 */
export const slotFiller: Strategy = {
  name: "slot-filler",
  misbehave(member) {
    let other = new Uint8Array(96).fill(7);
    return {
      onSend(message, bytes) {
        if (message.kind !== "vote") return member.broadcast(bytes);
        const { vote } = message;
        const garbage = new Uint8Array(96).fill(7);
        const signature = member.random() < 0.5 ? garbage : other;
        other = vote.signature.slice();
        member.broadcast({ kind: "vote", vote: { ...vote, signature } });
        member.attacked();
        // Sometimes the genuine vote follows, too late to be recorded.
        if (member.random() < 0.3) member.broadcast(bytes);
      },
    };
  },
};
