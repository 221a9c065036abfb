/**
 * `swarm audit sign` and `swarm audit verify-day`: an auditor signs a day's totals, which can be verified with the
 * auditor's public keys.
 */
import { hash } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { cosign, openCosigned, parseAuditorKeys } from "../../protocol/audit/auditor-cosignature.ts";
import { buildDailySnapshot, type Day, dayOrigin, verifyDailySnapshot } from "../../protocol/audit/daily-snapshot.ts";
import { renderDailySnapshot } from "../../protocol/audit/daily-snapshot-html.ts";
import { formatList } from "../../protocol/audit/html.ts";
import { listSetChangesOnDay } from "../../protocol/audit/validator-set-changes.ts";
import { StoreError } from "../../protocol/checkpoint/errors.ts";
import { canonicalJson } from "../../protocol/ledger/genesis.ts";
import type { TrustAnchor } from "../../protocol/ledger/settlement-proof.ts";
import { checkExpiry } from "../../protocol/ledger/trust-anchor.ts";
import { dayKey, dayMs, findCheckpointOfDay, findNextToSign } from "../../validator/checkpoint/auditor-signed-days.ts";
import { type ObjectStore, writeAndVerify } from "../../validator/checkpoint/object-store.ts";
import { withOpenVolume } from "../../validator/checkpoint/restore-rehearsal.ts";
import { openManifest, verifyStoredCheckpoint } from "../../validator/checkpoint/verify.ts";
import { verifyAuditorSignature } from "../client/auditor-key-folder.ts";
import { developmentAuditorDirectory } from "../client/devnet-directory-layout.ts";
import { tryReadFile } from "../client/read-file.ts";
import { bold, dim, green, red } from "../client/terminal-formatting.ts";
import { loadAnchorFile, loadGenesisFile, remedies, type TrustOptions } from "../cluster/trusted-chain.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { money } from "../output/money.ts";
import { type Output, writeJson } from "../output/output.ts";
import { openCheckpointLocation } from "../payments/final-block-sources.ts";
import { withSigners } from "./auditor-keys-command.ts";
import { countDayBlocks } from "./daily-block-totals.ts";
import type { DayResult } from "./json-output-schemas.ts";

export interface SignDayOptions extends Pick<TrustOptions, "anchor" | "trustingPeriod"> {
  /** Folder with the auditor's keys; absent: the development auditor's. */
  readonly keys?: string;
  readonly genesis: string;
  readonly out: string;
  /** Folder with audit trails, if they are not beside the checkpoints. */
  readonly trails?: string;
  /** Beginning of the day, ms since the Unix epoch; absent: the oldest unsigned one that has ended. */
  readonly day?: number;
}

/** Verifies the day's last checkpoint as for a restore, computes its totals, and signs them. */
export async function signDay(location: string, options: SignDayOptions, output: Output): Promise<ExitCode> {
  const trusted = loadGenesisFile(options.genesis);
  if (trusted.kind === "failed") return output.fail(trusted.code, trusted.reason);
  const current = options.anchor === undefined ? trusted : loadAnchorFile(options.anchor);
  if (current.kind === "failed") return output.fail(current.code, current.reason);
  // Readers of a signed day rely on the auditor for this check, long after the day's validators have gone.
  const expired = checkExpiry(current.genesis.anchor, { ...options, now: Date.now() });
  if (expired)
    return output.fail(exitCodes.refused, `Nothing is signed: ${expired.reason}. ${remedies["anchor-expired"]}`);
  return withSigners(options.keys ?? developmentAuditorDirectory(), output, async (signers) => {
    const store = openCheckpointLocation(location);
    const { anchor } = trusted.genesis;
    const key = await findDayCheckpoint(store, anchor.config.chainId, options.day);
    const proven = await proveDay(store, key, anchor, current.genesis.anchor);
    const trails = options.trails ?? location;
    const counts = countDayBlocks(proven, trails);
    if (typeof counts === "string")
      output.error(`The totals have no blocks and no payments by residency zone: in ${trails}, ${counts}.`);
    const day = typeof counts === "string" ? proven : { ...proven, ...counts };
    const note = await cosign(dayOrigin(day), bytesOf(day), signers, Math.floor(Date.now() / 1_000));
    const signed = Buffer.from(`${JSON.stringify({ snapshot: day, note })}\n`);
    writeFileSync(options.out, signed);
    for (const line of formatDay(day)) output.line(line);
    return storeSignedDay(store, day, signed, output);
  });
}

/** Returns the key of the checkpoint. Throws when no checkpoint is of that day, or no day is left to sign. */
async function findDayCheckpoint(store: ObjectStore, chainId: string, day: number | undefined): Promise<string> {
  const key = await (day === undefined
    ? findNextToSign(store, chainId, Date.now())
    : findCheckpointOfDay(store, chainId, day));
  if (key !== undefined) return key;
  if (day !== undefined) throw new Error(`${store.name} has no checkpoint of ${isoDay(day)}`);
  throw new Error(`${store.name} has no checkpoint of an unsigned day that has ended; --day names another one`);
}

