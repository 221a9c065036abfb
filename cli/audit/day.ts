/**
 * `swarm audit sign` and `swarm audit verify-day`: an auditor signs a day's totals, and anybody who has the auditor's
 * public keys verifies them.
 */
import { hash } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { cosign, openCosigned, parseAuditor } from "../../protocol/audit/cosign.ts";
import { type Day, dayOrigin, readDay, snapshotOf } from "../../protocol/audit/day.ts";
import { documentOf } from "../../protocol/audit/day-document.ts";
import { listed } from "../../protocol/audit/page.ts";
import { changesOn } from "../../protocol/audit/set-changes.ts";
import { StoreError } from "../../protocol/checkpoint/result.ts";
import { canonicalJson } from "../../protocol/ledger/genesis.ts";
import type { TrustAnchor } from "../../protocol/ledger/proof.ts";
import { believe, openManifest } from "../../validator/checkpoint/check.ts";
import { checkpointOf, dayKey, dayMs, nextToSign } from "../../validator/checkpoint/days.ts";
import { inVolume } from "../../validator/checkpoint/rehearse.ts";
import { type ObjectStore, writeChecked } from "../../validator/checkpoint/store.ts";
import { verifyWord } from "../client/auditor-keys.ts";
import { bold, dim, green, red } from "../client/terminal.ts";
import { developmentAuditor } from "../client/volumes.ts";
import { readOrNothing, trustFile } from "../cluster/trust.ts";
import { type ExitCode, exitCodes } from "../output/exit.ts";
import { money } from "../output/money.ts";
import { type Output, writeJson } from "../output/output.ts";
import { openPlace } from "../payments/final-blocks.ts";
import { withSigners } from "./auditor-keys.ts";
import { countsOf } from "./day-blocks.ts";
import type { DayResult } from "./schemas.ts";

