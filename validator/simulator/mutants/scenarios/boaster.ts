/**
 * One member claims that its chain is far longer than it is. A member that believed it alone would report itself
 * behind, and wait for blocks that nobody has.
 */
import { height, seatIndex } from "../../../../protocol/consensus/types.ts";
import { answeringBlocks } from "../../strategies/lying-answers.ts";
import { createArena } from "../arena.ts";
import type { Scenario } from "../violation.ts";

export const boaster: Scenario = {
  name: "boaster",
  async run(seed) {
    const boast = answeringBlocks(({ finalizedHeight }) => ({ finalizedHeight: height(finalizedHeight + 1e9) }));
    const arena = createArena({
      seed,
      port: (node, port) => ({
        ...port,
        onRequest: (handler) =>
          port.onRequest(async (from, protocol, bytes) => {
            const answer = await handler(from, protocol, bytes);
            return node === 3 ? boast(seatIndex(0), protocol, bytes, answer) : answer;
          }),
      }),
    });
    const { swarm } = arena;
    await swarm.startAll();
    await arena.runFor(1_000);
    const reasons = () => [0, 1, 2].map((i) => swarm.driver(i).services.status().notReady);
    const isReady = () => reasons().every((reason) => reason === "");
    await arena.until(isReady, 10_000, "nobody is believed alone", reasons().join("; "));
  },
};
