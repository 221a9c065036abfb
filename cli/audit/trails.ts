import { join } from "node:path";
import { createCache } from "../../lib/cache.ts";
import { verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { openFirstKey, parseTrailSeed } from "../../lib/keys/trail-key.ts";
import { publicWrappingKeys, wrappedUnder, wrappingKeyOfSeed } from "../../lib/keys/wrapping.ts";
import { extractSearchFields, type SearchFields } from "../../protocol/audit/search-fields.ts";
import type { AnchorResult } from "../../protocol/audit/trail/anchor-check.ts";
import { keyLength } from "../../protocol/audit/trail/bundle-hmac-seal.ts";
import { type Contradiction, createTrailCrossCheck } from "../../protocol/audit/trail/cross-check.ts";
import type { AuditRecord } from "../../protocol/audit/trail/record.ts";
import { type Gap, mergeTrails, type RecordWithOrigin, readAll } from "../../protocol/audit/trail/record-reader.ts";
import { type TrailFiles, type TrailVerdict, verifyRecords } from "../../protocol/audit/trail/verification.ts";
import { unwrapFirstKey } from "../../protocol/audit/trail/wrapped-first-key.ts";
import { auditNameOf } from "../../protocol/codec/stated-uetr.ts";
import { developmentAuditorDirectory, swarmDirectory } from "../client/devnet-directory-layout.ts";
import { tryReadFile } from "../client/read-file.ts";
import type { TrustOptions } from "../cluster/trusted-chain.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { awaitStdoutDrain, type Output, writeJson } from "../output/output.ts";
import { bold, dim, green, red, yellow } from "../output/terminal-formatting.ts";
import { createAuditChains } from "./chains-from-trails.ts";
import type { RecordOutput, TrailsResult } from "./json-output-schemas.ts";
import { findTrailFolders, openTrailFolder, originOf } from "./trail-folders.ts";

export interface AuditVerifyOptions extends TrustOptions {
  /**
   * Auditors' `trail.key` files, which decrypt the trails' first keys; absent: the development auditor's,
   * for its own trails.
   */
  readonly key?: readonly string[];
}

export async function verifyTrails(
  locations: readonly string[],
  options: AuditVerifyOptions,
  output: Output,
): Promise<ExitCode> {
  const unreadable = options.key?.find((file) => !readKey(file));
  if (unreadable !== undefined)
    return output.fail(exitCodes.usage, `${unreadable} is not an auditor's trail.key: 64 hex digits.`);
  const keys = options.key?.flatMap((file) => readKey(file) ?? []);
  const folders = findTrails(locations, output);
  if (folders.length === 0) return exitCodes.notFound;
  const chains = createAuditChains(options, folders, output);
  if (!chains) return exitCodes.usage;
  const crossCheck = createTrailCrossCheck();
  const verdicts = readAll(await readTrails(folders.map(openTrailFolder), keys), (read) => {
    crossCheck.addRecord(read);
    chains.ingest(read);
  });
  const unconfirmed = chains.end();
  const trails = verdicts.map((verdict, i) => evaluateTrail(folders[i]!, verdict, chains.anchoringOf(folders[i]!)));
  const missing = expectsAllTrails(locations, folders) ? chains.missing() : [];
  const result: TrailsResult = { trails, missing, unconfirmed, contradictions: crossCheck.contradictions() };
  if (output.json) writeJson(output, result);
  else {
    for (const trail of trails) for (const line of formatTrail(trail)) output.line(line);
    for (const each of missing) output.line(missingLine(each));
    for (const each of result.contradictions) output.line(contradictionLine(each));
  }
  const isIntact =
    missing.length + result.contradictions.length === 0 && trails.every(({ verdict }) => verdict === "intact");
  const isConfirmed = unconfirmed.length === 0 || options.anchor === undefined;
  return isIntact && isConfirmed ? exitCodes.ok : exitCodes.failed;
}

type TrailResult = TrailsResult["trails"][number];

function evaluateTrail(
  folder: string,
  { keyNamed, gaps, ...read }: TrailVerdict,
  anchored: AnchorResult | undefined,
): TrailResult {
  // More may be anchored: records after the damage, or written since.
  const size = Math.min(anchored?.by?.size ?? 0, read.size);
  const found = read.damage ?? anchored?.damage ?? null;
  // Anchored records are unchanged, but their files may be missing.
  const below = found?.kind === "cut" ? 0 : size;
  const damage = found && { ...found, entry: Math.min(found.last, Math.max(found.entry, below)) };
  const verdict = damage ? "damaged" : size > 0 ? "intact" : "unproven";
  return {
    folder,
    ...read,
    gaps: gaps.map(toGapOutput),
    verdict,
    isPrefix: anchored?.isPrefix === true,
    sealed: read.sealed ?? null,
    keyProven: keyNamed !== undefined && keyNamed < size,
    anchored: anchored ? { size, height: anchored.by?.height ?? 0 } : null,
    damage,
  };
}

const isoOrNull = (time: number) => (time === 0 ? null : new Date(time).toISOString());
const toGapOutput = (gap: Gap) => ({ ...gap, since: isoOrNull(gap.since), until: isoOrNull(gap.until) });

/** False if every location is itself a trail: the user then asked only for those. */
const expectsAllTrails = (locations: readonly string[], folders: readonly string[]): boolean =>
  locations.length === 0 || locations.some((location) => !folders.includes(location));

function formatTrail(trail: TrailResult): readonly string[] {
  const { folder, origin, verdict, size, from, signed, sealed, keyProven, anchored, damage } = trail;
  const gaps = trail.gaps.map((gap) => `  ${yellow("GAP")}  ${describeGap(gap)}`);
  const chain = anchored
    ? anchored.height > 0
      ? `on chain below ${anchored.size}`
      : "no block anchors this trail and its key"
    : "not compared with the chain, because its genesis document is missing";
  if (damage) {
    const { kind, entry, last, message, file } = damage;
    const which = last > entry ? `records ${entry} to ${last}` : `record ${entry}`;
    const line = `${red("DAMAGED")}  ${bold(origin)}: ${which} ${kind}: ${message}; ${chain}`;
    return [line, dim(`  ${folder}/${file}`), ...gaps];
  }
  const kept = from > 0 ? `records ${from} to ${size - 1}` : `${size} records`;
  const by = keyProven ? "" : " with a first key that no block anchors";
  const seals = sealed === null ? "seals not checked, because --key is missing" : `sealed below ${sealed}${by}`;
  const word = verdict === "intact" ? green("INTACT") : yellow("UNPROVEN");
  const filed = trail.isPrefix ? `filed up to record ${size - 1}: ` : "";
  return [`${word}  ${bold(origin)}: ${filed}${kept}, signed below ${signed}, ${seals}, ${chain}`, ...gaps];
}

function describeGap({ entry, last, since, until, recorded }: TrailResult["gaps"][number]): string {
  const when = `between ${since ?? "the beginning"} and ${until ?? "the end"}`;
  const why = recorded ? "the trail says that its validator deleted them for space" : "no record here says why";
  return `records ${entry} to ${last}, written ${when}, are missing: ${why}`;
}

const missingLine = ({ origin, trail, size, height }: TrailsResult["missing"][number]) =>
  `${red("MISSING")}  ${bold(origin)}: trail ${trail} is not here; block ${height} anchors ${size} records of it`;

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
  locations: readonly string[],
  options: AuditShowOptions,
  output: Output,
): Promise<ExitCode> {
  const folders = findTrails(locations, output);
  if (folders.length === 0) return exitCodes.notFound;
  const { payment } = options;
  const trails = folders.map(openTrailFolder);
  let count = 0;
  const show = (isWanted: RecordFilter) => (read: RecordWithOrigin) => {
    const { origin: trail, record, entry } = read;
    const facts = extractSearchFields(record);
    if (!isWanted(record, facts, trail)) return;
    const { time, direction, party } = record;
    const shown: RecordOutput = {
      trail,
      entry,
      time: new Date(time).toISOString(),
      direction,
      party,
      ...facts,
      ...(facts.payments && { payments: facts.payments.map(auditNameOf) }),
    };
    if (output.json) writeJson(output, shown);
    else output.line(formatRecord(shown));
    count += 1;
  };
  const tracing = createPaymentTracer(payment ?? "");
  const onRecord = payment === undefined ? show(createRecordFilter(options)) : tracing.ingest;
  // A payment's batch and its blocks may be of different times.
  const times: TimeRange = payment === undefined ? options : {};
  const verdicts = await readWithBackpressure(await readTrails(trails, undefined, times), onRecord);
  if (payment !== undefined)
    await readWithBackpressure(await readTrails(trails, undefined), show(createRecordFilter(options, tracing.trace)));
  const isIntact = reportUnread(verdicts, options, output);
  if (count > 0) return isIntact ? exitCodes.ok : exitCodes.failed;
  return output.fail(exitCodes.notFound, "No record matches.");
}

