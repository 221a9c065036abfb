import { toHex } from "../../../protocol/codec/binary-reader-writer.ts";
import { digest, height } from "../../../protocol/consensus/types.ts";
import { sha256 } from "../../../protocol/crypto/hash.ts";
import { alterProposal, type Strategy, substituteProposals } from "./strategy.ts";

const falseRoot = digest(toHex(sha256(new TextEncoder().encode("a state that never was"))));

/**
 * Proposes blocks whose header names a state that never existed, or an older one, and votes for them. No correct member
 * may vote for them or quarantine itself.
 */
export const wrongRootLeader: Strategy = {
  name: "wrong-root-leader",
  misbehave(member) {
    const onSend = substituteProposals(member, (proposal) => {
      const { rootHeight, root } = proposal.block.header;
      const draw = member.random();
      // Sometimes it is honest, so that others keep following it.
      if (draw < 0.2) return undefined;
      const older = { rootHeight: height(Math.max(0, rootHeight - 1)), root };
      return alterProposal(member, proposal, draw < 0.8 ? { root: falseRoot } : older);
    });
    return {
      onSend(message, bytes) {
        onSend(message, bytes);
        if (message.kind !== "vote" || message.vote.kind !== "notarize") return;
        // The member finalizes its proposal first, whether notarized or not.
        onSend({ kind: "vote", vote: { ...message.vote, kind: "finalize" } }, bytes);
      },
    };
  },
};
