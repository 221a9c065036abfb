/** Renders a signed daily snapshot for reading and printing: one HTML file without scripts. */
import { collectTrailHeads, type Day, type DayTotal } from "./daily-snapshot.ts";
import { escapeHtml, formatList, renderDefinitions, renderPage, renderTable } from "./html.ts";

export interface DayDocument {
  readonly day: Day;
  /** Time of signing, ISO 8601. */
  readonly signedAt: string;
  /** SHA-256 of the signed file. */
  readonly digest: string;
  /** Formats minor units for people. */
  readonly money: (minor: number, currency: string) => string;
}

export function renderDailySnapshot({ day, signedAt, digest, money }: DayDocument): string {
  const trails = collectTrailHeads(day);
  const { totals, institutions, members, offenders, degradedRegions, blocks } = day;
  const amounts = ({ currency, balance, paid }: DayTotal) => [
    currency,
    money(balance, currency),
    money(paid, currency),
  ];
  const counted = new Map(day.zones?.map(({ zone, payments }) => [zone, payments]));
  const zones = [...new Set([...members.flatMap((member) => member.zones), ...counted.keys()])].sort();
  const holders = (zone: string) => members.filter((member) => zone === "" || member.zones.includes(zone));
  const trailOf = (seat: string) => trails.find((trail) => trail.seat === seat);
  const suspended = institutions.filter((institution) => institution.suspended).map(({ bic }) => bic);
  return renderPage(`Totals of ${day.day}`, [
    renderDefinitions([
      ["Chain", day.chainId],
      ["As of", `block ${day.height}, ${new Date(day.time).toISOString()}`],
      ["State root", day.stateRoot],
      ["Payments since genesis", String(day.settledPayments)],
      ["Signed by the auditor", signedAt],
    ]),
    renderTable("All institutions", ["Currency", "Held", "Paid that day"], totals.map(amounts)),
    renderTable(
      "By institution",
      ["Institution", "Currency", "Held", "Paid that day"],
      institutions.flatMap(({ bic, accounts }) => accounts.map((total) => [bic, ...amounts(total)])),
    ),
    renderTable(
      "By residency zone",
      ["Zone", "Payments that day, with rejected ones", "Validators that hold its data", "Where they are"],
      zones.map((zone) => [
        zone === "" ? "none" : zone,
        day.zones ? String(counted.get(zone) ?? 0) : "not counted",
        holders(zone)
          .map(({ seat }) => seat)
          .join(", "),
        [...new Set(holders(zone).map(({ region }) => region))].join(", "),
      ]),
    ),
    renderLimits(day, money),
    renderTable(
      "Validators",
      ["Seat", "Region", "Power", "Records in its audit trail", "Their root"],
      members.map(({ seat, region, power }) => {
        const trail = trailOf(seat);
        return [seat, region, String(power), String(trail?.size ?? "not in these blocks"), trail?.root ?? ""];
      }),
    ),
    renderSetChanges(day),
    renderDefinitions([
      ["Blocks that day", blocks ? String(blocks.final) : "not counted"],
      ["Views that ended without a block", blocks ? String(blocks.viewsWithout) : "not counted"],
      ["Longest time between two blocks", blocks ? `${blocks.longestPause / 1_000} s` : "not counted"],
      ["Validators that equivocated", formatList(offenders)],
      ["Regions that settlement went on without", formatList(degradedRegions)],
      ["Institutions that are suspended", formatList(suspended)],
    ]),
    `<footer>What counts is the file that was signed, SHA-256 ${escapeHtml(digest)}: <code>swarm audit verify-day</code> checks it with the auditor's public keys and the genesis document.</footer>`,
  ]);
}

function renderLimits({ limits }: Day, money: DayDocument["money"]): string {
  const rows = limits.map(({ bic, of, currency, limit, used }) => [
    bic,
    of === "day" ? "payments of a day" : "debt",
    money(limit, currency),
    money(used, currency),
  ]);
  return renderTable("Limits used to nine tenths or more", ["Institution", "Limit", "Amount", "Used"], rows);
}

function renderSetChanges({ changes }: Day): string {
  const rows = changes.map(({ time, joined, left, changed }) => [
    new Date(time).toISOString(),
    formatList(joined),
    formatList(left),
    formatList(changed),
  ]);
  return renderTable(
    "Changes of the validators that day",
    ["Since", "Joined", "Left", "With other keys, power, regions or zones"],
    rows,
  );
}
