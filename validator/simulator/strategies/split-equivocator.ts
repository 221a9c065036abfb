import { zeroDigest } from "../../../protocol/consensus/types.ts";
import {
  alterProposal,
  type ByzantineMember,
  type Misbehaviour,
  type Strategy,
  sendVote,
  splitPeers,
} from "./strategy.ts";

/**
 * Sends each member consistent but different proposals, notarize and finalize votes. Only members that compare what
 * they received can detect it.
 */
export const splitEquivocator: Strategy = { name: "split-equivocator", misbehave };

function misbehave(puppet: ByzantineMember): Misbehaviour {
  const [one, rest] = splitPeers(puppet);
  // With an empty half the puppet would be honest.
  const [some, others] =
    one.length === 0
      ? [rest.slice(1), rest.slice(0, 1)]
      : rest.length === 0
        ? [one.slice(1), one.slice(0, 1)]
        : [one, rest];

  return {
    onSend(message, bytes) {
      if (message.kind === "proposal") {
        const { proposal } = message;
        const other = alterProposal(puppet, proposal, { time: proposal.block.header.time + 1 });
        for (const seat of some) puppet.send(seat, message);
        for (const seat of others) puppet.send(seat, { kind: "proposal", proposal: other });
      } else if (message.kind === "vote" && message.vote.kind === "finalize") {
        sendVote(puppet, some, message.vote);
        sendVote(puppet, others, { ...message.vote, kind: "nullify", block: zeroDigest });
      } else puppet.broadcast(bytes);
    },
  };
}
