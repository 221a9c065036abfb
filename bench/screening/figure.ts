/**
 * The figure `screening`: two swarms, of which one asks a service about every payment. They run at the same time,
 * because a host's speed varies more from one turn to the next than the hook costs.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Context, describeRound, ownBuild, type RunLoad, withSwarms } from "../documents/measure.ts";
import type { Round, RoundOptions } from "../documents/round.ts";
import { describeRun, printSides } from "../documents/side-by-side.ts";
import { workingTree } from "../peers/build/checkout.ts";

const names = ["unscreened", "screened"];

async function runBoth(sides: readonly RunLoad[], load: RoundOptions["load"], context: Context) {
  const { runs, measureMs, signal, progress } = context;
  const rounds: Round[][] = [[], []];
  for (let turn = 1; turn <= runs; turn++)
    await Promise.all(
      sides.map(async (run, side) => {
        const profile =
          turn === runs ? context.profile && join(context.profile, `${names[side]}-${Object.keys(load)}`) : undefined;
        const round = await run("grpc", { load, rampMs: 2_000, measureMs, profile, signal });
        progress(`round ${turn}, ${names[side]}: ${describeRound(round)}`);
        rounds[side]!.push(round);
      }),
    );
  return { load, rounds };
}

export async function measureScreening(context: Context): Promise<void> {
  const { json, warmupMs, signal, window = 1_000 } = context;
  const [caption, builds] = [describeRun(context, "at the same time"), [{ name: ownBuild, root: workingTree }]];
  const results = await withSwarms(context, builds, "quickstart", (plain) =>
    withSwarms({ ...context, portBase: context.portBase + 200 }, builds, "screened", async (screened) => {
      const sides = [...plain, ...screened];
      await Promise.all(sides.map((run) => run("grpc", { load: { window }, rampMs: warmupMs, measureMs: 0, signal })));
      return [await runBoth(sides, { window }, context), await runBoth(sides, { rate: 100 }, context)];
    }),
  );
  if (json) writeFileSync(json, JSON.stringify({ caption, results }, undefined, 2));
  for (const { load, rounds } of results) printSides(load, names, rounds);
  console.log(`\n${caption}`);
}
