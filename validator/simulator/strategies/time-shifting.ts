import type { Digest } from "../../../protocol/consensus/types.ts";
import { alterProposal, type Strategy, substituteProposals } from "./strategy.ts";

/** Dates its blocks as early as their parents allow, or up to four seconds ahead, and votes for them. */
export const timeShifting: Strategy = {
  name: "time-shifting",
  misbehave(member) {
    const times = new Map<Digest, number>([[member.config.anchor.hash, member.config.anchor.time]]);
    return {
      onReceive(_, message) {
        if (message.kind === "proposal") times.set(message.proposal.block.hash, message.proposal.block.header.time);
      },
      onSend: substituteProposals(member, (proposal) => {
        const { parent, time } = proposal.block.header;
        const earliest = (times.get(parent) ?? time - Math.floor(10_000 * member.random())) + 1;
        const shifted = member.random() < 0.6 ? earliest : time + Math.floor(4_000 * member.random());
        const altered = alterProposal(member, proposal, { time: shifted });
        times.set(altered.block.hash, shifted);
        return altered;
      }),
    };
  },
};
