/** Measurements of the model's validators: in every plan either enough for a verdict, or none. */
import type { SeatWindow } from "../../analysis/measurement-window-types.ts";
import type { Samples } from "../observed-state-types.ts";
import { votes } from "./voting.ts";
import { now, type Scenario, type World } from "./world.ts";

const windows = 24;
const length = 30_000;

/** Windows up to now, of every seat that votes. */
export function generateSamples(world: World, scenario: Scenario): Samples {
  const trial = revisionOnTrial(world, scenario);
  if (!scenario.measured || trial === undefined) return { windows: [], problem: "" };
  const seats = world.regions.flatMap((region) =>
    region.processes
      .filter((process) => votes(world, region, process))
      .map(({ seat, podUid }): SeatWindow => {
        const tried = region.pods.some(({ uid, revision }) => uid === podUid && revision === trial);
        return { seat, timeouts: { trials: 1_000, events: tried && scenario.measured === "worse" ? 500 : 5 } };
      }),
  );
  const ends = Array.from({ length: windows }, (_, i) => now - (windows - 1 - i) * length);
  return { windows: ends.map((to) => ({ from: to - length, to, seats })), problem: "" };
}

/** The revision under trial: a canary's, or that of greens that hold some of the seats. */
function revisionOnTrial({ memory, spec }: World, { specs }: Scenario): string | undefined {
  if (memory?.rollout?.step) return memory.rollout.to;
  return memory?.canary?.since === undefined ? undefined : specs[spec]?.canary?.revision;
}
