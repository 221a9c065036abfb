/** A draft of an incident report as EU rules ask of a payment system (DORA, article 19); a person completes it. */
import type { Incident } from "./incident.ts";
import { facts, listed, page, table } from "./page.ts";
import { doerOf } from "./record.ts";

const iso = (time: number) => new Date(time).toISOString();
const seconds = (ms: number) => `${Math.round(ms / 1_000)} s`;
const toFill = "…";

/**
 * `value`: the value of the payments that waited, or why it is not known. `unread`: records of that time that could not
 * be read.
 */
export function draftOf(incident: Incident, value: string, chainId: string, unread: readonly string[]): string {
  const { from, until, late, longest, open, silent, degraded, acts } = incident;
  return page(`Incident of ${iso(from).slice(0, 16).replace("T", " ")} UTC: draft`, [
    facts([
      ["Chain", chainId],
      ["Began", `${iso(from)}: the first payment was taken that waited`],
      ["Ended", open.length === 0 ? `${iso(until)}: the last of them was final` : "payments still wait"],
      ["Duration", seconds(until - from)],
      ["Payments that waited", `${late.length}, the longest ${seconds(longest)}`],
      ["Their value, with those that were rejected", value],
      ["Regions without which settlement went on", listed(degraded.map(({ region }) => region))],
      [
        "Lost or changed payments",
        open.length === 0 ? "none: all became final, once" : `${open.length} are in no final block of these trails`,
      ],
    ]),
    table(
      "Records that could not be read",
      ["More payments may have waited than this draft has"],
      unread.map((each) => [each]),
    ),
    table(
      "What failed",
      ["Who", "From", "Until"],
      [
        ...silent.map((each) => [each.seat, iso(each.from), iso(each.until)]),
        ...degraded.map((each) => [
          `region ${each.region}`,
          iso(each.from),
          each.until === 0 ? "now" : iso(each.until),
        ]),
      ],
    ),
    table(
      "What was done",
      ["When", "Where", "By", "What"],
      acts.map(({ time, seat, party, act }) => [
        iso(time),
        seat,
        doerOf(party, act) || "the validator itself",
        wordsOf(act),
      ]),
    ),
    facts([
      ["Detected, and by whom", toFill],
      ["Root cause", toFill],
      ["Clients and counterparts told", toFill],
      ["Classification, and why", toFill],
      ["What prevents the next one", toFill],
    ]),
    table(
      "Payments that waited",
      ["UETR"],
      late.map((uetr) => [uetr]),
    ),
  ]);
}

const wordsOf = ({ act, by: _, source: __, ...details }: Incident["acts"][number]["act"]) =>
  [act, ...Object.entries(details).map(([name, value]) => `${name} ${String(value).slice(0, 80)}`)].join(", ");