type TimeRange = Pick<AuditShowOptions, "since" | "until">;

/** Prints which records were not read. Returns true if no trail is damaged. */
export function reportUnread(verdicts: readonly TrailVerdict[], times: TimeRange, output: Output): boolean {
  for (const each of describeUnread(verdicts, times)) output.error(`${yellow("Not all records")} of ${each}.`);
  return verdicts.every(({ damage }) => damage === undefined);
}

/**
 * Describes the records that were not read: damaged ones, and those in the requested range that a validator deleted for
 * space.
 */
export const describeUnread = (
  verdicts: readonly TrailVerdict[],
  { since = 0, until = Number.POSITIVE_INFINITY }: TimeRange,
): readonly string[] =>
  verdicts.flatMap(({ origin, damage, gaps }) => {
    const deleted = gaps.filter((gap) => gap.recorded && gap.since <= until && (gap.until || until) >= since);
    const reasons = deleted.map((gap) => describeGap(toGapOutput(gap)));
    if (damage) reasons.push(`${damage.message} (record ${damage.entry})`);
    return reasons.map((reason) => `${origin}: ${reason}`);
  });

/** Like `readAll`, but no faster than the output is read. */
export async function readWithBackpressure<End>(
  reading: Iterator<RecordWithOrigin, End>,
  onRecord: (read: RecordWithOrigin) => void,
): Promise<End> {
  for (let count = 1; ; count++) {
    const next = reading.next();
    if (next.done) return next.value;
    onRecord(next.value);
    if (count % 1_000 === 0) await awaitStdoutDrain();
  }
}

