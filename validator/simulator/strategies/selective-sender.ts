import type { Strategy } from "./strategy.ts";

/** Sends each message to some members and not to others. */
export const selectiveSender: Strategy = {
  name: "selective-sender",
  misbehave: (puppet) => ({
    onSend(_, bytes) {
      for (const seat of puppet.seats) if (seat !== puppet.seat && puppet.random() < 0.5) puppet.send(seat, bytes);
    },
    refuse: () => (puppet.random() < 0.5 ? "no" : undefined),
  }),
};
