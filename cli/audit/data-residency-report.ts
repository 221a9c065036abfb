/** `swarm audit residency`: which validators and clients held the payments of residency zones, and where they are. */

import { createResidencyAnalyzer, type ZonedBatch } from "../../protocol/audit/data-residency-analyzer.ts";
import type { TrailVerdict } from "../../protocol/audit/trail/verification.ts";
import { createZoneHolders, type ZoneHolder } from "../../protocol/audit/zone-holders.ts";
import { auditNameOf } from "../../protocol/codec/stated-uetr.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { bold, dim, green, red } from "../output/terminal-formatting.ts";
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
    (options.zone ?? zone) === zone && (uetr === undefined || payments?.map(auditNameOf).includes(uetr) === true);
  const residency = createResidencyAnalyzer(isWanted);
  const holders = createZoneHolders();
  /** By zone: since when validators have had the payments shown, ms. */
  const earliest = new Map<string, number>();
  let gaps = 0;
  const write = (each: ResidencyOutput) => {
    if (output.json) writeJson(output, each);
    else for (const line of formatResidency(each)) output.line(line);
    gaps += each.gaps.length;
  };
  const show = (batches: readonly ZonedBatch[]) => {
    for (const batch of batches) {
      write(describeBatch(batch));
      earliest.set(batch.zone, Math.min(earliest.get(batch.zone) ?? batch.time, batch.accepted));
    }
  };
  const read = await readChains(
    locations,
    options,
    output,
    ({ record }) => {
      holders.addRecord(record);
      residency.addRecord(record);
    },
    (blocks) => {
      holders.addFinalBlocks(blocks);
      show(residency.addFinalBlocks(blocks));
    },
  );
  if (typeof read === "number") return read;
  show(residency.end());
  for (const [zone, time] of earliest)
    write(describeHolders(zone, holders.list(zone, time - marginMs), read.verdicts, time - marginMs));
  if (earliest.size > 0) return read.isIntact && gaps === 0 ? exitCodes.ok : exitCodes.failed;
  return output.fail(exitCodes.notFound, "These trails prove no such payment of a residency zone.");
}

/** Covers clock skew, and the time from a client's call to its batch. */
const marginMs = 600_000;
const iso = (time: number) => new Date(time).toISOString();

function describeBatch({ zone, height, time, payments, count, members }: ZonedBatch): ResidencyOutput {
  const gaps: string[] = [];
  if (!payments)
    gaps.push("the payments' UETRs are only in the trail of the validator that received them, which is missing");
  if (!members.some(({ signed }) => signed))
    gaps.push(`no certificate in their block proves that more than two thirds of ${zone} hold them`);
  return {
    zone,
    batch: { height, time: iso(time), payments: payments?.map(auditNameOf) ?? null, count, members },
    gaps,
  };
}

/** A validator's clients are known only from its own trail, which must be complete from the time `from` on. */
function describeHolders(
  zone: string,
  holders: readonly ZoneHolder[],
  trails: readonly TrailVerdict[],
  from: number,
): ResidencyOutput {
  const isCovered = (seat: string) =>
    trails.some(
      ({ origin, gaps }) => origin.endsWith(`/${seat}`) && gaps.every(({ until }) => until > 0 && until < from),
    );
  const gaps = holders
    .filter(({ role, name }) => role === "validator" && !isCovered(name))
    .map(({ name }) => `the clients of ${name} are unknown, because its trail is missing or incomplete`);
  return { zone, holders: holders.map((each) => ({ ...each, since: iso(each.since), until: iso(each.until) })), gaps };
}

function formatResidency({ zone, batch, holders = [], gaps }: ResidencyOutput): readonly string[] {
  const title = `${gaps.length > 0 ? red("GAP") : green(batch ? "PROVEN" : "RECORDED")}  ${bold(zone)}`;
  const missing = gaps.map((gap) => `  ${gap}`);
  if (!batch)
    return [
      `${title}: validators and their clients that may hold these payments`,
      ...missing,
      ...holders.map(
        ({ role, name, location, since, until }) => `  ${role} ${name} (${location}), ${since} to ${until}`,
      ),
      dim("  Not covered: where a gateway passed them on, such as to the banks of a payment."),
    ];
  const members = batch.members.map(({ seat, region, signed }) => `${seat} (${region}${signed ? ", signed" : ""})`);
  return [
    `${title}, block ${batch.height}, ${batch.time}: ${batch.count} payments`,
    ...missing,
    `  sent to ${members.join(", ")}`,
    ...(batch.payments ?? []).map((payment) => dim(`  ${payment}`)),
  ];
}
