/** This project as a measured system. */
import { figureNames } from "./figures/figure.ts";
import { startBenchFleet } from "./fleet.ts";
import type { System } from "./system-under-test.ts";

export const validatorSwarmSystem: System = {
  name: "validator-swarm",
  description: "four validator processes, every region required, durable votes",
  figures: figureNames,
  singlesWindow: 163_840,
  start: startBenchFleet,
};
