/**
 * One member claims that its chain is far longer than it is. A member that trusted this single claim would report
 * itself behind, and wait for blocks that do not exist.
 */
import assert from "node:assert";
import { height, seatIndex } from "../../../../protocol/consensus/types.ts";
import { rewriteBlockReplies } from "../../strategies/false-heights.ts";
import { createHarness } from "../harness.ts";
import type { Scenario } from "../violation.ts";

export const inflatedHeight: Scenario = {
  name: "inflated-height",
  async run(seed) {
    let lies = 0;
    const inflate = rewriteBlockReplies({ attacked: () => lies++ }, ({ finalizedHeight }) => ({
      finalizedHeight: height(finalizedHeight + 1e9),
    }));
    const harness = createHarness({
      seed,
      port: (node, port) => ({
        ...port,
        onRequest: (handler) =>
          port.onRequest(async (from, protocol, bytes) => {
            const answer = await handler(from, protocol, bytes);
            return node === 3 ? inflate(seatIndex(0), protocol, bytes, answer) : answer;
          }),
      }),
    });
    const { swarm } = harness;
    await swarm.startAll();
    await harness.runFor(1_000);
    assert(lies >= 3, "not every member asked for the height");
    const reasons = () => [0, 1, 2].map((i) => swarm.status(i).notReady);
    const isReady = () => reasons().every((reason) => reason === "");
    await harness.until(isReady, 10_000, "no single member is trusted", reasons().join("; "));
  },
};
