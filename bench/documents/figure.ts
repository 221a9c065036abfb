/** The figure `documents`: from a bank's pacs.008 to its final pacs.002 and the delivery, with mTLS. */
import { readFileSync, writeFileSync } from "node:fs";
import { describeHost, loadAverage } from "../host-info.ts";
import { checkOut, describeWorkingTree, resolveCommit, workingTree } from "../peers/build/checkout.ts";
import { replaceTable } from "../report.ts";
import { type Context, measureScenarios, ownBuild } from "./measure.ts";
import { drawSweep, sweepLoad } from "./sweep.ts";
import { formatDetails, formatHeadline } from "./tables.ts";

/** Returns the exit code. `cache` is the directory of installed commits. */
export async function measureDocuments(context: Context, cache: string): Promise<number> {
  const { peer, sweep, json, write, runs, progress } = context;
  const own = { name: ownBuild, root: workingTree };
  const others = peer === undefined ? [] : [{ name: peer, root: checkOut(resolveCommit(peer), cache, progress) }];
  const machine = describeHost(context.directory);
  const caption =
    `Build ${describeWorkingTree()}, ${new Date().toISOString().slice(0, 10)}; all processes on ${machine.cores} cores ` +
    `(${machine.cpu}); load average ${loadAverage().toFixed(1)} at the start`;
  const save = (results: object) =>
    json && writeFileSync(json, JSON.stringify({ caption, machine, ...results }, undefined, 2));
  if (sweep !== undefined) {
    const curves = await sweepLoad(context, own);
    save({ curves });
    writeFileSync(sweep, drawSweep(curves, caption));
    return 0;
  }
  const { series, failures } = await measureScenarios(context, [own, ...others]);
  save({ series, failures });
  const headline = [
    formatHeadline(series, peer),
    `${caption}; ${runs} × ${context.measureMs / 1000} s in turns.`,
    ...failures,
  ].join("\n\n");
  console.log(`${headline}\n\n${formatDetails(series)}`);
  if (context.signal.aborted) return 130;
  if (write !== undefined) {
    const page = replaceTable(readFileSync(write, "utf8"), headline, "documents");
    writeFileSync(write, replaceTable(page, formatDetails(series), "documents-details"));
  }
  return failures.length > 0 ? 1 : 0;
}