/** Batches with a payment, and the blocks that contain one of them. */
interface Trace {
  readonly batches: ReadonlySet<string>;
  readonly blocks: ReadonlySet<string>;
}

/** Maximum batches whose blocks are remembered: by its validator's clock, a batch may be received after its block. */
const maxBatches = 131_072;

/** Finds what to show before anything is shown: the batch may be in another trail than its blocks. */
function createPaymentTracer(payment: string): {
  readonly ingest: (read: RecordWithOrigin) => void;
  readonly trace: Trace;
} {
  const uetr = payment.replaceAll("-", "").toLowerCase();
  const batches = new Set<string>();
  const blocks = new Set<string>();
  const blocksOf = createCache<string, readonly string[]>(maxBatches);
  return {
    ingest({ record }) {
      const facts = extractSearchFields(record);
      if (facts.what === "batch" && facts.payments?.map(auditNameOf).includes(uetr))
        for (const each of facts.batches ?? []) {
          batches.add(each);
          for (const block of blocksOf.peek(each) ?? []) blocks.add(block);
        }
      const { block } = facts;
      if (facts.what !== "proposal" || block === undefined) return;
      for (const each of facts.batches ?? []) {
        const known = blocksOf.peek(each) ?? [];
        if (batches.has(each)) blocks.add(block);
        else if (!known.includes(block)) blocksOf.set(each, [...known, block]);
      }
    },
    trace: { batches, blocks },
  };
}