export interface SignDayOptions {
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
export async function signDay(place: string, options: SignDayOptions, output: Output): Promise<ExitCode> {
  const trusted = trustFile(options.genesis);
  if (trusted.kind === "failed") {
    output.error(trusted.reason);
    return trusted.code;
  }
  return withSigners(options.keys ?? developmentAuditor(), output, async (signers) => {
    const store = openPlace(place);
    const { anchor } = trusted.genesis;
    const proven = await provenDay(store, await checkpointFor(store, anchor.config.chainId, options.day), anchor);
    const trails = options.trails ?? place;
    const counts = countsOf(proven, trails);
    if (typeof counts === "string")
      output.error(`The totals have no blocks and no payments by residency zone: in ${trails}, ${counts}.`);
    const day = typeof counts === "string" ? proven : { ...proven, ...counts };
    const note = await cosign(dayOrigin(day), bytesOf(day), signers, Math.floor(Date.now() / 1_000));
    const signed = Buffer.from(`${JSON.stringify({ snapshot: day, note })}\n`);
    writeFileSync(options.out, signed);
    for (const line of linesOf(day)) output.line(line);
    return fileBeside(store, day, signed, output);
  });
}

/** Returns the key of the checkpoint. Throws when no checkpoint is of that day, or no day is left to sign. */
async function checkpointFor(store: ObjectStore, chainId: string, day: number | undefined): Promise<string> {
  const key = await (day === undefined ? nextToSign(store, chainId, Date.now()) : checkpointOf(store, chainId, day));
  if (key !== undefined) return key;
  if (day !== undefined) throw new Error(`${store.name} has no checkpoint of ${isoDay(day)}`);
  throw new Error(`${store.name} has no checkpoint of an unsigned day that has ended; --day names another one`);
}

const isoDay = (time: number) => new Date(time).toISOString().slice(0, 10);

/** The auditor may have only the right to read. */
async function fileBeside(store: ObjectStore, day: Day, signed: Uint8Array, output: Output): Promise<ExitCode> {
  const key = dayKey({ ...day, hasEnded: Date.parse(day.day) + dayMs <= Date.now() });
  try {
    await writeChecked(store, key, signed);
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
async function provenDay(store: ObjectStore, key: string, anchor: TrustAnchor): Promise<Day> {
  const opened = await openManifest(store, key, { chainId: anchor.config.chainId });
  if (opened.kind === "failed") throw new Error(opened.message);
  const { manifest } = opened;
  const scratch = mkdtempSync(join(tmpdir(), "audit-day-"));
  try {
    const believed = await inVolume(scratch, (volume) => believe(store, opened, volume));
    if (believed.kind === "failed") throw new Error(believed.message);
    const handovers = believed.handovers.map(({ bytes }) => Buffer.from(bytes).toString("hex"));
    const { header, certificate, replay } = manifest;
    const dayWith = (headers: readonly string[], finalization: string) =>
      readDay(snapshotOf(believed.ledger, manifest, { headers: [...headers], finalization, handovers }), anchor);
    const after = replay.blocks.map((block) => block.header);
    const long = dayWith(after.slice(Math.max(0, after.indexOf(header))), replay.certificate);
    // The epoch may have ended between the checkpoint and its last block.
    const day = typeof long === "string" ? dayWith([header], certificate) : long;
    if (typeof day === "string") throw new Error(day);
    return { ...day, changes: changesOn(Date.parse(day.day), anchor, believed.handovers) };
  } finally {
    rmSync(scratch, { recursive: true });
  }
}

export interface VerifyDayOptions {
  /** File with the auditor's public keys. */
  readonly auditor: string;
  readonly genesis: string;
  /** File for the day as a document for people. */
  readonly html?: string;
}

export function verifyDay(file: string, options: VerifyDayOptions, output: Output): ExitCode {
  const trusted = trustFile(options.genesis);
  const keys = parseAuditor(readOrNothing(options.auditor)?.toString("utf8") ?? "");
  const text = readOrNothing(file)?.toString("utf8");
  if (trusted.kind === "failed" || !keys || text === undefined) {
    output.error(trusted.kind === "failed" ? trusted.reason : `${keys ? file : options.auditor} cannot be read.`);
    return exitCodes.usage;
  }
  const { snapshot, note } = parse(text);
  const day = readDay(snapshot, trusted.genesis.anchor);
  const signed =
    typeof day === "string" ? undefined : openCosigned(note, dayOrigin(day), bytesOf(day), keys, verifyWord);
  const reason = typeof day === "string" ? day : "the auditor did not sign this";
  if (typeof day === "string" || signed === undefined) {
    if (output.json) writeJson(output, { valid: false, reason } satisfies DayResult);
    else output.line(`${red("NOT VALID")}: ${reason}.`);
    return exitCodes.failed;
  }
  const signedAt = new Date(signed * 1_000).toISOString();
  if (options.html !== undefined) {
    const digest = hash("sha256", text);
    writeFileSync(options.html, documentOf({ day, signedAt, digest, money }));
  }
  if (output.json) writeJson(output, { valid: true, signedAt, snapshot: day } satisfies DayResult);
  else for (const line of [`${green("VALID")}, signed ${signedAt}`, ...linesOf(day)]) output.line(line);
  return exitCodes.ok;
}

function parse(text: string): { readonly snapshot?: unknown; readonly note: string } {
  try {
    const { snapshot, note } = JSON.parse(text) as { readonly snapshot?: unknown; readonly note?: unknown };
    return { snapshot, note: String(note) };
  } catch {
    return { note: "" };
  }
}

function linesOf(snapshot: Day): readonly string[] {
  const { day, time, height, stateRoot, settledPayments, totals, institutions, members, zones = [] } = snapshot;
  const { blocks, limits = [], changes = [] } = snapshot;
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
        `epoch ${epoch}: joined ${listed(joined)}; left ${listed(left)}; changed ${listed(changed)}`,
    ),
  ];
}
