/** The figure `instant`: payments that the creditor's bank decides, in turns with one-step payments on one swarm. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Context, describeRound, ownBuild, type RunLoad, withSwarms } from "../documents/measure.ts";
import type { Round, RoundOptions } from "../documents/round.ts";
import { describeRun, printSides } from "../documents/side-by-side.ts";
import { workingTree } from "../peers/build/checkout.ts";

const sides = ["grpc", "held"] as const;
const names = { grpc: "one step", held: "held" };

async function takeTurns(run: RunLoad, load: RoundOptions["load"], context: Context) {
  const { runs, measureMs, signal, progress } = context;
  const rounds = { grpc: [] as Round[], held: [] as Round[] };
  for (let turn = 1; turn <= runs; turn++)
    for (const side of turn % 2 === 1 ? sides : sides.toReversed()) {
      const profile =
        turn === runs ? context.profile && join(context.profile, `${side}-${Object.keys(load)}`) : undefined;
      const round = await run(side, { load, rampMs: 2_000, measureMs, profile, signal });
      progress(`round ${turn}, ${names[side]}: ${describeRound(round)}`);
      rounds[side].push(round);
    }
  return { load, ...rounds };
}

/** Rejects if a payment times out, so the window has to drain well within the scheme's ten seconds. */
export async function measureInstant(context: Context): Promise<void> {
  const { json, warmupMs, signal, window = 1_200 } = context;
  const caption = describeRun(context);
  const results = await withSwarms(context, [{ name: ownBuild, root: workingTree }], "confirming", async ([run]) => {
    for (const side of sides) await run!(side, { load: { window: 200 }, rampMs: warmupMs, measureMs: 0, signal });
    return [await takeTurns(run!, { window }, context), await takeTurns(run!, { rate: 100 }, context)];
  });
  if (json) writeFileSync(json, JSON.stringify({ caption, results }, undefined, 2));
  for (const { load, grpc, held } of results) printSides(load, Object.values(names), [grpc, held]);
  console.log(`\n${caption}`);
}
