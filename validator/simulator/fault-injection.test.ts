import { expect, test } from "vitest";
import { healAll } from "./fault-injection.ts";
import { only } from "./features/all.ts";
import type { Fact } from "./run-history-types.ts";
import { createTrace } from "./run-log.ts";
import { drawScenario } from "./scenario-generator.ts";
import { createWorld } from "./world.ts";

test.each([false, true])(
  "a power cut armed for the next send happens unless everything has healed: %s",
  async (heals) => {
    const world = createWorld(drawScenario(7, { ...only("zones"), strategies: [], members: 4 }), createTrace(), onFact);
    let speaker: number | undefined;
    function onFact(fact: Fact): void {
      if (speaker !== undefined || fact.kind !== "sent-vote" || !world.correct.every(world.isUp)) return;
      speaker = fact.node;
      world.crashAfterSend(speaker);
      // The power cut is scheduled when this message is sent, and happens in a later event.
      if (heals) queueMicrotask(() => void healAll(world));
    }
    for (const node of world.swarm.nodes.keys()) await world.start(node);
    await world.until(() => false, 3_000);
    expect(speaker).toBeDefined();
    expect(world.isUp(speaker ?? 0)).toBe(heals);
  },
);
