/** From acceptance to settlement at fixed rates: 100 messages a second, and half of saturation. */
import { createClient } from "@connectrpc/connect";
import { createValidatorTransport } from "../../client/transport.ts";
import { createSession } from "../../lib/net/http2-session.ts";
import { AdminService } from "../../protocol/proto/validator/v1/validator_pb.js";
import { cpuSeconds } from "../../testkit/process-stats.ts";
import type { LoadResult } from "../load/generator-ipc-messages.ts";
import type { IntervalHooks } from "../load/generator-process-control.ts";
import type { Chain } from "../system-under-test.ts";
import { type Figure, fullMessagePayments, type Measurement, onFreshChain } from "./figure.ts";
import { assertAllSettled, withoutSamples } from "./saturation.ts";

const lightRate = 100;
const lightPayments = 1;
/** Minimum warm-up at the light rate: with few blocks per second the JIT needs that long. */
const minWarmupMs = 30_000;

export const latency: Figure = {
  name: "latency",
  title: "latency at fixed rates, open loop",
  async run(context) {
    const { warmupMs, measureMs } = context;
    const halfRate = (await context.saturation(fullMessagePayments)).paymentsPerSecond / 2 / fullMessagePayments;
    return onFreshChain(context, {}, async (chain, load) => {
      const runAtRate = async (perSecond: number, payments: number, warm: number, hooks?: IntervalHooks) => {
        await load.prepare(Math.ceil(((warm + measureMs) / 1000) * perSecond) + 1, payments);
        const result = await load.run({ kind: "open", perSecond, warmupMs: warm, measureMs }, hooks);
        assertAllSettled(result);
        return result;
      };
      const usages: Promise<Usage>[] = [];
      const sampleUsage = () => chain.target.system === "validator-swarm" && usages.push(usageOf(chain));
      const hooks = { measuring: sampleUsage, measured: sampleUsage };
      const light = await runAtRate(lightRate, lightPayments, Math.max(warmupMs, minWarmupMs), hooks);
      const half = await runAtRate(halfRate, fullMessagePayments, warmupMs);
      return {
        measurements: [
          ...latencyRows(`${lightRate} messages/s of ${lightPayments} payment`, light, 20),
          ...blockRows(await Promise.all(usages)),
          { name: "half of saturation, offered", value: halfRate * fullMessagePayments, unit: "payments/s" },
          ...latencyRows(`half of saturation, messages of ${fullMessagePayments} payments`, half),
        ],
        details: { light: withoutSamples(light), half: { perSecond: halfRate, ...withoutSamples(half) } },
      };
    });
  },
};

/** Final blocks so far, and the mean CPU time of a validator, s. */
interface Usage {
  readonly blocks: number;
  readonly cpu: number;
}

async function usageOf({ target, pids }: Chain): Promise<Usage> {
  const times = pids().flatMap((pid) => (pid === undefined ? [] : [cpuSeconds(pid)]));
  const [url = ""] = target.urls;
  const session = createSession(url, () => ({}));
  const admin = createClient(AdminService, createValidatorTransport(url, session, 2 ** 20));
  const { finalizedHeight } = await admin.getStatus({}).finally(session.end);
  return { blocks: Number(finalizedHeight), cpu: times.reduce((sum, time) => sum + time) / times.length };
}

function blockRows([from, to]: readonly Usage[]): Measurement[] {
  if (!from || !to) return [];
  const value = (1000 * (to.cpu - from.cpu)) / (to.blocks - from.blocks);
  const name = `CPU of a block and validator, ${lightRate} messages/s`;
  return [{ name, value, unit: "ms", goal: { bound: "at-most", value: 12 } }];
}

function latencyRows(what: string, { settlement, total }: LoadResult, goal?: number): Measurement[] {
  const bound = goal === undefined ? {} : { goal: { bound: "at-most", value: goal } as const };
  return [
    { name: `acceptance to settlement p50, ${what}`, value: settlement.p50, unit: "ms", ...bound },
    { name: `acceptance to settlement p99, ${what}`, value: settlement.p99, unit: "ms" },
    { name: `due to settlement p50, ${what}`, value: total.p50, unit: "ms" },
    { name: `due to settlement p99, ${what}`, value: total.p99, unit: "ms" },
  ];
}
