/**
 * CPU time of the validators per payment, at the same rate for every system, so that changes of a few percent show.
 */

import { cpuSeconds } from "../../testkit/process-stats.ts";
import type { LoadGenerator } from "../load/generator-process-control.ts";
import type { Chain } from "../system-under-test.ts";
import { type Figure, onFreshChain } from "./figure.ts";
import { assertAllSettled, withoutSamples } from "./saturation.ts";

/**
 * Messages per second, few enough to leave cores idle. Without idle cores, more expensive blocks would only become
 * fewer, and the cost per payment would not rise.
 */
const perSecond = 20;
export const payments = 500;

export const fixedRate: Figure = {
  name: "cpu",
  title: `CPU per payment at ${perSecond * payments} payments/s`,
  async run(context) {
    const { warmupMs, measureMs } = context;
    return onFreshChain(context, {}, async (chain, load) => {
      await offerFixedRate(chain, load, perSecond, warmupMs);
      const { result, cpu } = await offerFixedRate(chain, load, perSecond, measureMs);
      const seconds = cpu.reduce((sum, each) => sum + each, 0);
      const rate = `${perSecond} messages/s of ${payments} payments`;
      const microseconds = (seconds * 1e6) / (result.samples.length * payments);
      return {
        measurements: [
          { name: `CPU per payment of all validators, ${rate}`, value: microseconds, unit: "µs" },
          { name: `due to settlement p50, ${rate}`, value: result.total.p50, unit: "ms" },
        ],
        details: { seconds, ...withoutSamples(result) },
      };
    });
  },
};

/**
 * Offers messages of 500 payments at this rate. Ends when every payment has settled, and returns the CPU time that each
 * validator took for them, seconds.
 */
export async function offerFixedRate({ pids }: Chain, load: LoadGenerator, perSecond: number, measureMs: number) {
  await load.prepare(Math.ceil((measureMs / 1000) * perSecond), payments);
  const before = pids().map(cpuOf);
  const result = await load.run({ kind: "open", perSecond, warmupMs: 0, measureMs });
  assertAllSettled(result);
  return { result, cpu: pids().map((pid, at) => cpuOf(pid) - (before[at] ?? 0)) };
}

function cpuOf(pid: number | undefined): number {
  if (pid === undefined) throw new Error("a validator is down");
  return cpuSeconds(pid);
}
