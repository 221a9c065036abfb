import type { Strategy } from "./strategy.ts";

/** Flips bits in its messages, in the encoding and in signatures. */
export const garbling: Strategy = {
  name: "garbling",
  misbehave: (puppet) => ({
    onSend(_, bytes) {
      const rate = puppet.random() < 0.5 ? 0.02 : 1 / bytes.length;
      puppet.broadcast(bytes.map((byte) => (puppet.random() < rate ? byte ^ (1 << (puppet.random() * 8)) : byte)));
    },
  }),
};
