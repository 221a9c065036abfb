import type { Strategy } from "./strategy.ts";

/** Flips bits in its messages, in the encoding and in signatures. */
export const garbling: Strategy = {
  name: "garbling",
  misbehave: (member) => ({
    onSend(_, bytes) {
      const rate = member.random() < 0.5 ? 0.02 : 1 / bytes.length;
      const garbled = bytes.map((byte) => (member.random() < rate ? byte ^ (1 << (member.random() * 8)) : byte));
      if (Buffer.compare(garbled, bytes) !== 0) member.attacked();
      member.broadcast(garbled);
    },
  }),
};
