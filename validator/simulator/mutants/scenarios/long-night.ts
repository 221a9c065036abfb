/**
 * One member is cut off while a faulty one nullifies every view. Then it returns and the faulty one is gone, so the
 * others need its vote. For that it has to learn how views ended that nobody repeats any more.
 */
import { view, zeroDigest } from "../../../../protocol/consensus/types.ts";
import { createArena } from "../arena.ts";
import { createPuppet } from "../puppet.ts";
import type { Scenario } from "../violation.ts";

export const longNight: Scenario = {
  name: "long-night",
  async run(seed) {
    const arena = createArena({ seed, faulty: [3], parameters: { maxTimeout: 200 } });
    const { swarm } = arena;
    for (const i of arena.correct) await swarm.start(i);
    const status = (member: number) => swarm.driver(member).services.status();
    await arena.until(() => status(0).finalizedHeight > 0, 10_000, "liveness", "a first block is final");
    const [a, b, c, d] = swarm.nodes.map(({ name }) => name) as [string, string, string, string];
    swarm.network.partition([[a, b, d], [c]]);
    let night = true;
    const skipped = new Set<number>();
    const puppet = createPuppet(arena, 3, () => {
      const at = status(0).view;
      if (!night || skipped.has(at)) return;
      skipped.add(at);
      puppet.send({ kind: "vote", vote: puppet.vote({ kind: "nullify", view: view(at), block: zeroDigest }) });
    });
    const evening = status(0).view;
    await arena.until(() => status(0).view > evening + 50, 60_000, "liveness", "views pass without a block");
    night = false;
    swarm.network.heal();
    const height = status(0).finalizedHeight;
    const dawns = () => arena.correct.every((member) => status(member).finalizedHeight > height);
    await arena.until(dawns, 5_000, "liveness", "a block is final after the night");
  },
};
