/** `swarm audit residency`: which members held and signed the payments of residency zones, and where they are. */
import { createResidencyAnalyzer, type Holder, type ZonedBatch } from "../../protocol/audit/data-residency-analyzer.ts";
import { bold, dim, green, red } from "../client/terminal-formatting.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import type { ResidencyOutput } from "./json-output-schemas.ts";
import { readChains } from "./read-proven-blocks.ts";

export interface ResidencyOptions {
  readonly zone?: string;
  readonly payment?: string;
  /** File with the trusted genesis document. */
  readonly genesis?: string;
}

export async function showResidency(
  locations: readonly string[],
  options: ResidencyOptions,
  output: Output,
): Promise<ExitCode> {
  const uetr = options.payment?.replaceAll("-", "").toLowerCase();
  const isWanted = ({ zone, payments }: Pick<ZonedBatch, "zone" | "payments">) =>
    (options.zone ?? zone) === zone && (uetr === undefined || payments?.includes(uetr) === true);
  const residency = createResidencyAnalyzer(isWanted);
  let [count, gaps] = [0, 0];
  const show = (batches: readonly ZonedBatch[]) => {
    for (const each of batches.map(toResidencyOutput)) {
      if (output.json) writeJson(output, each);
      else for (const line of formatResidency(each)) output.line(line);
      count += 1;
      gaps += each.gaps.length;
    }
  };
  const read = await readChains(
    locations,
    options,
    output,
    ({ record }) => residency.addRecord(record),
    (blocks) => show(residency.addFinalBlocks(blocks)),
  );
  if (typeof read === "number") return read;
  show(residency.end());
  if (count > 0) return read.isIntact && gaps === 0 ? exitCodes.ok : exitCodes.failed;
  return output.fail(exitCodes.notFound, "These trails prove no such payment of a residency zone.");
}

function toResidencyOutput({ zone, height, time, payments, count, signed }: ZonedBatch): ResidencyOutput {
  const gaps = [
    ...(payments
      ? []
      : ["the payments' UETRs are only in the trail of the validator that received them, which is missing"]),
    ...(signed.length > 0
      ? []
      : [`no certificate in their block proves that more than two thirds of ${zone} hold them`]),
  ];
  return { zone, height, time: new Date(time).toISOString(), payments: payments ?? null, count, signed, gaps };
}

function formatResidency({ zone, height, time, count, payments, signed, gaps }: ResidencyOutput): readonly string[] {
  const named = (members: readonly Holder[]) => members.map(({ seat, region }) => `${seat} (${region})`).join(", ");
  const word = gaps.length > 0 ? red("GAP") : green("PROVEN");
  return [
    `${word}  ${bold(zone)}, block ${height}, ${time}: ${count} payments`,
    ...gaps.map((gap) => `  ${gap}`),
    ...(signed.length > 0 ? [`  held by ${named(signed)}`] : []),
    ...(payments ?? []).map((payment) => dim(`  ${payment}`)),
  ];
}
