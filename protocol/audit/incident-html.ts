/** A draft of an incident report as EU rules ask of a payment system (DORA, article 19); a person completes it. */

import { formatList, renderDefinitions, renderPage, renderTable } from "./html.ts";
import type { Incident } from "./incident-analyzer.ts";
import { describeActor } from "./trail/record.ts";

const iso = (time: number) => new Date(time).toISOString();
const seconds = (ms: number) => `${Math.round(ms / 1_000)} s`;
const placeholder = "…";

/**
 * `value`: the value of the payments that waited, or why it is not known. `unread`: records of that time that could not
 * be read.
 */
export function renderIncidentDraft(
  incident: Incident,
  value: string,
  chainId: string,
  unread: readonly string[],
): string {
  const { from, until, late, longest, open, silent, degraded, acts } = incident;
  const failures = [
    ...silent.map((each) => [each.seat, iso(each.from), iso(each.until)]),
    ...degraded.map((each) => [`region ${each.region}`, iso(each.from), each.until === 0 ? "now" : iso(each.until)]),
  ];
  return renderPage(`Incident of ${iso(from).slice(0, 16).replace("T", " ")} UTC: draft`, [
    renderDefinitions([
      ["Chain", chainId],
      ["Began", `${iso(from)}: the first delayed payment was accepted`],
      ["Ended", open.length === 0 ? `${iso(until)}: the last of them was final` : "payments still wait"],
      ["Duration", seconds(until - from)],
      ["Payments that waited", `${late.length}, the longest ${seconds(longest)}`],
      ["Their value, with those that were rejected", value],
      ["Regions without which settlement went on", formatList(degraded.map(({ region }) => region))],
      [
        "Lost or changed payments",
        open.length === 0 ? "none: all became final, once" : `${open.length} are in no final block of these trails`,
      ],
    ]),
    renderTable(
      "Records that could not be read",
      ["More payments may have waited than this draft has"],
      unread.map((each) => [each]),
    ),
    renderTable("What failed", ["Who", "From", "Until"], failures),
    renderTable(
      "What was done",
      ["When", "Where", "By", "What"],
      acts.map(({ time, seat, party, act }) => [
        iso(time),
        seat,
        describeActor(party, act) || "the validator itself",
        formatAction(act),
      ]),
    ),
    renderDefinitions([
      ["Detected, and by whom", placeholder],
      ["Root cause", placeholder],
      ["Clients and counterparts notified", placeholder],
      ["Classification, and why", placeholder],
      ["What prevents the next one", placeholder],
    ]),
    renderTable(
      "Payments that waited",
      ["UETR"],
      late.map((uetr) => [uetr]),
    ),
  ]);
}

const formatAction = ({ act, by: _, source: __, ...details }: Incident["acts"][number]["act"]) =>
  [act, ...Object.entries(details).map(([name, value]) => `${name} ${String(value).slice(0, 80)}`)].join(", ");