type RecordFilter = (record: AuditRecord, facts: SearchFields, trail: string) => boolean;

function createRecordFilter(
  { view, member, party, since = 0, until = Number.POSITIVE_INFINITY }: AuditShowOptions,
  trace?: Trace,
): RecordFilter {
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

/** The actors of an administrative action: the caller and, for an order to the operator, its author. */
const partiesOf = ({ kind, party }: AuditRecord, { act }: SearchFields): readonly string[] =>
  kind === "action" ? [party, String(act?.["by"] ?? "")] : [];

function formatRecord(record: RecordOutput): string {
  const { trail, time, direction, party, what, vote, view, height, block, signers, payments, act } = record;
  const where = trail.slice(trail.lastIndexOf("/") + 1);
  const how = { received: `received from ${party}`, sent: "sent", done: "did" }[direction];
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
 * Finds the trails in the given locations, by default the devnet's. Prints an error and returns none if any location
 * has no trail.
 */
export function findTrails(locations: readonly string[], output: Output): readonly string[] {
  const found = (locations.length > 0 ? locations : [swarmDirectory()]).map((location) => ({
    location,
    // By default each trail is read once, from its validator's volume and not from the devnet's archive.
    folders: findTrailFolders(location).filter((folder) => locations.length > 0 || !folder.includes("-archive-main")),
  }));
  const empty = found.filter(({ folders }) => folders.length === 0).map(({ location }) => location);
  if (empty.length > 0) output.error(`There is no audit trail in ${empty.join(", ")}.`);
  return empty.length > 0 ? [] : found.flatMap(({ folders }) => folders);
}

/** Verifies trails, and yields their records in order of time. Returns the verdicts in the order of `trails`. */
export async function readTrails(
  trails: readonly TrailFiles[],
  keys: readonly Uint8Array[] | undefined,
  times: TimeRange = {},
): Promise<Generator<RecordWithOrigin, readonly TrailVerdict[]>> {
  const reading = trails.map(async (files) => {
    const firstKey = await firstKeyOf(files, keys ?? developmentKeys(files));
    const options = { ...times, files, firstKey, verifySignature: verifyEd25519 };
    return { origin: originOf(files), records: verifyRecords(options) };
  });
  return mergeTrails(await Promise.all(reading));
}

async function firstKeyOf(files: TrailFiles, keys: readonly Uint8Array[]): Promise<Uint8Array | undefined> {
  const sealed = files.read("first-key.sealed");
  if (!sealed || keys.length === 0) return wrappedFirstKeyOf(files, keys);
  for (const key of keys) {
    const opened = await openFirstKey(key, sealed);
    if (opened) return opened;
  }
  // A wrong key matches no seal, so the verification reports it.
  return new Uint8Array(keyLength);
}

/** A trail without an auditor has its first key beside it, under the volume's wrapping key. */
function wrappedFirstKeyOf(files: TrailFiles, seeds: readonly Uint8Array[]): Uint8Array | undefined {
  const wrapped = files.read("first.key");
  if (!wrapped) return undefined;
  const keys = [...seeds.map(wrappingKeyOfSeed), ...publicWrappingKeys];
  // Other keys may be for the volume's other trails. The one that the file names must open it.
  const isNamed = keys.some(({ id }) => id === wrappedUnder(wrapped));
  return unwrapFirstKey(keys, wrapped) ?? (isNamed ? new Uint8Array(keyLength) : undefined);
}

/** Returns the key that `npm start` made, if the trail is for it. */
function developmentKeys(files: TrailFiles): readonly Uint8Array[] {
  const ours = tryReadFile(join(developmentAuditorDirectory(), "trail.pub"));
  const isOurs = ours?.equals(files.read("auditor.pub") ?? new Uint8Array(0));
  const key = isOurs ? readKey(join(developmentAuditorDirectory(), "trail.key")) : undefined;
  return key ? [key] : [];
}

const readKey = (file: string) => parseTrailSeed(String(tryReadFile(file)));
