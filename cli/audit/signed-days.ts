/**
 * `swarm audit sign` and `swarm audit verify-day`: an auditor signs a day's totals, which can be verified with the
 * auditor's public keys.
 */
import { hash } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createBlobReader } from "../../archive/archiver/blobs.ts";
import { findFirstDay, readDays } from "../../archive/archiver/days.ts";
import { loadHead } from "../../archive/archiver/head.ts";
import { readTrustedSeal } from "../../archive/archiver/seals.ts";
import { type ArchiveSnapshot, checkTrust, openSnapshot } from "../../archive/archiver/snapshot.ts";
import { findCheckpointOfDay } from "../../archive/checkpoint/checkpoint-of-day.ts";
import { withOpenVolume } from "../../archive/checkpoint/restore-rehearsal.ts";
import { openManifest, verifyStoredCheckpoint } from "../../archive/checkpoint/verify.ts";
import { type ObjectStore, writeAndVerify } from "../../archive/stores/object-store.ts";
import { dayKey, listSignedDays } from "../../archive/trails/auditor-signed-days.ts";
import { verifyEd25519 } from "../../lib/keys/ed25519.ts";
import { type AuditorKey, cosign, openCosigned, parseAuditorKeys } from "../../protocol/audit/auditor-cosignature.ts";
import { createDayBlocks, type DayCounts } from "../../protocol/audit/daily/block-counts.ts";
import { type Day, dayOrigin, decodeSignedDay, encodeDay } from "../../protocol/audit/daily/signed-day.ts";
import { renderSignedDay } from "../../protocol/audit/daily/signed-day-html.ts";
import { buildDailySnapshot, type DailySnapshot, verifyDailySnapshot } from "../../protocol/audit/daily/snapshot.ts";
import { iterateRecordsBetween, readTrailMetadata } from "../../protocol/audit/trail/verification.ts";
import { StoreError } from "../../protocol/checkpoint/errors.ts";
import { decodeHeader } from "../../protocol/codec/block.ts";
import type { FinalityDocument } from "../../protocol/ledger/proofs/finality-proof.ts";
import type { TrustAnchor } from "../../protocol/ledger/proofs/settlement-proof.ts";
import { checkExpiry } from "../../protocol/ledger/proofs/trust-anchor.ts";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { verifyAuditorSignature } from "../client/auditor-key-folder.ts";
import { developmentAuditorDirectory } from "../client/devnet-directory-layout.ts";
import { tryReadFile } from "../client/read-file.ts";
import { loadAnchorFile, loadGenesisFile, remedies, type TrustOptions } from "../cluster/trusted-chain.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { money } from "../output/money.ts";
import { type Output, writeJson } from "../output/output.ts";
import { bold, dim, green, red } from "../output/terminal-formatting.ts";
import { openCheckpointLocation } from "../proofs/final-block-sources.ts";
import { withSigners } from "./auditor-keys-command.ts";
import type { DayResult } from "./json-output-schemas.ts";
import { findTrailFolders, openTrailFolder } from "./trail-folders.ts";

export interface SignDayOptions extends Pick<TrustOptions, "anchor" | "trustingPeriod"> {
  /** Folder with the auditor's keys; absent: the development auditor's. */
  readonly keys?: string;
  readonly genesis: string;
  /** File for the last day that is signed. */
  readonly out: string;
  /** Location of the checkpoints and the signed days; absent: that of the archive. */
  readonly checkpoints?: string;
  /** Folder with audit trails, if they are not beside the checkpoints. */
  readonly trails?: string;
  /** Beginning of the day, ms since the Unix epoch; absent: all unsigned ones that have ended. */
  readonly day?: number;
}

