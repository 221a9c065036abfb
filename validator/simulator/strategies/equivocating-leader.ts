import type { Proposal, SeatIndex } from "../../../protocol/consensus/types.ts";
import {
  alterProposal,
  type ByzantineMember,
  type Misbehaviour,
  type Strategy,
  signVote,
  splitPeers,
} from "./strategy.ts";

/** Proposes two valid blocks in each view that it leads, each to its own half (or both to some), and votes for both. */
export const equivocatingLeader: Strategy = { name: "equivocating-leader", misbehave };

function misbehave(puppet: ByzantineMember): Misbehaviour {
  function support(to: readonly SeatIndex[], proposal: Proposal): void {
    const { hash, header } = proposal.block;
    const { epoch, view } = header;
    const votes = (["notarize", "finalize"] as const).map((kind) =>
      signVote(puppet, { kind, epoch, view, block: hash }),
    );
    for (const seat of to) {
      puppet.send(seat, { kind: "proposal", proposal });
      for (const vote of votes) puppet.send(seat, { kind: "vote", vote });
    }
  }

  return {
    onSend(message, bytes) {
      if (message.kind !== "proposal") return puppet.broadcast(bytes);
      const { proposal } = message;
      const { time } = proposal.block.header;
      // The other block differs in its content or only in its time. Both are valid.
      const other = alterProposal(puppet, proposal, { time: time + 1 }, puppet.random() < 0.5 ? { batches: [] } : {});
      const [one, rest] = splitPeers(puppet);
      const both = puppet.random() < 0.3;
      support(both ? [...one, ...rest] : one, proposal);
      support(rest, other);
    },
  };
}
