/** `swarm audit incident`: drafts an incident's report from the chain that trails show. */
import { readdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { formatMinorUnits } from "../../gateway/iso20022/money.ts";
import { createIncidentAnalyzer, type Incident } from "../../protocol/audit/incident-analyzer.ts";
import { renderIncidentDraft } from "../../protocol/audit/incident-html.ts";
import { createValuation, type Valuation } from "../../protocol/audit/payment-value-totals.ts";
import { describeActor } from "../../protocol/audit/trail/record.ts";
import { currencyByNumber } from "../../protocol/ledger/state/accounts/currencies.ts";
import { tryReadFile } from "../client/read-file.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { money } from "../output/money.ts";
import { type Output, writeJson } from "../output/output.ts";
import { bold, red, yellow } from "../output/terminal-formatting.ts";
import type { IncidentOutput } from "./json-output-schemas.ts";
import { readChains } from "./read-proven-blocks.ts";
import { describeUnread } from "./trails.ts";

export interface IncidentOptions {
  /** ms since the Unix epoch. */
  readonly since?: number;
  readonly until?: number;
  /** Seconds after which a payment counts as late. */
  readonly late: number;
  /** File with the trusted genesis document. */
  readonly genesis?: string;
  /** File for the draft as a document. */
  readonly html?: string;
}

export async function showIncident(
  locations: readonly string[],
  options: IncidentOptions,
  output: Output,
): Promise<ExitCode> {
  const { since = 0, until = Number.MAX_SAFE_INTEGER, late } = options;
  const incidents = createIncidentAnalyzer({ from: since, until, late: late * 1_000 });
  const read = await readChains(
    locations,
    options,
    output,
    ({ origin, record }) => incidents.addRecord(origin.slice(origin.lastIndexOf("/") + 1), record),
    incidents.addFinalBlocks,
  );
  if (typeof read === "number") return read;
  const [anchor, ...others] = read.anchors;
  if (!anchor || others.length > 0)
    return output.fail(exitCodes.usage, "The trails belong to several chains. Name the folder of one chain.");
  const incident = incidents.report();
  if (!incident) return output.fail(exitCodes.notFound, `No payment took longer than ${late} s.`);
  if (incident.earlier > 0)
    output.error(
      `This is the last incident; --until ${iso(incident.earlier)} selects the one before. --since takes all together.`,
    );
  const valuation = valueLatePayments(incident, read.folders);
  const value = describeValuation(valuation);
  const unread = describeUnread(read.verdicts, { since: incident.from, until: incident.until });
  if (options.html !== undefined)
    writeFileSync(options.html, renderIncidentDraft(incident, value, anchor.config.chainId, unread));
  const shown = toIncidentOutput(incident, valuation);
  if (output.json) writeJson(output, shown);
  else for (const line of formatIncident(shown, value)) output.line(line);
  return read.isIntact ? exitCodes.ok : exitCodes.failed;
}

/** Adds up the late payments, from the blocks on the volumes where the trails are. */
function valueLatePayments({ batches, from }: Incident, folders: readonly string[]): Valuation {
  const valuation = createValuation(batches);
  for (const volume of new Set(folders.map((folder) => join(folder, "../.."))))
    for (const content of readBlockFilesSince(volume, from)) {
      valuation.scan(content);
      if (valuation.unproven === 0) return valuation;
    }
  return valuation;
}

const codeOf = (numeric: number) => currencyByNumber(numeric)?.code ?? String(numeric);

/** Reports no value if some payments are unproven: a partial sum would look like the total. */
const describeValuation = ({ unproven, totals }: Valuation): string =>
  unproven > 0
    ? `not proven: the blocks with ${unproven} of the payments are not beside these trails`
    : totals
        .map(({ currency, payments, amount }) => `${money(amount, codeOf(currency))} in ${payments} payments`)
        .join("; ");

const iso = (time: number) => new Date(time).toISOString();
const spanOf = ({ from, until }: { readonly from: number; readonly until: number }) => {
  return { from: iso(from), until: until === 0 ? null : iso(until) };
};

const toIncidentOutput = (
  { batches: _, earlier: __, ...incident }: Incident,
  { unproven, totals }: Valuation,
): IncidentOutput => ({
  ...incident,
  value:
    unproven > 0
      ? null
      : totals.map(({ currency, payments, amount }) => {
          const digits = currencyByNumber(currency)?.digits ?? 0;
          return { currency: codeOf(currency), payments, amount: formatMinorUnits(amount, digits) };
        }),
  unproven,
  from: iso(incident.from),
  until: iso(incident.until),
  silent: incident.silent.map((each) => ({ seat: each.seat, ...spanOf(each) })),
  degraded: incident.degraded.map((each) => ({ region: each.region, ...spanOf(each) })),
  acts: incident.acts.map((each) => ({ ...each, time: iso(each.time) })),
});

function formatIncident(shown: IncidentOutput, value: string): readonly string[] {
  const { from, until, late, longest, open, silent, degraded, acts, unproven } = shown;
  const span = (each: { readonly from: string; readonly until: string | null }) =>
    `${each.from} to ${each.until ?? "now"}`;
  return [
    `${bold(`${from} to ${until}`)}: ${late.length} payments waited, the longest ${Math.round(longest / 1_000)} s`,
    `value: ${unproven > 0 ? yellow(value) : value}`,
    ...(open.length > 0 ? [`${red(`${open.length} of them`)} are in no final block of these trails`] : []),
    ...silent.map((each) => `${each.seat} was silent, ${span(each)}`),
    ...degraded.map((each) => `settlement went on without ${each.region}, ${span(each)}`),
    ...acts.map(({ time, seat, party, act }) => {
      const { act: name = "", order = name } = act;
      return `${time}  ${seat}: ${order}${party === "" ? "" : ` by ${describeActor(party, { ...act, act: `${name}` })}`}`;
    }),
  ];
}

/** Maximum clock skew at which files written since a given time are still found. */
const maxClockSkewMs = 600_000;

/**
 * Yields the contents of the files of blocks that were written since this time (ms since the Unix epoch), oldest first.
 * `volume` is a validator's data directory, or a copy of it. The validator may be running.
 */
function* readBlockFilesSince(volume: string, since: number): Generator<Uint8Array> {
  // Blocks are copied to the history before the log drops them, so this order misses none.
  for (const folder of ["log", "history"]) {
    const files = listBlockFiles(join(volume, folder)).filter(({ time }) => time >= since - maxClockSkewMs);
    for (const { path } of files.sort((a, b) => a.time - b.time)) {
      const content = tryReadFile(path);
      if (content) yield content;
    }
  }
}

function listBlockFiles(folder: string): readonly { readonly path: string; readonly time: number }[] {
  try {
    return readdirSync(folder)
      .filter((name) => /\.(log|blocks)$/.test(name))
      .flatMap((name) => {
        const path = join(folder, name);
        const time = statSync(path, { throwIfNoEntry: false })?.mtimeMs;
        return time === undefined ? [] : [{ path, time }];
      });
  } catch {
    return [];
  }
}
