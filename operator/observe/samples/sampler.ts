/** Reads a swarm's seats repeatedly while the planner asks for samples, and keeps the last windows. */
import type { Window } from "../../analysis/measurement-window-types.ts";
import { type Clock, sleep } from "../../kube/clock.ts";
import type { Samples } from "../../plan/observed-state-types.ts";
import type { SamplingRequest } from "../../plan/rollout/canary.ts";
import type { SampleSource, SampleTarget } from "./metrics-source-interface.ts";
import { type Round, windowBetween } from "./per-seat-counter-deltas.ts";

/** The seats to measure, the interval, and the source of the samples. */
export interface SamplerConfig extends SamplingRequest {
  readonly targets: readonly SampleTarget[];
  readonly source: SampleSource;
  /** Identifies the source; equal names mean the same source. */
  readonly sourceName: string;
}

export interface Sampler {
  /** Sets what is measured from now on; undefined stops measuring and drops the windows. */
  readonly measure: (config: SamplerConfig | undefined) => void;
  readonly samples: () => Samples;
  /** Stops measuring; resolves when nothing is under way. */
  readonly close: () => Promise<void>;
}

interface Running {
  readonly current: { config: SamplerConfig };
  readonly stop: AbortController;
  readonly ended: Promise<void>;
}

/**
 * Number of windows kept. The planner counts each window as it comes; the others are for an operator that restarts in
 * between.
 */
const maxWindows = 32;

/** `onWindow` is called after each window, and when a problem comes or goes. */
export function createSampler(clock: Clock, onWindow: () => void): Sampler {
  let running: Running | undefined;
  let windows: readonly Window[] = [];
  let problem = "";

  async function run(of: () => SamplerConfig, signal: AbortSignal): Promise<void> {
    let before: Round | undefined;
    while (!signal.aborted) {
      const began = clock.monotonic();
      const { source, targets, every } = of();
      const read = await source(targets, signal);
      if (signal.aborted) return;
      const round: Round = { at: clock.wall(), readings: read.readings };
      const problemChanged = read.problem !== problem;
      problem = read.problem;
      // A clock that was set back gives no window.
      if (before && round.at > before.at) windows = [...windows, windowBetween(before, round)].slice(-maxWindows);
      if (before || problemChanged) onWindow();
      before = round;
      await sleep(clock, Math.max(0, every - (clock.monotonic() - began)), signal);
    }
  }

  function stop(): Promise<void> {
    const ended = running?.ended ?? Promise.resolve();
    running?.stop.abort();
    running = undefined;
    windows = [];
    problem = "";
    return ended;
  }

  return {
    measure(config) {
      const same =
        running?.current.config.every === config?.every && running?.current.config.sourceName === config?.sourceName;
      if (running && config && same) {
        running.current.config = config;
        return;
      }
      void stop();
      if (!config) return;
      const controller = new AbortController();
      const current = { config };
      const ended = run(() => current.config, controller.signal);
      running = { current, stop: controller, ended };
    },
    samples: () => ({ windows, problem }),
    close: stop,
  };
}
