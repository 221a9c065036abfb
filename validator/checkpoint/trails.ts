/**
 * Stores audit trails beside the checkpoints, where nobody with access to a validator can change them. Each validator
 * is asked for what the store lacks of its trail. Consensus does not depend on this, and a store that was unavailable
 * gets the rest the next time.
 */
import { Code, ConnectError } from "@connectrpc/connect";
import { z } from "zod";
import { sizeIn } from "../../protocol/audit/checkpoint.ts";
import { tilePath, tileWidth } from "../../protocol/audit/tree.ts";
import { sha256Hex } from "../../protocol/checkpoint/manifest.ts";
import { type Failure, failed, StoreError } from "../../protocol/checkpoint/result.ts";
import { signedUntil } from "./days.ts";
import type { SourceFile, Witness } from "./source.ts";
import { atOnce, type ObjectStore, together, writeChecked } from "./store.ts";

export interface Filed {
  /** Number of trails whose newest checkpoint is in the store. */
  readonly trails: number;
  readonly files: number;
  readonly bytes: number;
}

export interface FilingOptions {
  readonly store: ObjectStore;
  /** Hexadecimal. */
  readonly chainId: string;
  readonly witnesses: readonly Witness[];
  /** Called for each validator whose trail could not be read. */
  readonly onProblem: (failure: Failure) => void;
  readonly signal: AbortSignal;
}

/** Where the next transfer begins: the trail, and the first bundle that the store may lack. */
const place = z.object({ trail: z.string().regex(/^\d{6}$/), from: z.int().min(0) });
const noPlace = { trail: "", from: 0 };

/** Number of full bundles after which the place is recorded, where the next run goes on if this one is interrupted. */
const bundlesBetween = 256;

/** Most bytes from one validator in one run, so that a dishonest one cannot fill the store. */
const mostGiven = 64 * 2 ** 30;

/** Paths allowed in a trail, none of which leaves its folder. */
const pathShape = /^(tile\/(entries|\d)\/(x\d{3}\/)*\d{3}(\.p\/\d{1,3})?|verifier|first-key\.sealed|checkpoint)$/;

/** Rejects with `StoreError` when the store fails, or a validator rewrote its trail; files stored by then stay. */
export async function fileTrails(options: FilingOptions): Promise<Filed> {
  const signed = await signedUntil(options.store, options.chainId);
  // All are asked at once, because the blocks in each trail name heads of the others.
  const done = await together(options.witnesses, (witness) => fileTrail(options, witness, signed));
  const filed = { trails: 0, files: 0, bytes: 0 };
  for (const { trails, files, bytes } of done) {
    filed.trails += trails;
    filed.files += files;
    filed.bytes += bytes;
  }
  return filed;
}

async function fileTrail(
  { store, chainId, onProblem, signal }: FilingOptions,
  witness: Witness,
  signed: number,
): Promise<Filed> {
  const filed = { trails: 0, files: 0, bytes: 0 };
  const folder = `audit/${chainId}/${witness.name}`;
  const before = await firstLacking(store, folder, await placeOf(store, `${folder}/filed`));
  const record = (reached: z.infer<typeof place>) =>
    store.put(`${folder}/filed`, new TextEncoder().encode(JSON.stringify(reached)));
  let refused: { readonly trail: string; readonly key: string } | undefined;
  /** Files that came and are not stored yet. They come in the order of their bundles. */
  let waiting: SourceFile[] = [];

  async function storeWaiting(): Promise<void> {
    const files = waiting;
    waiting = [];
    await together(files, async (file) => {
      const { trail, path, content } = file;
      const key = `${folder}/${trail}/${path}`;
      if (!(await fileOne(store, key, file))) refused = { trail, key };
      filed.files += 1;
      filed.bytes += content.length;
    });
  }

  try {
    for await (const file of witness.readTrail({ ...before, signedUntil: signed }, signal)) {
      const { trail, path, content, next } = file;
      if (!place.shape.trail.safeParse(trail).success || !pathShape.test(path))
        throw new ConnectError(`a file that no trail has: ${path}`, Code.DataLoss);
      if (filed.bytes + content.length > mostGiven)
        throw new ConnectError("more than any volume keeps of a trail", Code.DataLoss);
      const bundle = bundleAt(path);
      const isPlace = bundle > 0 && bundle % bundlesBetween === 0;
      if (isPlace || path === "checkpoint" || waiting.length === atOnce) await storeWaiting();
      // The stored checkpoint belongs to the stored files.
      const isRefused = refused?.trail === trail;
      if (isPlace && !isRefused) await record({ trail, from: bundle });
      if (path === "checkpoint" && isRefused) continue;
      waiting.push(file);
      if (path !== "checkpoint") continue;
      await storeWaiting();
      await record({ trail, from: next });
      filed.trails += 1;
    }
  } catch (error) {
    if (!(error instanceof ConnectError)) throw error;
    // This validator keeps no trail, or its release knows none.
    if (error.code !== Code.FailedPrecondition && error.code !== Code.Unimplemented)
      onProblem(failed("NoSource", `the audit trail of ${witness.name}: ${error.rawMessage}`));
  }
  if (!refused) return filed;
  const message = `${witness.name} now gives another ${refused.key} than ${store.name} has, which stays: somebody rewrote the audit trail on its volume, or the disk is damaged`;
  throw new StoreError(message, { reason: "TrailRefused" });
}

/** Returns the number of the full bundle at this path; 0 for any other file. */
const bundleAt = (path: string): number =>
  /^tile\/entries\/[x\d/]+$/.test(path) ? Number(path.replaceAll(/\D/g, "")) : 0;

/** Stores a file. False if the store has another one, which stays: only a checkpoint changes, and only grows. */
async function fileOne(store: ObjectStore, key: string, { path, content }: SourceFile): Promise<boolean> {
  const before = await store.get(key, content.length + 1);
  if (before && Buffer.compare(before, content) !== 0) {
    if (path !== "checkpoint" && !(await store.keep(key, sha256Hex(content), content.length))) return false;
    if (path === "checkpoint" && sizeIn(before) > sizeIn(content)) return true;
  }
  await writeChecked(store, key, content);
  return true;
}

/**
 * Returns where the transfer begins. Earlier releases left out the hashes above records that a validator had deleted:
 * they are asked for, because nobody can verify the other records without them.
 */
async function firstLacking(
  store: ObjectStore,
  folder: string,
  { trail, from }: z.infer<typeof place>,
): Promise<z.infer<typeof place>> {
  const full = Math.floor(from / tileWidth);
  const stored = new Set<string>();
  if (full > 0) for await (const { key } of store.list(`${folder}/${trail}/tile/1/`)) stored.add(key);
  for (let tile = 0; tile < full; tile++)
    if (!stored.has(`${folder}/${trail}/${tilePath(1, tile)}`)) return { trail, from: tile * tileWidth };
  return { trail, from };
}

async function placeOf(store: ObjectStore, key: string): Promise<z.infer<typeof place>> {
  const bytes = await store.get(key, 256);
  try {
    return place.safeParse(JSON.parse(Buffer.from(bytes ?? []).toString())).data ?? noPlace;
  } catch {
    // The record is damaged or missing. Starting over is safe: files in the store are recognized by their digest.
    return noPlace;
  }
}
