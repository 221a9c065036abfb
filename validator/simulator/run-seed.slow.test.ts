import { expect, test } from "vitest";
import { activationDelayBlocks } from "../../protocol/ledger/state/protocol-version.ts";
import { minWorlds } from "./attack-tally.ts";
import { faultPower } from "./epoch-voting-power.ts";
import { only } from "./features/all.ts";
import { runSeed, type SeedResult } from "./run-seed.ts";
import { drawScenario } from "./scenario-generator.ts";
import { allStrategies, strategies } from "./strategies/all.ts";

const broken = (verdict: SeedResult) =>
  verdict.kind === "failed" ? `${verdict.reason}\n${verdict.logLines.join("\n")}` : "";

test.each(strategies.map(({ name }) => name))(
  "a swarm with a member that plays %s stays safe and heals",
  async (name) => {
    // Some strategies need an occasion that not every world has.
    for (let seed = 7; seed < 7 + minWorlds; seed++) {
      const verdict = await runSeed(seed, { ...only("zones"), strategies: [name], members: 4, rounds: 6 });
      expect(broken(verdict)).toBe("");
      if (verdict.attacked.includes(name)) return;
    }
    expect.fail(`${name} never attacked`);
  },
);

/** With real signatures 17 members take long, and those of ML-DSA differ from run to run. */
const without = ["aggregators", "seals", "second-keys"];

/** `npm run simulate` runs other seeds, and longer. */
test.each([1, 2, 3, 4])("seed %i is safe and heals", async (seed) => {
  expect(broken(await runSeed(seed, { rounds: 8, without }))).toBe("");
});

test("a swarm stays safe and heals while the next protocol version comes into force", async () => {
  const verdict = await runSeed(5, { members: 4, ...only("zones", "upgrade") });
  expect(broken(verdict)).toBe("");
  expect(verdict.logLines.join("\n")).toContain("protocol version 2 is granted");
  expect(verdict.blocks).toBeGreaterThan(activationDelayBlocks);
});

test("a hub whose governors have second keys links the validators' shard", async () => {
  const verdict = await runSeed(20270179, { ...only("second-keys", "links"), rounds: 2 });
  expect(verdict.logLines[0]).toMatch(/with second-keys,links;.* chain p,/);
  expect(broken(verdict)).toBe("");
});

test("a seed reproduces its run, to the last message", async () => {
  const options = { ...only("zones"), strategies: ["twins", "equivocating-leader"], members: 7, rounds: 5 };
  const [one, again] = [await runSeed(42, options), await runSeed(42, options)];
  expect(again.digest).toBe(one.digest);
  expect((await runSeed(43, options)).digest).not.toBe(one.digest);
});

test("seeds draw sets of every size, with no member above F power and at most F faulty power in total", () => {
  const scenarios = Array.from({ length: 300 }, (_, seed) => drawScenario(seed));
  expect([...new Set(scenarios.map(({ powers }) => powers.length))].sort((a, b) => a - b)).toEqual([4, 5, 7, 17]);
  expect(scenarios.filter(({ faultModel }) => faultModel === "Crash").length).toBeGreaterThan(15);
  for (const { powers, faulty, faultModel } of scenarios) {
    const fault = faultPower(powers, faultModel);
    expect(Math.max(...powers)).toBeLessThanOrEqual(fault);
    expect([...faulty.keys()].reduce((sum, seat) => sum + (powers[seat] ?? 0), 0)).toBeLessThanOrEqual(fault);
  }
  const mixed = scenarios.filter(({ faulty }) => new Set([...faulty.values()].map(({ name }) => name)).size > 1);
  expect(mixed.length).toBeGreaterThan(50);
  const played = new Set(scenarios.flatMap(({ faulty }) => [...faulty.values()].map(({ name }) => name)));
  expect([...played].sort()).toEqual(allStrategies.map(({ name }) => name).sort());
});
