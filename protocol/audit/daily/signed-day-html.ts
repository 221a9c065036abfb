/** Renders a signed day for reading and printing: one HTML file without scripts. */

import { escapeHtml, formatList, renderDefinitions, renderPage, renderTable } from "../html.ts";
import type { Day } from "./signed-day.ts";
import { collectTrailHeads, type DailySnapshot } from "./snapshot.ts";

export interface DayDocument {
  readonly day: Day;
  /** Time of signing, ISO 8601. */
  readonly signedAt: string;
  /** SHA-256 of the signed file. */
  readonly digest: string;
  /** Formats minor units for people. */
  readonly money: (minor: number | bigint, currency: string) => string;
}

export function renderSignedDay({ day, signedAt, digest, money }: DayDocument): string {
  return renderPage(`Totals of ${day.day}`, [
    renderDefinitions([
      ["Chain", day.chainId],
      ["Period", day.hasEnded ? "00:00 to 24:00 UTC" : "incomplete: the day had not ended"],
      ["Signed by the auditor", signedAt],
    ]),
    renderTable(
      "All institutions",
      ["Currency", "Payments", "Paid"],
      day.totals.map(({ currency, payments, paid }) => [currency, String(payments), money(BigInt(paid), currency)]),
    ),
    renderTable(
      "By institution",
      ["Institution", "Paid", "Received"],
      day.accounts.map(({ bic, currency, paid, received }) => [
        bic,
        money(BigInt(paid), currency),
        money(BigInt(received), currency),
      ]),
    ),
    renderTable(
      "By residency zone",
      ["Zone", "Payments"],
      day.zones.map(({ zone, payments }) => [zone || "none", String(payments)]),
    ),
    renderTable(
      "Governance",
      ["Time", "Block", "Action"],
      day.governance.map(({ time, height, action }) => [new Date(time).toISOString(), String(height), action]),
    ),
    ...(day.snapshot ? renderSnapshot(day.snapshot, money) : []),
    `<footer>What counts is the file that was signed, SHA-256 ${escapeHtml(digest)}: <code>swarm audit verify-day</code> checks it with the auditor's public keys and the genesis document.</footer>`,
  ]);
}

function renderSnapshot(snapshot: DailySnapshot, money: DayDocument["money"]): readonly string[] {
  const { totals, institutions, members, limits, blocks } = snapshot;
  const trails = collectTrailHeads(snapshot);
  return [
    renderTable(
      `Balances at the day's last checkpoint: block ${snapshot.height}, ${new Date(snapshot.time).toISOString()}`,
      ["Institution", "Held"],
      [{ bic: "all", accounts: totals }, ...institutions].flatMap(({ bic, accounts }) =>
        accounts.map(({ balance, currency }) => [bic, money(balance, currency)]),
      ),
    ),
    renderTable(
      "Limits used to nine tenths or more by then",
      ["Institution", "Limit", "Amount", "Used"],
      limits.map(({ bic, of, currency, limit, used }) => [
        bic,
        of === "day" ? "payments of a day" : "debt",
        money(limit, currency),
        money(used, currency),
      ]),
    ),
    renderTable(
      "Validators",
      ["Seat", "Region", "Residency zones", "Power", "Records in its audit trail", "Their root"],
      members.map(({ seat, region, zones, power }) => {
        const { size = "not in these blocks", root = "" } = trails.find((trail) => trail.seat === seat) ?? {};
        return [seat, region, formatList(zones), String(power), String(size), root];
      }),
    ),
    renderDefinitions([
      ["State root", snapshot.stateRoot],
      ["Payments since genesis", String(snapshot.settledPayments)],
      ["Blocks from midnight to the checkpoint", blocks ? String(blocks.final) : "not counted"],
      ["Views that ended without a block", blocks ? String(blocks.viewsWithout) : "not counted"],
      ["Longest time between two blocks", blocks ? `${blocks.longestPause / 1_000} s` : "not counted"],
      ["Validators that equivocated", formatList(snapshot.offenders)],
      ["Regions that settlement went on without", formatList(snapshot.degradedRegions)],
      ["Institutions that are suspended", formatList(institutions.flatMap((each) => (each.suspended ? each.bic : [])))],
    ]),
  ];
}