/** Adds up days from the verified archive, and signs each with the state at its last checkpoint. */
export async function signDay(location: string, options: SignDayOptions, output: Output): Promise<ExitCode> {
  const trusted = loadGenesisFile(options.genesis);
  if (trusted.kind === "failed") return output.fail(trusted.code, trusted.reason);
  const current = options.anchor === undefined ? trusted : loadAnchorFile(options.anchor);
  if (current.kind === "failed") return output.fail(current.code, current.reason);
  // Readers of a signed day rely on the auditor for this check, long after the day's validators have gone.
  const expired = checkExpiry(current.genesis.anchor, { trustingPeriod: options.trustingPeriod, now: Date.now() });
  if (expired)
    return output.fail(exitCodes.refused, `Nothing is signed: ${expired.reason}. ${remedies["anchor-expired"]}`);
  return withSigners(options.keys ?? developmentAuditorDirectory(), output, async (signers) => {
    const archive = await openArchive(openCheckpointLocation(location), current.genesis.anchor, options);
    const { checkpoints = location, trails = checkpoints } = options;
    const store = openCheckpointLocation(checkpoints);
    const { anchor } = trusted.genesis;
    const seal = await readTrustedSeal(archive, current.genesis.anchor);
    if (archive.head.seal && !seal)
      output.error("The archive's seal does not follow from the anchor, and is left out.");
    let count = 0;
    for await (const totals of selectDays(archive, store, anchor, options.day)) {
      const key = await findCheckpointOfDay(store, totals.chainId, Date.parse(totals.day));
      const proven = key === undefined ? undefined : await proveSnapshot(store, key, anchor, current.genesis.anchor);
      if (typeof proven === "string") output.error(`${totals.day} is signed without balances: ${proven}.`);
      const report = {
        ...totals,
        ...(typeof proven === "object" && { snapshot: withBlocks(proven, trails, output) }),
        ...(seal && { seal: Buffer.from(seal).toString("base64") }),
      };
      const note = await cosign(dayOrigin(report), encodeDay(report), signers, Math.floor(Date.now() / 1_000));
      const signed = encodeDay({ report, note });
      writeFileSync(options.out, signed);
      for (const line of formatDay(report)) output.line(line);
      const failure = await storeSignedDay(store, dayKey({ ...report, height: archive.head.height }), signed);
      if (failure !== undefined) return output.fail(exitCodes.failed, failure);
      count += 1;
    }
    if (count > 0) return exitCodes.ok;
    const wanted = options.day === undefined ? "an unsigned day that has ended" : "that day from its beginning";
    return output.fail(exitCodes.notFound, `The archive does not have ${wanted}. --day names another one.`);
  });
}

/** Throws unless the store has an archive whose newest header follows from the anchor. */
async function openArchive(store: ObjectStore, anchor: TrustAnchor, options: SignDayOptions): Promise<ArchiveSnapshot> {
  const head = await loadHead(store, anchor.config.chainId);
  const archive = head && (await openSnapshot(createBlobReader(store), head));
  if (!archive) throw new Error(`${store.name} has no archive of this chain`);
  const untrusted = checkTrust(archive, anchor, { trustingPeriod: options.trustingPeriod, now: Date.now() });
  if (untrusted !== undefined) throw new Error(`the archive's newest header is not trusted: ${untrusted}`);
  return archive;
}

/** Yields the day that begins at `only`, or else all unsigned days that have ended. */
async function* selectDays(archive: ArchiveSnapshot, store: ObjectStore, genesis: TrustAnchor, only?: number) {
  if (archive.newest.header.chainId !== genesis.config.chainId) throw new Error("the anchor is of another chain");
  let first = await findFirstDay(archive, genesis.time);
  if (only !== undefined) {
    const next = only < first ? undefined : await readDays(archive, only).next();
    if (next && !next.done) yield next.value;
    return;
  }
  const signed = new Set(await listSignedDays(store, genesis.config.chainId));
  while (signed.has(first)) first += dayMs;
  for await (const day of readDays(archive, first)) if (day.hasEnded && !signed.has(Date.parse(day.day))) yield day;
}

