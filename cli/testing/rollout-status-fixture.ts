/** A blue-green rollout as an operator reports it. */
import type { JsonObject } from "../../devnet/api-server/json.ts";
import { regions } from "./swarm-status-fixture.ts";

export const revision = "0123abcd";
export const former = "89efcdab";

/** `status.rollout`, with greens in the first `moved` seats. */
export function rolloutStatus(stage: string, moved = 0, fields: JsonObject = {}): JsonObject {
  return {
    stage,
    revision,
    previous: former,
    seats: regions.map((region, i) => {
      const seat = `quickstart-${region}-0`;
      return { seat, blue: `${seat}-g1`, green: `${seat}-g2`, holder: i < moved ? "green" : "blue" };
    }),
    updatedSeats: moved,
    updatedPower: moved,
    waitingFor: "",
    message: "",
    ...fields,
  };
}
