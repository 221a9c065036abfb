/** Common types of the figures: named rows with one value per run, and a goal for some. */
import { type GeneratorOptions, type LoadGenerator, startGenerator } from "../load/generator-process-control.ts";
import type { Chain, RatioTarget, System } from "../system-under-test.ts";

/** One value of one run. */
export interface Measurement {
  /** Name of the row, the same in every run. */
  readonly name: string;
  readonly value: number;
  readonly unit: string;
  /** The project's goal for this value. */
  readonly goal?: Goal;
  /** In a peer's measurement: the target for our value divided by this one. */
  readonly target?: RatioTarget | undefined;
}

export interface Goal {
  readonly bound: "at-least" | "at-most";
  readonly value: number;
}

/** One run of a figure: its measurements, and further data for the JSON output. */
export interface FigureRun {
  readonly measurements: readonly Measurement[];
  readonly details: unknown;
}

/** Names of all figures but `documents`, which runs alone. */
export const figureNames = [
  "files",
  "singles",
  "latency",
  "alone",
  "xml",
  "resources",
  "leader-kill",
  "cpu",
  "audit",
  "overload",
  "resources-singles",
] as const;

/** Names of the figures that can also measure an earlier build of this project. */
export const buildFigureNames: readonly string[] = ["files", "singles", "latency", "alone", "leader-kill", "cpu"];

/** Settings and shared results for a run. */
export interface RunContext {
  readonly system: System;
  readonly directory: string;
  readonly portBase: number;
  readonly profile: string | undefined;
  /** Messages in flight at saturation, in place of the best number. */
  readonly window: number | undefined;
  readonly warmupMs: number;
  readonly measureMs: number;
  /** Duration of the measurement of the resource figures. */
  readonly soakMs: number;
  readonly signal: AbortSignal;
  readonly progress: (line: string) => void;
  /**
   * The saturation with messages of that many payments: the last one measured, or one found now on a separate
   * chain.
   */
  readonly saturation: (payments: number) => Promise<Saturation>;
  /** Called with each result of a saturation figure. */
  readonly saturated: (payments: number, now: Saturation) => void;
}

export interface Saturation {
  /** Number of simultaneous messages. */
  readonly window: number;
  readonly paymentsPerSecond: number;
}

export interface Figure {
  readonly name: (typeof figureNames)[number];
  readonly title: string;
  /** `run` counts from 1. */
  readonly run: (context: RunContext, run: number) => Promise<FigureRun>;
}

/** Runs `work` on a new chain with a load generator, and ends both afterwards, also after a failure. */
export async function onFreshChain<Result>(
  context: Pick<RunContext, "system" | "directory" | "portBase" | "profile" | "signal">,
  options: GeneratorOptions,
  work: (chain: Chain, load: LoadGenerator) => Promise<Result>,
): Promise<Result> {
  return underLoad(await context.system.start(context), { ...options, signal: context.signal }, work);
}

/** Runs `work` on a chain that was just started, and ends the chain afterwards, also after a failure. */
export async function underLoad<Started extends Chain, Result>(
  chain: Started,
  options: GeneratorOptions,
  work: (chain: Started, load: LoadGenerator) => Promise<Result>,
): Promise<Result> {
  try {
    const load = await startGenerator(chain.target, {
      ...options,
      ...(chain.root !== undefined && { root: chain.root }),
    });
    try {
      return await work(chain, load);
    } finally {
      await load.close();
    }
  } finally {
    await chain.close();
  }
}

/** Payments per message at saturation. */
export const fullMessagePayments = 1_000;
