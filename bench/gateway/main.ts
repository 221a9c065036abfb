/**
 * `npm run bench:gateway -- COMMIT`: compares a gateway's CPU time per payment, from XML to the creditor's feed, with
 * that commit's, in pairs of runs, for files of one payment and of a thousand. Without a commit it measures only the
 * working tree.
 */
import { join } from "node:path";
import { parseArgs } from "node:util";
import { spread } from "../../testkit/statistics.ts";
import { checkOut, resolveCommit, workingTree } from "../peers/build/checkout.ts";
import { type Load, measureGatewayCpu } from "./measure-gateway-cpu.ts";

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: { pairs: { type: "string", default: "6" } },
});
const loads: readonly Load[] = [
  { files: 1_000, paymentsPerFile: 1, parallel: 16 },
  { files: 25, paymentsPerFile: 1_000, parallel: 2 },
];
const cache = join(workingTree, ".cache/bench");
const [commit] = positionals;
const peer = commit === undefined ? undefined : checkOut(resolveCommit(commit), cache, console.error);

for (const load of loads) {
  const own: number[] = [];
  const others: number[] = [];
  for (let pair = 0; pair < Number(values.pairs); pair++) {
    const runs = [
      async () => own.push(await measureGatewayCpu(workingTree, load, cache)),
      async () => peer !== undefined && others.push(await measureGatewayCpu(peer, load, cache)),
    ];
    // The order alternates, so that other load on the machine affects both.
    for (const run of pair % 2 === 0 ? runs : runs.reverse()) await run();
  }
  const formatSpread = (figures: readonly number[], digits: number) => {
    const { min, median, max } = spread(figures);
    return `${median.toFixed(digits)} (${min.toFixed(digits)} to ${max.toFixed(digits)})`;
  };
  console.log(`files of ${load.paymentsPerFile}: ${formatSpread(own, 0)} µs of CPU per payment`);
  if (peer === undefined) continue;
  const ratios = own.map((figure, pair) => figure / others[pair]!);
  console.log(
    `  ${commit}: ${formatSpread(others, 0)} µs; the working tree needs ${formatSpread(ratios, 2)} times that`,
  );
}
