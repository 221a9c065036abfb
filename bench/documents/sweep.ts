/** Latency against load: an open loop at shares of each scenario's saturated rate. */
import { workingTree } from "../checkout.ts";
import type { ScenarioName } from "../names.ts";
import type { Context } from "../options.ts";
import { drawPlot } from "../plot.ts";
import { captionOf, publish } from "../publish.ts";
import { originOf, saveJson } from "../report.ts";
import { describeValues, inOwnDirectory } from "../turns.ts";
import { type Deployment, deploy } from "./deployment.ts";
import { loadOf, scenariosByVariant, withBanks } from "./load.ts";

/** Descending, so that the connections of one step serve the next. */
const shares = [0.9, 0.7, 0.5, 0.25, 0.05];
const rampMs = 1_000;

interface Curve {
  readonly name: string;
  /** Documents offered per second, and latencies in ms. */
  readonly points: readonly { readonly offered: number; readonly p50: number; readonly p99: number }[];
}

function drawSweep(curves: readonly Curve[], caption: string): string {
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

function measureCurve(context: Context, deployment: Deployment, name: ScenarioName): Promise<Curve> {
  const { warmupMs, measureMs, progress } = context;
  const load = loadOf(context, name);
  if (load.kind !== "closed") throw new Error(`--sweep: the scenario ${name} does not saturate`);
  return withBanks(context, deployment, name, async (run) => {
    const saturated = await run({ load, rampMs: warmupMs, measureMs });
    const points = [];
    for (const share of shares) {
      const offered = Math.ceil(share * saturated.rate);
      const round = await run({ load: { kind: "open", rate: offered, payments: load.payments }, rampMs, measureMs });
      progress(`${name}, ${offered} offered: ${describeValues(round)}`);
      points.push({ ...round, offered });
    }
    return { name, points };
  });
}

/** Writes the plot to `file`. */
export async function sweepLoad(context: Context, file: string): Promise<void> {
  const origin = originOf(context.directory);
  const curves: Curve[] = [];
  for (const [variant, names] of scenariosByVariant(context))
    await inOwnDirectory(context, async (own) => {
      await using stack = new AsyncDisposableStack();
      const deployment = await deploy(workingTree, variant, own, stack);
      for (const name of names) curves.push(await measureCurve(own, deployment, name));
    });
  saveJson(context, { origin, curves });
  publish(file, drawSweep(curves, captionOf(origin)), "documents --sweep", origin);
}
