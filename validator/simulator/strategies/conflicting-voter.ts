import { zeroDigest } from "../../../protocol/consensus/types.ts";
import { createDeduplicator, type Strategy, sendVote, splitPeers } from "./strategy.ts";

/**
 * Notarizes every block that it receives, finalizes views that it also nullifies, and sends each half of the members
 * something different.
 */
export const conflictingVoter: Strategy = {
  name: "conflicting-voter",
  misbehave(member) {
    const isNew = createDeduplicator();

    return {
      onSend(message, bytes) {
        // The driver's own votes are dropped, because they would follow the rules.
        if (message.kind !== "vote") member.broadcast(bytes);
      },
      onReceive(_, message) {
        if (message.kind !== "proposal") return;
        const { hash: block, header } = message.proposal.block;
        const { epoch, view } = header;
        if (!isNew(`${epoch} ${view} ${block}`)) return;
        const [one, rest] = splitPeers(member);
        member.attacked();
        const everyone = [...one, ...rest];
        sendVote(member, everyone, { kind: "notarize", epoch, view, block });
        sendVote(member, member.random() < 0.5 ? everyone : one, { kind: "nullify", epoch, view, block: zeroDigest });
        sendVote(member, member.random() < 0.5 ? everyone : rest, { kind: "finalize", epoch, view, block });
      },
    };
  },
};
