import { expect, test } from "vitest";
import { startSwarm } from "./testing/swarm.ts";

/** Returns how often a member asks the others for their heights in the minute after the chain has stalled. */
async function countProbes(roundTripMs: number): Promise<number> {
  let probes = 0;
  const swarm = await startSwarm({
    seed: 95,
    port: (node, port) => ({
      ...port,
      onRoundTrip: (handler) => port.onRoundTrip((peer) => handler(peer, roundTripMs)),
      request(peer, protocol, ...rest) {
        if (node === 0 && protocol === "fetch-blocks") probes += 1;
        return port.request(peer, protocol, ...rest);
      },
    }),
  });
  await swarm.until(() => swarm.status(0).executedHeight > 0, 20_000);
  swarm.network.tap(() => undefined);
  probes = 0;
  await swarm.world.runFor(60_000);
  return probes;
}

test("members that answer late are asked less often, in proportion", async () => {
  const [usual, slow] = [await countProbes(2), await countProbes(1_000)];
  expect(usual).toBeGreaterThanOrEqual(30);
  expect(slow).toBeGreaterThan(0);
  expect(slow).toBeLessThanOrEqual(usual / 3);
});
