/**
 * CPU time that an audit trail costs a validator. Two of a chain's four validators keep one and two do not, so that
 * whatever else the machine does affects both.
 */

import { benchmarkSwarm } from "../benchmark-swarm-spec.ts";
import { instrumentedValidator, startBenchFleet } from "../fleet.ts";
import { offerFixedRate, payments } from "./cpu-per-payment.ts";
import { type Figure, type Measurement, underLoad } from "./figure.ts";

/** Messages per second: a tenth and half of saturation. */
const rates = [20, 100] as const;
/** Until then the validators' code is still being compiled, which costs some of them more than others, ms. */
const minWarmupMs = 25_000;
/** Validators without a trail, one pair for each run in turn. */
const pairs = [
  [0, 1],
  [2, 3],
  [0, 2],
  [1, 3],
  [0, 3],
  [1, 2],
] as const;

export const trailCost: Figure = {
  name: "audit",
  title: "CPU of validators with an audit trail against those without",
  async run(context, run) {
    const { spec, ...rest } = benchmarkSwarm("bench");
    const pair: readonly number[] = pairs[(run - 1) % pairs.length] ?? [];
    const withoutTrail = pair.map((at) => `bench-${spec.regions[at]?.name}-0`);
    const env = [{ name: "SEATS_WITHOUT_TRAIL", value: withoutTrail.join() }];
    const swarm = { ...rest, spec: { ...spec, podTemplate: { ...spec.podTemplate, env } } };
    const chain = await startBenchFleet({ ...context, swarm, program: instrumentedValidator });
    return underLoad(chain, { signal: context.signal }, async (fleet, load) => {
      const { seats } = fleet.fleet.view;
      const measurements: Measurement[] = [];
      const details: unknown[] = [];
      await offerFixedRate(fleet, load, rates[0], Math.max(minWarmupMs, context.warmupMs));
      for (const rate of rates) {
        const { cpu } = await offerFixedRate(fleet, load, rate, context.measureMs);
        const sumOf = (trailed: boolean) =>
          cpu.reduce(
            (sum, each, at) => (withoutTrail.includes(seats[at]?.name ?? "") === trailed ? sum : sum + each),
            0,
          );
        measurements.push({
          name: `CPU that an audit trail adds, ${rate} messages/s of ${payments} payments`,
          value: 100 * (sumOf(true) / sumOf(false) - 1),
          unit: "%",
          goal: { bound: "at-most", value: 3 },
        });
        details.push({ rate, untrailed: withoutTrail, cpu });
      }
      return { measurements, details };
    });
  },
};
