/** `swarm audit verify` and `swarm audit show`: read trails of this machine, or copies of them, without a cluster. */
import { constants, createPrivateKey, type KeyObject, privateDecrypt } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { type Facts, factsOf } from "../../protocol/audit/facts.ts";
import { type Gap, type ReadFrom, readAll, readTogether } from "../../protocol/audit/reader.ts";
import { createRecent } from "../../protocol/audit/recent.ts";
import type { AuditRecord } from "../../protocol/audit/record.ts";
import { keyLength } from "../../protocol/audit/seal.ts";
import { type Contradiction, createStories } from "../../protocol/audit/stories.ts";
import { type TrailFiles, type Verdict, verifyRecords } from "../../protocol/audit/verify.ts";
import type { Vouched } from "../../protocol/audit/vouched.ts";
import { bold, dim, green, red, yellow } from "../client/terminal.ts";
import { developmentAuditor, swarmDirectory } from "../client/volumes.ts";
import { readOrNothing } from "../cluster/trust.ts";
import { type ExitCode, exitCodes } from "../output/exit.ts";
import { type Output, outputTaken, writeJson } from "../output/output.ts";
import { createChains } from "./chains.ts";
import type { ShownRecord, TrailsResult } from "./schemas.ts";
import { openTrailFolder, originOf, trailsBelow } from "./trails.ts";

export interface AuditVerifyOptions {
  /**
   * PEM files with auditors' private RSA keys, which decrypt the trails' first keys; absent: the development auditor's,
   * for its own trails.
   */
  readonly key?: readonly string[];
  /** File with the trusted genesis document. */
  readonly genesis?: string;
}

export function verifyTrails(places: readonly string[], options: AuditVerifyOptions, output: Output): ExitCode {
  const unreadable = options.key?.find((file) => !readKey(file));
  if (unreadable !== undefined) {
    output.error(`${unreadable} is not a private key in PEM.`);
    return exitCodes.usage;
  }
  const keys = options.key?.flatMap((file) => readKey(file) ?? []);
  const folders = findTrails(places, output);
  if (folders.length === 0) return exitCodes.notFound;
  const chains = createChains(options.genesis, folders, output);
  if (!chains) return exitCodes.usage;
  const stories = createStories();
  const verdicts = readAll(readTrails(folders.map(openTrailFolder), keys), (read) => {
    stories.heed(read);
    chains.heed(read);
  });
  chains.end();
  const trails = verdicts.map((verdict, i) => judge(folders[i]!, verdict, chains.vouch(folders[i]!)));
  const missing = isSearched(places, folders) ? chains.missing() : [];
  const result: TrailsResult = { trails, missing, contradictions: stories.contradictions() };
  if (output.json) writeJson(output, result);
  else {
    for (const trail of trails) for (const line of linesOf(trail)) output.line(line);
    for (const each of missing) output.line(missingLine(each));
    for (const each of result.contradictions) output.line(contradictionLine(each));
  }
  const isWhole =
    missing.length + result.contradictions.length === 0 && trails.every(({ verdict }) => verdict === "whole");
  return isWhole ? exitCodes.ok : exitCodes.failed;
}

type JudgedTrail = TrailsResult["trails"][number];

function judge(folder: string, { keyNamed, gaps, ...read }: Verdict, vouched: Vouched | undefined): JudgedTrail {
  // The chain may vouch for more: what follows the damage, or was written since.
  const size = Math.min(vouched?.by?.size ?? 0, read.size);
  const found = read.damage ?? vouched?.damage ?? null;
  // What the chain vouches for was not changed, but its files may be gone.
  const below = found?.kind === "cut" ? 0 : size;
  const damage = found && { ...found, entry: Math.min(found.last, Math.max(found.entry, below)) };
  const verdict = damage ? "damaged" : size > 0 ? "whole" : "unproven";
  return {
    folder,
    ...read,
    gaps: gaps.map(shownGap),
    verdict,
    sealed: read.sealed ?? null,
    keyProven: keyNamed !== undefined && keyNamed < size,
    vouched: vouched ? { size, height: vouched.by?.height ?? 0 } : null,
    damage,
  };
}

