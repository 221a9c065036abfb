import type { Strategy } from "./strategy.ts";

/** Takes part in everything but never finalizes. Views are notarized, and finality needs all other members. */
export const finalizeWithholding: Strategy = {
  name: "finalize-withholding",
  misbehave: (member) => ({
    onSend(message, bytes) {
      if (message.kind !== "vote" || message.vote.kind !== "finalize") member.broadcast(bytes);
      else member.attacked();
    },
  }),
};
