/** Latency of a single payment in an idle swarm, measured repeatedly. */
import { type Figure, onFreshChain } from "./figure.ts";
import { assertAllSettled, withoutSamples } from "./saturation.ts";

/**
 * Duration of back-to-back payments before the warm-up. A validator runs for weeks, and the JIT needs a thousand
 * blocks; until then each costs 50 % more.
 */
const busyMs = 30_000;
/** Maximum payments in that time, for every system. */
const maxBusyPayments = 200 * (busyMs / 1_000);
/** Measured time per payment, ms. By default that gives 200 payments, and 40 for the warm-up: about as many as fit. */
const everyMs = 50;
const warmupEveryMs = 200;

export const idleLatency: Figure = {
  name: "alone",
  title: "one payment alone",
  async run(context) {
    const count = Math.ceil(context.measureMs / everyMs);
    const warmup = Math.ceil(context.warmupMs / warmupEveryMs);
    const result = await onFreshChain(context, {}, async (_chain, load) => {
      await load.prepare(maxBusyPayments + warmup + count, 1);
      assertAllSettled(await load.run({ kind: "closed", window: 1, warmupMs: 0, measureMs: busyMs }));
      return load.run({ kind: "alone", count, warmup });
    });
    assertAllSettled(result);
    return {
      measurements: [
        {
          name: "one payment alone, submission to settlement p50",
          value: result.total.p50,
          unit: "ms",
          goal: { bound: "at-most", value: 12 },
        },
        { name: "one payment alone, submission to settlement p99", value: result.total.p99, unit: "ms" },
        { name: "one payment alone, acceptance to settlement p50", value: result.settlement.p50, unit: "ms" },
      ],
      details: withoutSamples(result),
    };
  },
};