const isoOrNull = (time: number) => (time === 0 ? null : new Date(time).toISOString());
const shownGap = (gap: Gap) => ({ ...gap, since: isoOrNull(gap.since), until: isoOrNull(gap.until) });

/** False if every place is a trail itself: whoever names one trail does not ask for the others. */
const isSearched = (places: readonly string[], folders: readonly string[]): boolean =>
  places.length === 0 || places.some((place) => !folders.includes(place));

function linesOf(trail: JudgedTrail): readonly string[] {
  const { folder, origin, verdict, size, from, signed, sealed, keyProven, vouched, damage } = trail;
  const gaps = trail.gaps.map((gap) => `  ${yellow("GAP")}  ${sentenceOf(gap)}`);
  const chain = vouched
    ? vouched.height > 0
      ? `on chain below ${vouched.size}`
      : "no block vouches for this trail and its key"
    : "not compared with the chain, because its genesis document is missing";
  if (damage) {
    const { kind, entry, last, message, file } = damage;
    const which = last > entry ? `records ${entry} to ${last}` : `record ${entry}`;
    const line = `${red("NOT WHOLE")}  ${bold(origin)}: ${which} ${kind}: ${message}; ${chain}`;
    return [line, dim(`  ${folder}/${file}`), ...gaps];
  }
  const kept = from > 0 ? `records ${from} to ${size - 1}` : `${size} records`;
  const by = keyProven ? "" : " with a first key for which no block vouches";
  const seals = sealed === null ? "seals not checked, because --key is missing" : `sealed below ${sealed}${by}`;
  const word = verdict === "whole" ? green("WHOLE") : yellow("UNPROVEN");
  return [`${word}  ${bold(origin)}: ${kept}, signed below ${signed}, ${seals}, ${chain}`, ...gaps];
}

function sentenceOf({ entry, last, since, until, recorded }: JudgedTrail["gaps"][number]): string {
  const when = `between ${since ?? "the beginning"} and ${until ?? "the end"}`;
  const why = recorded ? "the trail says that its validator deleted them for space" : "no record here says why";
  return `records ${entry} to ${last}, written ${when}, are missing: ${why}`;
}

const missingLine = ({ origin, trail, size, height }: TrailsResult["missing"][number]) =>
  `${red("MISSING")}  ${bold(origin)}: trail ${trail} is not here; block ${height} vouches for ${size} records of it`;

const contradictionLine = ({ origin, by, entry }: Contradiction) =>
  `${red("CONTRADICTION")}  ${bold(origin)} lacks a message that it signed: record ${entry} of ${by} has it`;

export interface AuditShowOptions {
  readonly payment?: string;
  readonly view?: number;
  readonly member?: string;
  readonly party?: string;
  /** ms since the Unix epoch. */
  readonly since?: number;
  readonly until?: number;
}

export async function showRecords(
  places: readonly string[],
  options: AuditShowOptions,
  output: Output,
): Promise<ExitCode> {
  const folders = findTrails(places, output);
  if (folders.length === 0) return exitCodes.notFound;
  const { payment } = options;
  const trails = folders.map(openTrailFolder);
  let count = 0;
  const show = (isWanted: Wanted) => (read: ReadFrom) => {
    const { origin: trail, record, entry } = read;
    const facts = factsOf(record);
    if (!isWanted(record, facts, trail)) return;
    const { time, direction, party } = record;
    const shown: ShownRecord = { trail, entry, time: new Date(time).toISOString(), direction, party, ...facts };
    if (output.json) writeJson(output, shown);
    else output.line(lineOf(shown));
    count += 1;
  };
  const tracing = createTracing(payment ?? "");
  const visit = payment === undefined ? show(filterOf(options)) : tracing.heed;
  // A payment's batch and its blocks may be of different times.
  const times: Times = payment === undefined ? options : {};
  const verdicts = await readPatiently(readTrails(trails, undefined, times), visit);
  if (payment !== undefined) await readPatiently(readTrails(trails, undefined), show(filterOf(options, tracing.trace)));
  const isWhole = tellUnread(verdicts, options, output);
  if (count > 0) return isWhole ? exitCodes.ok : exitCodes.failed;
  output.error("No record matches.");
  return exitCodes.notFound;
}

