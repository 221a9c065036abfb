import type { Strategy } from "./strategy.ts";

/** Takes part in everything but never finalizes. Views are notarized, and finality needs all other members. */
export const finalizeWithholding: Strategy = {
  name: "finalize-withholding",
  misbehave: (member) => ({
    onSend(message, bytes) {
      // The finalizations that its driver assembles contain its signature.
      if (message.kind === "certificate" && message.certificate.kind === "finalize") return;
      if (message.kind === "proposal")
        return member.broadcast({ ...message, proposal: { ...message.proposal, finalization: undefined } });
      if (message.kind !== "vote" || message.vote.kind !== "finalize") member.broadcast(bytes);
      else member.attacked();
    },
  }),
};