function withBlocks(snapshot: DailySnapshot, trails: string, output: Output): DailySnapshot {
  const counts = countDayBlocks(snapshot, trails);
  if (typeof counts !== "string") return { ...snapshot, ...counts };
  output.error(`The blocks of ${snapshot.day} are not counted: in ${trails}, ${counts}.`);
  return snapshot;
}

/** Returns an error message if the store refuses: the auditor may have read-only access. */
async function storeSignedDay(store: ObjectStore, key: string, signed: Uint8Array): Promise<string | undefined> {
  try {
    await writeAndVerify(store, key, signed);
    return undefined;
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    return `The totals are signed, but could not be stored: ${error.message}. Store the file in ${store.name} as ${key}.`;
  }
}

/**
 * Includes the blocks above the checkpoint, as far as they are of its epoch: their headers have the heads of audit
 * trails. Returns the reason if the checkpoint does not verify.
 */
async function proveSnapshot(
  store: ObjectStore,
  key: string,
  anchor: TrustAnchor,
  current: TrustAnchor,
): Promise<DailySnapshot | string> {
  const opened = await openManifest(store, key, { chainId: anchor.config.chainId });
  if (opened.kind === "failed") return opened.message;
  const { manifest } = opened;
  const scratch = mkdtempSync(join(tmpdir(), "audit-day-"));
  try {
    const verified = await withOpenVolume(scratch, (volume) => verifyStoredCheckpoint(store, opened, volume, current));
    if (verified.kind === "failed") return verified.message;
    const handovers = verified.handovers.map(({ bytes }) => Buffer.from(bytes).toString("hex"));
    const { header, certificate, replay } = manifest;
    const dayWith = (headers: readonly string[], finalization: string) =>
      verifyDailySnapshot(
        buildDailySnapshot(verified.ledger, manifest, { headers: [...headers], finalization, handovers }),
        anchor,
      );
    const after = replay.blocks.map((block) => block.header);
    const long = dayWith(after.slice(Math.max(0, after.indexOf(header))), replay.certificate);
    // The epoch may have ended between the checkpoint and its last block.
    return typeof long === "string" ? dayWith([header], certificate) : long;
  } finally {
    rmSync(scratch, { recursive: true });
  }
}

export interface VerifyDayOptions {
  /** File with the auditor's public keys. */
  readonly auditor: string;
  readonly genesis: string;
  /** Output file for the human-readable report. */
  readonly html?: string;
}

export function verifyDay(file: string, options: VerifyDayOptions, output: Output): ExitCode {
  const trusted = loadGenesisFile(options.genesis);
  const keys = parseAuditorKeys(tryReadFile(options.auditor)?.toString("utf8") ?? "");
  const bytes = tryReadFile(file);
  if (trusted.kind === "failed" || !keys || bytes === undefined) {
    output.error(trusted.kind === "failed" ? trusted.reason : `${keys ? file : options.auditor} cannot be read.`);
    return exitCodes.usage;
  }
  const opened = openSignedDay(bytes, keys, trusted.genesis.anchor);
  if (typeof opened === "string") {
    if (output.json) writeJson(output, { valid: false, reason: opened } satisfies DayResult);
    else output.line(`${red("NOT VALID")}: ${opened}.`);
    return exitCodes.failed;
  }
  const { report, signedAt } = opened;
  if (options.html !== undefined)
    writeFileSync(options.html, renderSignedDay({ day: report, signedAt, digest: hash("sha256", bytes), money }));
  if (output.json) writeJson(output, { valid: true, signedAt, report } satisfies DayResult);
  else for (const line of [`${green("VALID")}, signed ${signedAt}`, ...formatDay(report)]) output.line(line);
  return exitCodes.ok;
}

