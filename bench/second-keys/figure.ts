/** The figure `second-keys`: saturation of two swarms in turns. In one, all banks and their delegate have second keys. */
import { writeFileSync } from "node:fs";
import { keyFileSigner } from "../../lib/keys/hybrid.ts";
import { hasSecondKey } from "../../lib/keys/hybrid-layout.ts";
import type { Context } from "../documents/measure.ts";
import { describeRun } from "../documents/side-by-side.ts";
import { fullMessagePayments, underLoad } from "../figures/figure.ts";
import { assertAllSettled, messagesFor } from "../figures/saturation.ts";
import { startBenchFleet } from "../fleet.ts";
import type { LoadGenerator } from "../load/generator-process-control.ts";
import { spread } from "../statistics.ts";
import { validatorSwarmSystem } from "../swarm-under-test.ts";

const names = ["Ed25519", "with ML-DSA-65"];
const workloads = [
  { name: "files of 1,000", payments: fullMessagePayments, window: 128, target: 0.9 },
  { name: "bundles", payments: 1, window: validatorSwarmSystem.singlesWindow!, target: 0.8 },
];
type Workload = (typeof workloads)[number];
const rampMs = 1_500;

async function withSide<Result>(context: Context, secondKeys: boolean, work: (load: LoadGenerator) => Promise<Result>) {
  const fleet = await startBenchFleet({ ...context, portBase: context.portBase + (secondKeys ? 200 : 0), secondKeys });
  return underLoad(fleet, { signal: context.signal }, ({ target }, load) => {
    const keyFiles = [target.delegate ?? "", ...target.institutions.map(({ seed }) => seed)];
    if (keyFiles.some((text) => hasSecondKey(keyFileSigner(text).publicKey) !== secondKeys))
      throw new Error("a sender has the other side's kind of key");
    return work(load);
  });
}

/** Returns each side's payments per second, by round. Round 0 is the warm-up. */
async function runInTurns(sides: readonly LoadGenerator[], { name, payments, window }: Workload, context: Context) {
  const rates: number[][] = [[], []];
  for (let round = 0; round <= context.runs; round++)
    for (const side of round % 2 === 0 ? [0, 1] : [1, 0]) {
      const measureMs = round === 0 ? context.warmupMs : context.measureMs;
      const expected = Math.max(200_000, ...rates.flat());
      await sides[side]!.prepare(messagesFor(expected, rampMs + measureMs, payments) + window, payments);
      const result = await sides[side]!.run({ kind: "closed", window, warmupMs: rampMs, measureMs });
      assertAllSettled(result);
      context.progress(`${name}, round ${round}, ${names[side]}: ${result.paymentsPerSecond.toFixed(0)} payments/s`);
      rates[side]!.push(result.paymentsPerSecond);
    }
  return rates.map((each) => spread(each.slice(1)));
}

export async function measureSecondKeys(context: Context): Promise<void> {
  const caption = describeRun(context);
  const results = await withSide(context, false, (plain) =>
    withSide(context, true, (hybrid) =>
      Array.fromAsync(workloads, async (each) => ({
        ...each,
        sides: await runInTurns([plain, hybrid], each, context),
      })),
    ),
  );
  if (context.json) writeFileSync(context.json, JSON.stringify({ caption, results }, undefined, 2));
  console.log(`| payments/s | ${names.join(" | ")} | ratio | target |\n|---|---|---|---|---|`);
  for (const { name, target, sides } of results) {
    const cells = sides.map(
      ({ median, runs }) => `${median.toFixed(0)} (${Math.min(...runs).toFixed(0)}–${Math.max(...runs).toFixed(0)})`,
    );
    console.log(`| ${name} | ${cells.join(" | ")} | ${(sides[1]!.median / sides[0]!.median).toFixed(2)} | ${target} |`);
  }
  console.log(`\n${caption}`);
}
