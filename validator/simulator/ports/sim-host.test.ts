import { expect, test } from "vitest";
import { createSimWorld } from "./sim-clock.ts";
import { createSimHost } from "./sim-host.ts";

/** Returns when the last of 100 tasks of 10 ms begins in each of so many processes, virtual ms. */
async function lastBeginning(processes: number, cores: number | undefined): Promise<number> {
  const world = createSimWorld(1);
  const host = createSimHost(world);
  host.limit(cores);
  let last = Number.NaN;
  for (let name = 0; name < processes; name++) {
    const process = host.spawn(String(name));
    for (let task = 0; task < 100; task++) process.run(10, () => (last = world.now()));
  }
  await world.runFor(60_000);
  expect(host.usedMs).toBe(processes * 1_000);
  return last;
}

test.each([
  { processes: 4, cores: undefined, ms: 0 },
  { processes: 1, cores: 2, ms: 990 },
  { processes: 1, cores: 0.5, ms: 1_980 },
  { processes: 4, cores: 0.5, ms: 7_920 },
])("$processes busy processes on $cores cores take $ms ms", async ({ processes, cores, ms }) => {
  expect(await lastBeginning(processes, cores)).toBe(ms);
});