type Times = Pick<AuditShowOptions, "since" | "until">;

/** Says which records were not read. Returns whether no trail is damaged. */
export function tellUnread(verdicts: readonly Verdict[], times: Times, output: Output): boolean {
  for (const each of unreadOf(verdicts, times)) output.error(`${yellow("Not all records")} of ${each}.`);
  return verdicts.every(({ damage }) => damage === undefined);
}

/**
 * Returns which records were not read: damaged ones, and of the time that was asked for those that a validator deleted
 * for space.
 */
export const unreadOf = (
  verdicts: readonly Verdict[],
  { since = 0, until = Number.POSITIVE_INFINITY }: Times,
): readonly string[] =>
  verdicts.flatMap(({ origin, damage, gaps }) => {
    const deleted = gaps.filter((gap) => gap.recorded && gap.since <= until && (gap.until || until) >= since);
    const reasons = deleted.map((gap) => sentenceOf(shownGap(gap)));
    if (damage) reasons.push(`${damage.message} (record ${damage.entry})`);
    return reasons.map((reason) => `${origin}: ${reason}`);
  });

/** Like `readAll`, but no faster than the output is read. */
export async function readPatiently<End>(
  reading: Iterator<ReadFrom, End>,
  visit: (read: ReadFrom) => void,
): Promise<End> {
  for (let count = 1; ; count++) {
    const next = reading.next();
    if (next.done) return next.value;
    visit(next.value);
    if (count % 1_000 === 0) await outputTaken();
  }
}

/** Batches with a payment, and the blocks that contain one of them. */
interface Trace {
  readonly batches: ReadonlySet<string>;
  readonly blocks: ReadonlySet<string>;
}

/** Most batches whose blocks are remembered: by its validator's clock, a batch may have been taken after its block. */
const mostBatches = 65_536;

/** Finds what to show before anything is shown: the batch may be in another trail than its blocks. */
function createTracing(payment: string): { readonly heed: (read: ReadFrom) => void; readonly trace: Trace } {
  const uetr = payment.replaceAll("-", "").toLowerCase();
  const batches = new Set<string>();
  const blocks = new Set<string>();
  const blocksOf = createRecent<readonly string[]>(mostBatches);
  return {
    heed({ record }) {
      const facts = factsOf(record);
      if (facts.what === "batch" && facts.payments?.includes(uetr))
        for (const each of facts.batches ?? []) {
          batches.add(each);
          for (const block of blocksOf.get(each) ?? []) blocks.add(block);
        }
      const { block } = facts;
      if (facts.what !== "proposal" || block === undefined) return;
      for (const each of facts.batches ?? []) {
        const known = blocksOf.get(each) ?? [];
        if (batches.has(each)) blocks.add(block);
        else if (!known.includes(block)) blocksOf.set(each, [...known, block]);
      }
    },
    trace: { batches, blocks },
  };
}

type Wanted = (record: AuditRecord, facts: Facts, trail: string) => boolean;

function filterOf(
  { view, member, party, since = 0, until = Number.POSITIVE_INFINITY }: AuditShowOptions,
  trace?: Trace,
): Wanted {
  return (record, facts, trail) => {
    if (record.time < since || record.time > until) return false;
    if (view !== undefined && facts.view !== view) return false;
    if (member !== undefined && record.party !== member && !trail.endsWith(`/${member}`)) return false;
    if (party !== undefined && !partiesOf(record, facts).some((name) => name.includes(party))) return false;
    if (!trace) return true;
    return facts.block === undefined
      ? (facts.batches ?? []).some((batch) => trace.batches.has(batch))
      : trace.blocks.has(facts.block);
  };
}

