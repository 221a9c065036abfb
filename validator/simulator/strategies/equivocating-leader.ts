import type { Proposal, SeatIndex } from "../../../protocol/consensus/types.ts";
import { alterProposal, type Strategy, signVote, splitPeers } from "./strategy.ts";

/** Proposes two valid blocks in each view that it leads, each to its own half (or both to some), and votes for both. */
export const equivocatingLeader: Strategy = {
  name: "equivocating-leader",
  misbehave(member) {
    function support(to: readonly SeatIndex[], proposal: Proposal): void {
      const { hash, header } = proposal.block;
      const { epoch, view } = header;
      const votes = (["notarize", "finalize"] as const).map((kind) =>
        signVote(member, { kind, epoch, view, block: hash }),
      );
      for (const seat of to) {
        member.send(seat, { kind: "proposal", proposal });
        for (const vote of votes) member.send(seat, { kind: "vote", vote });
      }
    }

    return {
      onSend(message, bytes) {
        if (message.kind !== "proposal") return member.broadcast(bytes);
        const { proposal } = message;
        const { time } = proposal.block.header;
        // The other block differs in its content or only in its time. Both are valid.
        const other = alterProposal(member, proposal, { time: time + 1 }, member.random() < 0.5 ? { batches: [] } : {});
        const [one, rest] = splitPeers(member);
        const both = member.random() < 0.3;
        support(both ? [...one, ...rest] : one, proposal);
        support(rest, other);
        if (rest.length > 0) member.attacked();
      },
    };
  },
};
