import { zeroDigest } from "../../../protocol/consensus/types.ts";
import { type ByzantineMember, createDeduplicator, type Misbehaviour, type Strategy, signVote } from "./strategy.ts";

/** Sends only nullify votes, at once and in every view that it learns of. */
export const nullifyOnly: Strategy = { name: "nullify-only", misbehave };

function misbehave(member: ByzantineMember): Misbehaviour {
  const isNew = createDeduplicator();
  return {
    onSend(message, bytes) {
      if (message.kind === "vote" && message.vote.kind === "nullify") member.broadcast(bytes);
    },
    onReceive(_, message) {
      if (message.kind !== "proposal") return;
      const { epoch, view } = message.proposal.block.header;
      if (!isNew(`${epoch} ${view}`)) return;
      member.broadcast({ kind: "vote", vote: signVote(member, { kind: "nullify", epoch, view, block: zeroDigest }) });
      member.attacked();
    },
  };
}
