/** A swarm with small volumes, and a bank that fills them. */
import { createSwarm, type Swarm, type SwarmOptions } from "./swarm.ts";

export const volumeBytes = 1 << 20;

export async function startSmall(options: Partial<SwarmOptions> = {}) {
  const swarm = createSwarm({ seed: 1, segmentBytes: 1 << 17, parameters: { checkpointInterval: 16 }, ...options });
  for (const { disk } of swarm.nodes) disk.capacity = volumeBytes;
  await swarm.startAll();
  await swarm.world.runFor(100);
  return swarm;
}

/** Bank 3 sends notices, which need no money, to member 3. Returns the answer once it is turned away for 20 s. */
export async function flood(swarm: Swarm) {
  for (let i = 0, acceptedAt = 0; i < 200; i++) {
    const sent = swarm.submit(
      3,
      swarm.message({ id: `${i}`, institution: 3, payments: 300, terms: { type: "notice" } }),
    );
    await swarm.until(() => sent.result !== undefined, 20_000);
    if (sent.result?.kind === "accepted") acceptedAt = swarm.world.now();
    else if (swarm.world.now() > acceptedAt + 20_000) return sent.result;
    await swarm.world.runFor(sent.result?.kind === "accepted" ? 1_000 : 7_000);
  }
  throw new Error("the flood was never turned away");
}