/** Who did an administrative act: the caller, and for an order to the operator who gave it. */
const partiesOf = ({ kind, party }: AuditRecord, { act }: Facts): readonly string[] =>
  kind === "act" ? [party, String(act?.["by"] ?? "")] : [];

function lineOf(record: ShownRecord): string {
  const { trail, time, direction, party, what, vote, view, height, block, signers, payments, act } = record;
  const where = trail.slice(trail.lastIndexOf("/") + 1);
  const how = { taken: `received from ${party}`, sent: "sent", done: "did" }[direction];
  const facts = [
    [vote, what].filter(Boolean).join(" "),
    ...(view === undefined ? [] : [`view ${view}`]),
    ...(height === undefined ? [] : [`height ${height}`]),
    ...(block === undefined ? [] : [`block ${block.slice(0, 16)}`]),
    ...(signers === undefined ? [] : [`signed by ${signers.join(", ")}`]),
    ...(payments === undefined ? [] : [`${payments.length} payments`]),
    ...Object.entries(act ?? {}).flatMap(([name, value]) => (name === "act" ? [] : [`${name} ${value}`])),
  ];
  return `${dim(time)}  ${bold(where)} ${how}: ${facts.join(", ")}`;
}

/**
 * The trails at the named places; without names, those of the swarms of this machine. None, after an error message, if
 * one of the places has none.
 */
export function findTrails(places: readonly string[], output: Output): readonly string[] {
  const found = (places.length > 0 ? places : [swarmDirectory()]).map((place) => ({
    place,
    folders: trailsBelow(place),
  }));
  const empty = found.filter(({ folders }) => folders.length === 0).map(({ place }) => place);
  if (empty.length > 0) output.error(`There is no audit trail in ${empty.join(", ")}.`);
  return empty.length > 0 ? [] : found.flatMap(({ folders }) => folders);
}

/** Verifies trails, and yields their records in order of time. Returns the verdicts in the order of `trails`. */
export function readTrails(
  trails: readonly TrailFiles[],
  keys: readonly KeyObject[] | undefined,
  times: Times = {},
): Generator<ReadFrom, readonly Verdict[]> {
  const reading = trails.map((files) => {
    const firstKey = firstKeyOf(files, keys ?? developmentKeys(files));
    const options = { ...times, files, firstKey, verifySignature: verifyEd25519 };
    return { origin: originOf(files), records: verifyRecords(options) };
  });
  return readTogether(reading);
}

/** A trail without an auditor has its first key beside it, in plain text. */
function firstKeyOf(files: TrailFiles, keys: readonly KeyObject[]): Uint8Array | undefined {
  const sealed = files.read("first-key.sealed");
  if (!sealed || keys.length === 0) return files.read("first.key");
  for (const key of keys)
    try {
      return privateDecrypt({ key, padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: "sha256" }, sealed);
    } catch {
      // The key is of another auditor.
    }
  // A wrong key matches no seal, so the verification reports it.
  return new Uint8Array(keyLength);
}

/** Returns the key that `npm start` made, if the trail is for it. */
function developmentKeys(files: TrailFiles): readonly KeyObject[] {
  const ours = readOrNothing(join(developmentAuditor(), "trail.pub"));
  const isOurs = ours?.equals(files.read("auditor.pub") ?? new Uint8Array(0));
  const key = isOurs ? readKey(join(developmentAuditor(), "trail.pem")) : undefined;
  return key ? [key] : [];
}

function readKey(file: string): KeyObject | undefined {
  try {
    return createPrivateKey(readFileSync(file));
  } catch {
    return undefined;
  }
}
