/** Latency against load: an open loop at shares of each transport's saturated rate. */
import { type Build, type Context, describeRound, withSwarms } from "./measure.ts";
import type { Curve } from "./plot.ts";
import { scenarios } from "./scenarios.ts";

/** Descending, so that the connections of one step serve the next. */
const shares = [0.9, 0.7, 0.5, 0.25, 0.05];
const rampMs = 1_000;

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