/** Returns the day with the time of signing, or why it is not valid. */
function openSignedDay(bytes: Uint8Array, keys: readonly AuditorKey[], anchor: TrustAnchor) {
  const signed = decodeSignedDay(bytes);
  if (!signed) return "it is not a signed day, or was reformatted or edited";
  const { report, note } = signed;
  if (report.chainId !== anchor.config.chainId) return "it is of another chain";
  const snapshot = report.snapshot && verifyDailySnapshot(report.snapshot, anchor);
  if (typeof snapshot === "string") return snapshot;
  const seconds = openCosigned(note, dayOrigin(report), encodeDay(report), keys, verifyAuditorSignature);
  if (seconds === undefined) return "the auditor did not sign this";
  return { report, signedAt: new Date(seconds * 1_000).toISOString() };
}

function formatDay({ day, hasEnded, totals, accounts, zones, governance, snapshot }: Day): readonly string[] {
  const count = totals.reduce((sum, { payments }) => sum + payments, 0);
  const period = hasEnded ? "00:00 to 24:00 UTC" : "incomplete, as far as archived";
  return [
    `${bold(day)}, ${period}: ${count} payments, ${governance.length} governance actions`,
    ...totals.map(({ paid, currency }) => `all  paid ${money(BigInt(paid), currency)}`),
    ...accounts.map(
      ({ bic, currency, paid, received }) =>
        `${bic}  paid ${money(BigInt(paid), currency)}, received ${money(BigInt(received), currency)}`,
    ),
    ...zones.map(({ zone, payments }) => `${zone === "" ? "no zone" : `zone ${zone}`}  ${payments} payments`),
    ...(snapshot ? formatSnapshot(snapshot) : [dim("no balances: no checkpoint of that day was verified")]),
  ];
}

function formatSnapshot(snapshot: DailySnapshot): readonly string[] {
  const { time, height, stateRoot, settledPayments, totals, institutions, members, blocks, limits } = snapshot;
  const until = new Date(time).toISOString().slice(11, 19);
  return [
    `At ${until} UTC, height ${height}: ${settledPayments} payments since genesis, ${members.length} validators`,
    dim(`state root ${stateRoot}`),
    ...[{ bic: "all", accounts: totals }, ...institutions].flatMap(({ bic, accounts }) =>
      accounts.map(({ balance, currency }) => `${bic}  held ${money(balance, currency)}`),
    ),
    ...(blocks
      ? [`${blocks.final} blocks, ${blocks.viewsWithout} views without one, longest pause ${blocks.longestPause} ms`]
      : []),
    ...limits.map(
      ({ bic, currency, of, limit, used }) =>
        `${bic}  used ${money(used, currency)} of its limit for ${of === "day" ? "a day" : "debt"}, ${money(limit, currency)}`,
    ),
  ];
}

/** Maximum validator clock skew at which the day's records are still found. */
const maxClockSkewMs = 600_000;

/**
 * Finds the blocks of a day in audit trails, and counts what is in them. Returns an error message if no trail has all
 * of them. `day` comes from `verifyDailySnapshot`.
 */
function countDayBlocks(day: DailySnapshot, location: string): DayCounts | string {
  const [bytes = ""] = (day.finality as FinalityDocument).headers;
  const certified = decodeHeader(Buffer.from(bytes, "hex"));
  if (certified.kind === "refused") return certified.error.reason;
  const blocks = createDayBlocks();
  const since = Date.parse(day.day);
  let failure = "there is no audit trail";
  for (const folder of findTrailFolders(location)) {
    const files = openTrailFolder(folder);
    const frame = readTrailMetadata({ files, firstKey: undefined, verifySignature: verifyEd25519 });
    if ("damage" in frame) {
      failure = `${folder} is damaged: ${frame.damage.message}`;
      continue;
    }
    const size = frame.checkpoint?.size ?? 0;
    // The archive may go on for years after that day.
    const until = certified.value.time + maxClockSkewMs;
    for (const { record } of iterateRecordsBetween(files, size, since - maxClockSkewMs, until))
      blocks.addRecord(record);
    const counts = blocks.count(certified.value, day.height, since);
    if (typeof counts !== "number") return counts;
    failure = `no audit trail has block ${counts}`;
  }
  return failure;
}
