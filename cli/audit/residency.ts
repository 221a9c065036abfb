/** `swarm audit residency`: which members held and signed the payments of residency zones, and where they are. */
import { createResidency, type Holder, type ZonedBatch } from "../../protocol/audit/residency.ts";
import { bold, dim, green, red } from "../client/terminal.ts";
import { type ExitCode, exitCodes } from "../output/exit.ts";
import { type Output, writeJson } from "../output/output.ts";
import { readChains } from "./proven.ts";
import type { ResidencyShown } from "./schemas.ts";

export interface ResidencyOptions {
  readonly zone?: string;
  readonly payment?: string;
  /** File with the trusted genesis document. */
  readonly genesis?: string;
}

export async function showResidency(
  places: readonly string[],
  options: ResidencyOptions,
  output: Output,
): Promise<ExitCode> {
  const uetr = options.payment?.replaceAll("-", "").toLowerCase();
  const isWanted = ({ zone, payments }: Pick<ZonedBatch, "zone" | "payments">) =>
    (options.zone ?? zone) === zone && (uetr === undefined || payments?.includes(uetr) === true);
  const residency = createResidency(isWanted);
  let [count, gaps] = [0, 0];
  const show = (batches: readonly ZonedBatch[]) => {
    for (const each of batches.map(shownOf)) {
      if (output.json) writeJson(output, each);
      else for (const line of linesOf(each)) output.line(line);
      count += 1;
      gaps += each.gaps.length;
    }
  };
  const read = await readChains(
    places,
    options,
    output,
    ({ record }) => residency.heed(record),
    (blocks, anchor) => show(residency.settle(blocks, anchor)),
  );
  if (typeof read === "number") return read;
  show(residency.end());
  if (count > 0) return read.isWhole && gaps === 0 ? exitCodes.ok : exitCodes.failed;
  output.error("These trails prove no such payment of a residency zone.");
  return exitCodes.notFound;
}

function shownOf({ zone, height, time, payments, count, signed }: ZonedBatch): ResidencyShown {
  const gaps = [
    ...(payments
      ? []
      : ["the payments' UETRs are only in the trail of the validator that received them, which is missing"]),
    ...(signed.length > 0
      ? []
      : [`no finalization in these trails proves that more than two thirds of ${zone} hold them`]),
  ];
  return { zone, height, time: new Date(time).toISOString(), payments: payments ?? null, count, signed, gaps };
}

function linesOf({ zone, height, time, count, payments, signed, gaps }: ResidencyShown): readonly string[] {
  const named = (members: readonly Holder[]) => members.map(({ seat, region }) => `${seat} (${region})`).join(", ");
  const others = signed.filter(({ inZone }) => !inZone);
  const word = gaps.length > 0 ? red("GAP") : green("PROVEN");
  return [
    `${word}  ${bold(zone)}, block ${height}, ${time}: ${count} payments`,
    ...gaps.map((gap) => `  ${gap}`),
    ...(signed.length > 0 ? [`  held by ${named(signed.filter(({ inZone }) => inZone))}`] : []),
    ...(others.length > 0 ? [`  accounts and amounts seen by ${named(others)}`] : []),
    ...(payments ?? []).map((payment) => dim(`  ${payment}`)),
  ];
}
