import type { Strategy } from "./strategy.ts";

/** Sends each message to some members and not to others. */
export const selectiveSender: Strategy = {
  name: "selective-sender",
  misbehave: (member) => ({
    onSend(_, bytes) {
      for (const seat of member.seats) {
        if (seat === member.seat) continue;
        if (member.random() < 0.5) member.send(seat, bytes);
        else member.attacked();
      }
    },
    refuse: () => (member.random() < 0.5 ? "no" : undefined),
  }),
};