const isoDay = (time: number) => new Date(time).toISOString().slice(0, 10);

/** The auditor may have read-only access. */
async function storeSignedDay(store: ObjectStore, day: Day, signed: Uint8Array, output: Output): Promise<ExitCode> {
  const key = dayKey({ ...day, hasEnded: Date.parse(day.day) + dayMs <= Date.now() });
  try {
    await writeAndVerify(store, key, signed);
    return exitCodes.ok;
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    output.error(
      `The totals are signed, but could not be stored: ${error.message}. Store the file in ${store.name} as ${key}.`,
    );
    return exitCodes.failed;
  }
}

const bytesOf = (day: Day) => Buffer.from(canonicalJson(day));

/**
 * Includes the blocks above the checkpoint, as far as they are of its epoch: their headers have the heads of audit
 * trails.
 */
async function proveDay(store: ObjectStore, key: string, anchor: TrustAnchor, current: TrustAnchor): Promise<Day> {
  const opened = await openManifest(store, key, { chainId: anchor.config.chainId });
  if (opened.kind === "failed") throw new Error(opened.message);
  const { manifest } = opened;
  const scratch = mkdtempSync(join(tmpdir(), "audit-day-"));
  try {
    const verified = await withOpenVolume(scratch, (volume) => verifyStoredCheckpoint(store, opened, volume, current));
    if (verified.kind === "failed") throw new Error(verified.message);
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
    const day = typeof long === "string" ? dayWith([header], certificate) : long;
    if (typeof day === "string") throw new Error(day);
    return { ...day, changes: listSetChangesOnDay(Date.parse(day.day), anchor, verified.handovers) };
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
  const text = tryReadFile(file)?.toString("utf8");
  if (trusted.kind === "failed" || !keys || text === undefined) {
    output.error(trusted.kind === "failed" ? trusted.reason : `${keys ? file : options.auditor} cannot be read.`);
    return exitCodes.usage;
  }
  const { snapshot, note } = parseSignedDay(text);
  const day = verifyDailySnapshot(snapshot, trusted.genesis.anchor);
  const signed =
    typeof day === "string"
      ? undefined
      : openCosigned(note, dayOrigin(day), bytesOf(day), keys, verifyAuditorSignature);
  const reason = typeof day === "string" ? day : "the auditor did not sign this";
  if (typeof day === "string" || signed === undefined) {
    if (output.json) writeJson(output, { valid: false, reason } satisfies DayResult);
    else output.line(`${red("NOT VALID")}: ${reason}.`);
    return exitCodes.failed;
  }
  const signedAt = new Date(signed * 1_000).toISOString();
  if (options.html !== undefined) {
    const digest = hash("sha256", text);
    writeFileSync(options.html, renderDailySnapshot({ day, signedAt, digest, money }));
  }
  if (output.json) writeJson(output, { valid: true, signedAt, snapshot: day } satisfies DayResult);
  else for (const line of [`${green("VALID")}, signed ${signedAt}`, ...formatDay(day)]) output.line(line);
  return exitCodes.ok;
}

function parseSignedDay(text: string): { readonly snapshot?: unknown; readonly note: string } {
  try {
    const { snapshot, note } = JSON.parse(text) as { readonly snapshot?: unknown; readonly note?: unknown };
    return { snapshot, note: String(note) };
  } catch {
    return { note: "" };
  }
}

function formatDay(snapshot: Day): readonly string[] {
  const { day, time, height, stateRoot, settledPayments, totals, institutions, members, zones = [] } = snapshot;
  const { blocks, limits, changes } = snapshot;
  const until = new Date(time).toISOString().slice(11, 19);
  const of = ({ currency, balance, paid }: Day["totals"][number]) =>
    `${money(balance, currency)}, paid that day ${money(paid, currency)}`;
  return [
    `${bold(day)} until ${until} UTC, height ${height}: ${settledPayments} payments since genesis, ${members.length} validators`,
    dim(`state root ${stateRoot}`),
    ...totals.map((total) => `all  ${of(total)}`),
    ...institutions.flatMap(({ bic, accounts }) => accounts.map((total) => `${bic}  ${of(total)}`)),
    ...zones.map(({ zone, payments }) => `${zone === "" ? "no zone" : `zone ${zone}`}  ${payments} payments that day`),
    ...(blocks
      ? [
          `${blocks.final} blocks that day, ${blocks.viewsWithout} views without one, longest pause ${blocks.longestPause} ms`,
        ]
      : []),
    ...limits.map(
      ({ bic, currency, of, limit, used }) =>
        `${bic}  used ${money(used, currency)} of its limit for ${of === "day" ? "a day" : "debt"}, ${money(limit, currency)}`,
    ),
    ...changes.map(
      ({ epoch, joined, left, changed }) =>
        `epoch ${epoch}: joined ${formatList(joined)}; left ${formatList(left)}; changed ${formatList(changed)}`,
    ),
  ];
}
