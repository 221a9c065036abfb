import type { Vote } from "../../../protocol/consensus/types.ts";
import { zeroDigest } from "../../../protocol/consensus/types.ts";
import { type ByzantineMember, createDeduplicator, type Misbehaviour, type Strategy, signVote } from "./strategy.ts";

/**
 * Impersonates other members: copies every vote in each member's name, sends certificates with all signers over its one
 * signature, and proposals under the leader's name. None of it may take a vote's slot, start an assembly or end a view.
 */
export const impersonator: Strategy = { name: "impersonator", misbehave };

function misbehave(member: ByzantineMember): Misbehaviour {
  const isNew = createDeduplicator();
  const others = member.seats.filter((seat) => seat !== member.seat);

  function forgeVotes(vote: Omit<Vote, "signer">): void {
    for (const signer of others) member.broadcast({ kind: "vote", vote: { ...vote, signer } });
  }

  return {
    onReceive(from, message) {
      // Votes by another impersonator are ignored, because the two would otherwise never stop.
      if (message.kind === "vote" && message.vote.signer === from) return forgeVotes(message.vote);
      if (message.kind !== "proposal") return;
      const { proposal } = message;
      const { epoch, view } = proposal.block.header;
      if (!isNew(`${epoch} ${view}`)) return;
      const { signature } = signVote(member, { kind: "nullify", epoch, view, block: zeroDigest });
      // Ed25519 signatures are listed, not aggregated. A certificate with too few would not even be decoded.
      const ofAll = signature.length === 64 ? Buffer.concat(member.seats.map(() => signature)) : signature;
      const ballots = [
        { kind: "nullify", block: zeroDigest },
        { kind: "notarize", block: proposal.block.hash },
        { kind: "finalize", block: proposal.block.hash },
      ] as const;
      for (const { kind, block } of ballots) {
        forgeVotes({ kind, epoch, view, block, signature });
        const certificate = { kind, epoch, view, block, signers: member.seats, signature: ofAll };
        member.broadcast({ kind: "certificate", certificate });
      }
      // This is the leader's block with this member's signature.
      const forged = {
        ...proposal,
        signature: member.signers.peer.sign(new TextEncoder().encode(proposal.block.hash)),
      };
      member.broadcast({ kind: "proposal", proposal: forged });
      member.attacked();
    },
  };
}
