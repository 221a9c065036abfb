/** Latency against load: an open loop at shares of each transport's saturated rate. */

import { drawPlot } from "../plot.ts";
import { type Build, type Context, describeRound, withSwarms } from "./measure.ts";
import { scenarios } from "./scenarios.ts";

/** Descending, so that the connections of one step serve the next. */
const shares = [0.9, 0.7, 0.5, 0.25, 0.05];
const rampMs = 1_000;

interface Curve {
  readonly name: string;
  /** Documents offered per second, and latencies in ms. */
  readonly points: readonly { readonly offered: number; readonly p50: number; readonly p99: number }[];
}

export function drawSweep(curves: readonly Curve[], caption: string): string {
  const line = ({ name, points }: Curve, percentile: "p50" | "p99") => ({
    name: `${name}, ${percentile}`,
    points: points.map((point) => [point.offered, point[percentile]] as const),
  });
  return drawPlot({
    title: "From pacs.008 to final pacs.002 and delivery, ms",
    xLabel: "documents offered per second",
    caption,
    pairs: curves.map((curve) => [line(curve, "p99"), line(curve, "p50")]),
  });
}

export async function sweepLoad(context: Context, build: Build): Promise<readonly Curve[]> {
  const { warmupMs, measureMs, signal, progress } = context;
  const curves: Curve[] = [];
  for (const [setup, names] of Map.groupBy(context.scenarios, (name) => scenarios[name].setup))
    await withSwarms(context, [build], setup, async ([run]) => {
      for (const [at, name] of names.entries()) {
        const { transport, window } = scenarios[name];
        const closed = { load: { window: context.window ?? window }, rampMs: at === 0 ? warmupMs : rampMs };
        const saturated = await run!(transport, { ...closed, measureMs, signal });
        const points = [];
        for (const share of shares) {
          const offered = Math.ceil(share * saturated.rate);
          const round = await run!(transport, { load: { rate: offered }, rampMs, measureMs, signal });
          progress(`${name}, ${offered}/s offered: ${describeRound(round)}`);
          points.push({ ...round, offered });
        }
        curves.push({ name: `${transport === "http" ? "POST" : "gRPC"}, ${setup}`, points });
      }
    });
  return curves;
}
