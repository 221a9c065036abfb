/**
 * Archives audit trails beside the checkpoints, where access to a validator is not enough to change them. Each
 * validator sends the part of its trail that the store lacks. Consensus does not depend on this, and after an outage of
 * the store the next run catches up.
 */
import { Code, ConnectError } from "@connectrpc/connect";
import { z } from "zod";
import { tryParseJson } from "../../lib/json.ts";
import { parseCheckpointSize } from "../../protocol/audit/trail/signed-checkpoint.ts";
import { type Failure, failed, StoreError } from "../../protocol/checkpoint/errors.ts";
import { sha256Hex } from "../../protocol/checkpoint/manifest.ts";
import { mapConcurrently, type ObjectStore, storeConcurrency, writeAndVerify } from "../stores/object-store.ts";
import { readSignedUntil } from "./auditor-signed-days.ts";
import type { SourceFile, TrailSource } from "./trail-source.ts";

export interface ArchiveCounts {
  /** Number of trails whose newest checkpoint is in the store. */
  readonly trails: number;
  readonly files: number;
  readonly bytes: number;
}

export interface ArchiveTrailsOptions {
  readonly store: ObjectStore;
  /** Hexadecimal. */
  readonly chainId: string;
  readonly trailSources: readonly TrailSource[];
  /** Called for each validator whose trail could not be read. */
  readonly onProblem: (failure: Failure) => void;
  readonly signal: AbortSignal;
}

/** Where the next transfer begins: the trail, and the first bundle that the store may lack. */
const cursorSchema = z.object({ trail: z.string().regex(/^\d{6}$/), from: z.int().min(0) });
const initialCursor = { trail: "", from: 0 };

/** The cursor is saved every this many full bundles, so that the next run can resume an interrupted one. */
const cursorIntervalBundles = 256;

/** Maximum bytes from one validator in one run, so that a Byzantine one cannot fill the store. */
const maxBytesPerValidator = 64 * 2 ** 30;

/** Paths allowed in a trail, none of which leaves its folder. */
const pathPattern = /^(tile\/(entries|\d)\/(x\d{3}\/)*\d{3}(\.p\/\d{1,3})?|verifier|first-key\.sealed|checkpoint)$/;

/** Rejects with `StoreError` when the store fails, or a validator rewrote its trail; files stored by then stay. */
export async function archiveTrails(options: ArchiveTrailsOptions): Promise<ArchiveCounts> {
  const signed = await readSignedUntil(options.store, options.chainId);
  // All are asked at once, because the blocks in each trail name heads of the others.
  const done = await mapConcurrently(options.trailSources, (source) => archiveTrail(options, source, signed));
  const total = (name: keyof ArchiveCounts) => done.reduce((sum, counts) => sum + counts[name], 0);
  return { trails: total("trails"), files: total("files"), bytes: total("bytes") };
}

async function archiveTrail(
  { store, chainId, onProblem, signal }: ArchiveTrailsOptions,
  source: TrailSource,
  signed: number,
): Promise<ArchiveCounts> {
  const archived = { trails: 0, files: 0, bytes: 0 };
  const folder = `audit/${chainId}/${source.name}`;
  const before = await readCursor(store, `${folder}/archived`);
  const saveCursor = (reached: z.infer<typeof cursorSchema>) =>
    store.put(`${folder}/archived`, new TextEncoder().encode(JSON.stringify(reached)));
  let refused: { readonly trail: string; readonly key: string } | undefined;
  /** Received files that are not stored yet, in the order of their bundles. */
  let waiting: SourceFile[] = [];

  async function storeWaiting(): Promise<void> {
    const files = waiting;
    waiting = [];
    await mapConcurrently(files, async (file) => {
      const { trail, path, content } = file;
      const key = `${folder}/${trail}/${path}`;
      if (!(await archiveFile(store, key, file))) refused = { trail, key };
      archived.files += 1;
      archived.bytes += content.length;
    });
  }

  try {
    for await (const file of source.readTrail({ ...before, signedUntil: signed }, signal)) {
      const { trail, path, content, next } = file;
      if (!cursorSchema.shape.trail.safeParse(trail).success || !pathPattern.test(path))
        throw new ConnectError(`a file that no trail has: ${path}`, Code.DataLoss);
      if (archived.bytes + content.length > maxBytesPerValidator)
        throw new ConnectError("more than any volume keeps of a trail", Code.DataLoss);
      const bundle = bundleAt(path);
      const isCursorDue = bundle > 0 && bundle % cursorIntervalBundles === 0;
      if (isCursorDue || path === "checkpoint" || waiting.length === storeConcurrency) await storeWaiting();
      // The stored checkpoint belongs to the stored files.
      const isRefused = refused?.trail === trail;
      if (isCursorDue && !isRefused) await saveCursor({ trail, from: bundle });
      if (path === "checkpoint" && isRefused) continue;
      waiting.push(file);
      if (path !== "checkpoint") continue;
      await storeWaiting();
      await saveCursor({ trail, from: next });
      archived.trails += 1;
    }
  } catch (error) {
    if (!(error instanceof ConnectError)) throw error;
    // This validator keeps no trail.
    if (error.code !== Code.FailedPrecondition)
      onProblem(failed("NoSource", `the audit trail of ${source.name}: ${error.rawMessage}`));
  }
  if (!refused) return archived;
  const message = `${source.name} now gives another ${refused.key} than ${store.name} has, which stays: the audit trail on its volume was rewritten, or the disk is damaged`;
  throw new StoreError(message, { reason: "TrailRefused" });
}

/** Returns the number of the full bundle at this path; 0 for any other file. */
const bundleAt = (path: string): number =>
  /^tile\/entries\/[x\d/]+$/.test(path) ? Number(path.replaceAll(/\D/g, "")) : 0;

/** Stores a file. False if the store has another one, which stays: only a checkpoint changes, and only grows. */
async function archiveFile(store: ObjectStore, key: string, { path, content }: SourceFile): Promise<boolean> {
  const before = await store.get(key, content.length + 1);
  if (before && Buffer.compare(before, content) !== 0) {
    if (path !== "checkpoint" && !(await store.retain(key, sha256Hex(content), content.length))) return false;
    if (path === "checkpoint" && parseCheckpointSize(before) > parseCheckpointSize(content)) return true;
  }
  await writeAndVerify(store, key, content);
  return true;
}

async function readCursor(store: ObjectStore, key: string): Promise<z.infer<typeof cursorSchema>> {
  const bytes = await store.get(key, 256);
  // The record is damaged or missing. Starting over is safe: files in the store are recognized by their digest.
  return cursorSchema.safeParse(tryParseJson(Buffer.from(bytes ?? []).toString())).data ?? initialCursor;
}
