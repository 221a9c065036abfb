import { zeroDigest } from "../../../protocol/consensus/types.ts";
import { alterProposal, type Strategy, sendVote, splitPeers } from "./strategy.ts";

/**
 * Sends each member consistent but different proposals, notarize and finalize votes. Only members that compare what
 * they received can detect it.
 */
export const splitEquivocator: Strategy = {
  name: "split-equivocator",
  misbehave(member) {
    const [one, rest] = splitPeers(member);
    // With an empty half the member would be honest.
    const all = [...one, ...rest];
    const [some, others] = one.length > 0 && rest.length > 0 ? [one, rest] : [all.slice(1), all.slice(0, 1)];

    return {
      onSend(message, bytes) {
        if (message.kind === "proposal") {
          const { proposal } = message;
          const other = alterProposal(member, proposal, { time: proposal.block.header.time + 1 });
          for (const seat of some) member.send(seat, message);
          for (const seat of others) member.send(seat, { kind: "proposal", proposal: other });
          member.attacked();
        } else if (message.kind === "vote" && message.vote.kind === "finalize") {
          sendVote(member, some, message.vote);
          sendVote(member, others, { ...message.vote, kind: "nullify", block: zeroDigest });
          member.attacked();
        } else member.broadcast(bytes);
      },
    };
  },
};
