import type { Gossip } from "../../../protocol/codec/gossip.ts";
import type { ByzantineMember, Misbehaviour, Strategy } from "./strategy.ts";

const maxReplayed = 256;

/** Repeats its own votes, and others' blocks and certificates, long after their views. */
export const staleReplay: Strategy = { name: "stale-replay", misbehave };

function misbehave(member: ByzantineMember): Misbehaviour {
  const heap: Gossip[] = [];
  const keep = (message: Gossip) => {
    if (heap.length < maxReplayed) heap.push(message);
    else heap[Math.floor(member.random() * maxReplayed)] = message;
  };
  return {
    onSend(message, bytes) {
      if (member.random() < 0.8) member.broadcast(bytes);
      for (let i = 0; i < 2 && heap.length > 0; i++) {
        const old = heap[Math.floor(member.random() * heap.length)];
        if (!old) continue;
        member.broadcast(old);
        member.attacked();
      }
      keep(message);
    },
    onReceive(_, message) {
      if (message.kind === "proposal" || message.kind === "certificate") keep(message);
    },
  };
}
