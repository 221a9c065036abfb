import type { Strategy } from "./strategy.ts";

/** An honest process on a medium that loses durable bytes. It must open correctly, or name the damage and stay away. */
export const bitRot: Strategy = { name: "bit-rot", rots: true, misbehave: () => ({}) };
