/** A set so large that aggregators collect the votes, often so few that all of a view are faulty. */
import { maxAllToAllMembers } from "../../../protocol/consensus/parameters.ts";
import type { Feature } from "./feature.ts";

/** The generator draws the members and their strategies. */
export const aggregators: Feature = {
  name: "aggregators",
  probability: 0.08,
  shape: ({ parameters }, dice) => ({ parameters: { ...parameters, aggregators: dice.pick([1, 2, 4, 4]) } }),
  create: () => ({ tookEffect: ({ scenario, tip }) => scenario.powers.length > maxAllToAllMembers && tip.height > 0 }),
};
