/** Settled payments per second with as many simultaneous messages as needed for the highest rate. */

import type { LoadResult } from "../load/generator-ipc-messages.ts";
import type { LoadGenerator } from "../load/generator-process-control.ts";
import type { RatioTarget, System } from "../system-under-test.ts";
import {
  type Figure,
  fullMessagePayments,
  type Measurement,
  onFreshChain,
  type RunContext,
  type Saturation,
} from "./figure.ts";

/** A larger window has to beat the best one by this factor, because it only increases the waiting time otherwise. */
const minImprovement = 1.05;
/**
 * The windows to try, and the expected payments per second for which messages are prepared, by payments per message.
 */
const screens = {
  full: { windows: [32, 64, 128, 256], expected: 200_000 },
  single: { windows: [1_024, 4_096, 16_384, 65_536], expected: 20_000 },
} as const;
/** Minimum warm-up: the JIT needs that long with single-payment messages. */
export const minWarmupMs = 20_000;
/** Enough to fill the pipeline of a peer without a JIT. Its rate only falls as its ledger grows. */
const compiledWarmupMs = 3_000;
const screenWarmupMs = 2_000;
const screenMs = 3_000;
/** A window that would take longer to settle is not tried, s: its last messages would count as lost. */
const maxWindowSeconds = 15;
/** Headroom of prepared messages, so that a faster run has to build few during measurement. */
const headroomFactor = 1.6;

/** Tries the windows in turn on one chain, and returns the smallest that no larger one clearly beats. */
export async function screenSaturation(
  context: Pick<RunContext, "system" | "directory" | "portBase" | "profile" | "signal" | "progress">,
  payments: number,
): Promise<Saturation> {
  const screen = screens[payments === 1 ? "single" : "full"];
  return onFreshChain(context, {}, async (_chain, load) => {
    let best: Saturation = { window: 0, paymentsPerSecond: 0 };
    let expected: number = screen.expected;
    for (const window of screen.windows) {
      if (best.window > 0 && window * payments > maxWindowSeconds * best.paymentsPerSecond) break;
      await load.prepare(messagesFor(expected, screenWarmupMs + screenMs, payments) + window, payments);
      const result = await load.run({ kind: "closed", window, warmupMs: screenWarmupMs, measureMs: screenMs });
      assertAllSettled(result);
      const settled = Math.round(result.paymentsPerSecond);
      context.progress(
        `screening ${context.system.name}: ${window} messages of ${payments} under way: ${settled} payments/s`,
      );
      expected = Math.max(expected, result.paymentsPerSecond);
      if (result.paymentsPerSecond > best.paymentsPerSecond * minImprovement)
        best = { window, paymentsPerSecond: result.paymentsPerSecond };
      else if (window > best.window * 2) break;
    }
    return best;
  });
}

export const fileSaturation = createSaturationFigure("files", fullMessagePayments);
export const singlePaymentSaturation = createSaturationFigure("singles", 1);

function createSaturationFigure(name: Figure["name"], payments: number): Figure {
  return {
    name,
    title: "saturation, closed loop",
    async run(context) {
      const { singlesWindow, singlesTarget }: Partial<System> = payments === 1 ? context.system : {};
      const window = context.window ?? singlesWindow;
      const screened = window
        ? { window, paymentsPerSecond: screens.full.expected }
        : await context.saturation(payments);
      return onFreshChain(context, {}, async (chain, load) => {
        const result = await saturate(load, context, payments, screened);
        for (const entry of result.rows ?? []) await chain.verifyEntry?.(entry);
        context.saturated(payments, { ...screened, paymentsPerSecond: result.paymentsPerSecond });
        return {
          measurements: saturationRows(payments, result, singlesTarget),
          details: { window: screened.window, ...withoutSamples(result) },
        };
      });
    },
  };
}

async function saturate(
  load: LoadGenerator,
  { system, warmupMs, measureMs }: RunContext,
  payments: number,
  { window, paymentsPerSecond }: Saturation,
): Promise<LoadResult> {
  const warm = system.isCompiled ? compiledWarmupMs : Math.max(warmupMs, minWarmupMs);
  await load.prepare(messagesFor(paymentsPerSecond, warm + measureMs, payments) + window, payments);
  const result = await load.run({ kind: "closed", window, warmupMs: warm, measureMs });
  assertAllSettled(result);
  return result;
}

function saturationRows(payments: number, result: LoadResult, target: RatioTarget | undefined): Measurement[] {
  const what = payments === 1 ? "messages of 1 payment" : `messages of ${payments} payments`;
  const goal = payments === fullMessagePayments ? { goal: { bound: "at-least", value: 200_000 } as const } : {};
  return [
    { name: `settled at saturation, ${what}`, value: result.paymentsPerSecond, unit: "payments/s", ...goal, target },
    { name: `due to settlement p50 at saturation, ${what}`, value: result.total.p50, unit: "ms" },
    { name: `due to settlement p99 at saturation, ${what}`, value: result.total.p99, unit: "ms" },
    { name: `load generator's CPU, ${what}`, value: 100 * result.generatorCpu, unit: "% of a core" },
  ];
}

/** Number of messages to prepare for a rate and a duration. */
export function messagesFor(paymentsPerSecond: number, ms: number, payments: number): number {
  return Math.ceil((headroomFactor * paymentsPerSecond * ms) / 1000 / payments);
}

/** Throws for a run in which payments were lost, refused or left unsettled: it measured something else. */
export function assertAllSettled(result: LoadResult): void {
  if (result.unsettled > 0) throw new Error(`${result.unsettled} messages did not settle`);
  if (result.rejectedPayments > 0) throw new Error(`${result.rejectedPayments} payments were rejected`);
}

/** Removes single messages and their times, which only the benchmark itself needs. */
export function withoutSamples({ samples: _, rows: __, ...rest }: LoadResult): Omit<LoadResult, "samples" | "rows"> {
  return rest;
}
