/** Shows how far each audit trail is signed and archived, and the last day that an auditor signed. */
import type { ConsoleAudit, ConsoleSwarm, ConsoleTrail } from "../data-source.ts";
import { byId, html, setText } from "./dom.ts";
import { formatCount, formatDuration, formatKilobytes } from "./format.ts";
import { shortName } from "./region-cards.ts";

export interface AuditView {
  readonly show: (audit: ConsoleAudit) => void;
  /** `now` is the server's time, in ms since the Unix epoch. */
  readonly tick: (now: number) => void;
}

export function createAudit(swarm: ConsoleSwarm): AuditView {
  const section = byId("audit", HTMLElement);
  const body = byId("trails", HTMLTableSectionElement);
  const signed = byId("signed-day", HTMLElement);
  let trails: ConsoleAudit["trails"] = [];
  let time = 0;
  const tick = (now: number) => {
    time = now;
    for (const [i, { signedAt }] of trails.entries()) {
      const cell = body.rows[i]?.cells[2];
      if (cell) setText(cell, `${formatDuration(now - signedAt)} ago`);
    }
  };
  return {
    tick,
    show(audit) {
      ({ trails } = audit);
      section.hidden = trails.every(({ records }) => records === 0);
      body.replaceChildren(...trails.map((trail) => renderRow(swarm, trail)));
      setText(signed, signedText(audit));
      tick(time);
    },
  };
}

function renderRow(swarm: ConsoleSwarm, { seat, records, unarchivedBytes }: ConsoleTrail): HTMLTableRowElement {
  return html(
    "tr",
    {},
    html("th", { scope: "row" }, shortName(swarm, seat)),
    html("td", { class: "number" }, formatCount(records)),
    html("td", { class: "number" }),
    html("td", { class: "number" }, describeBacklog(swarm, unarchivedBytes)),
  );
}

function describeBacklog({ hasArchive }: ConsoleSwarm, bytes: number | null): string {
  if (bytes === null) return hasArchive ? "all records" : "no archive configured";
  return bytes === 0 ? "nothing" : `${formatKilobytes(bytes)} kB`;
}

/** `signedUntil` is the midnight after the day. */
function signedText({ signedUntil }: ConsoleAudit): string {
  if (signedUntil === null) return "no day is signed by an auditor yet";
  return `an auditor signed the totals of ${new Date(signedUntil - 1).toISOString().slice(0, 10)}`;
}
