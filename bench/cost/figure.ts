/** The figure `cost`: counts of work for each payment and block, which a busy machine does not change. */
import { mkdirSync } from "node:fs";
import { formatMarkdownTable, formatNumber } from "../markdown.ts";
import type { Context } from "../options.ts";
import { saveJson } from "../report.ts";
import { inOwnDirectory } from "../turns.ts";
import { type Counts, counters, counterTitles } from "./counters.ts";
import { checkThatGateCanFail, countLoads, describeExcess, findExcess, readRecord, writeRecord } from "./gate.ts";
import { warmUp } from "./loads.ts";
import { type CountedSwarm, startCountedSwarm } from "./pods.ts";
import { listSites, profileLoad } from "./sites.ts";
import { type CostRecord, costsOf, grossOf, nameOf, type Run, recordOf } from "./verdict.ts";

/** Rejects if a count exceeds the record or a ceiling, or if the counts would not show a fault. */
export async function measureCost(context: Context): Promise<void> {
  const { load, sites, profile, signal } = context;
  if (profile) mkdirSync(profile, { recursive: true });
  const excess = await inOwnDirectory(context, async ({ directory }) => {
    const gatewayPreload = import.meta.resolve("./extra-copy.ts");
    await using swarm = await startCountedSwarm({
      directory,
      signal,
      gatewayPreload,
      isProfiled: profile !== undefined,
    });
    await warmUp(swarm);
    if (sites) for (const name of load) console.log(`${await listSites(swarm, name, sites)}\n`);
    else if (profile) for (const name of load) console.log(`${await profileLoad(swarm, name, profile)}\n`);
    else return await countAndCompare(context, swarm);
    return [];
  });
  if (excess.length > 0) throw new Error(excess.map(describeExcess).join("\n"));
}

async function countAndCompare(context: Context, swarm: CountedSwarm) {
  const run = await countLoads(swarm, context.load);
  saveJson(context, run);
  console.log(formatCosts(run, readRecord()));
  if (context.record) writeRecord(recordOf(costsOf(run)));
  const excess = await findExcess(swarm, run);
  if (excess.length === 0 && run.grpc) await checkThatGateCanFail(swarm, run);
  return excess;
}

function formatCell(counted: number, recorded = counted): string {
  const isChanged = Math.abs(counted - recorded) > 0.05 * (recorded + 1);
  return formatNumber(Number(counted.toFixed(2))) + (isChanged ? ` (${formatNumber(recorded)})` : "");
}

function formatCosts(run: Run, record: CostRecord): string {
  const row = (title: string, counts: Counts) => [
    title,
    ...counters.map((counter) => formatCell(counts[counter], record[title]?.[counter])),
  ];
  const table = formatMarkdownTable([
    ["for each payment", ...Object.values(counterTitles)],
    ...(run.grpc ? [row("gateway grpc, with blocks", grossOf(run.grpc))] : []),
    ...costsOf(run).map((cost) => row(nameOf(cost), cost.usual)),
  ]);
  return `${table}\n\nOf one process. Only "lone" includes its block. In brackets: the record, where it differs.`;
}
