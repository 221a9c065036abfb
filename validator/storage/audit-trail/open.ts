/** Opens the audit trail of a volume: the newest one goes on, or another begins. */

import { sealFirstKey } from "../../../lib/keys/trail-key.ts";
import type { WrappingKey } from "../../../lib/keys/wrapping.ts";
import { decodeHead, encodeHead, type Head, newTrail, unwrapHead } from "../../../protocol/audit/trail/builder.ts";
import { keyFingerprint, keyLength } from "../../../protocol/audit/trail/bundle-hmac-seal.ts";
import { decodeEntryBundle } from "../../../protocol/audit/trail/entry-bundle.ts";
import { verifierKey } from "../../../protocol/audit/trail/signed-checkpoint.ts";
import { bundlePath } from "../../../protocol/audit/trail/tiled-merkle-tree.ts";
import { wrapFirstKey } from "../../../protocol/audit/trail/wrapped-first-key.ts";
import type { Disk } from "../disk-interface.ts";
import { readFile, replaceFile } from "../file-helpers.ts";
import { readArchiveCursor } from "./export.ts";
import { listTrails, secretFileMode } from "./files.ts";
import { type AuditTrail, createTrail, type RetentionState, type TrailOptions } from "./store.ts";

/**
 * Continues the newest trail in the folder. Begins another one if there is none, if it is damaged, or if it is for
 * another auditor.
 */
export async function openTrail(disk: Disk, directory: string, options: TrailOptions): Promise<AuditTrail> {
  await disk.makeDirectory(directory);
  const at = (name: string) => `${directory}/${name}`;
  const names = [...(await listTrails(disk, directory))];
  // A trail that was interrupted before it published anything is begun again in its place.
  const isUnused = names.length > 0 && !(await hasPublished(disk, at(names.at(-1)!), options.headKey));
  if (isUnused) names.pop();
  const last = names.at(-1);
  const head = last === undefined ? undefined : await readTrail(disk, at(last), options.headKey);
  const open = async (name: string, from: Head) =>
    createTrail(disk, at(name), { ...from, ...(await readRetentionState(disk, directory, name)) }, options);
  const before = last !== undefined && head ? await open(last, head) : undefined;
  if (before && !isUnused && (await isForAuditor(disk, at(last!), options.auditorKey))) return before;
  // After a crash the last checkpoint of a trail may be missing.
  await before?.publish();
  const next = String(Number(last ?? 0) + 1).padStart(6, "0");
  const end = before?.head && { size: before.head.size, root: before.head.root };
  const begun = await beginTrail(disk, at(next), options);
  const firstKey = keyFingerprint(begun.trail.key);
  const trail = await open(next, { ...begun, given: head?.given ?? 0 });
  const verifier = verifierKey(options.origin, options.signer.publicKey);
  trail.logAction({ act: "trail-began", verifier, firstKey, after: last ?? "", ...end });
  return trail;
}

async function hasPublished(disk: Disk, folder: string, headKey: WrappingKey): Promise<boolean> {
  if (await disk.exists(`${folder}/checkpoint`)) return true;
  return ((await readTrail(disk, folder, headKey))?.given ?? 0) > 0;
}

const auditorFile = "auditor.pub";
const normalized = (key: string) => `${key.trim()}\n`;

/** Returns whether the trail was begun for this auditor. If not, another trail begins. */
async function isForAuditor(disk: Disk, folder: string, auditorKey: string | undefined): Promise<boolean> {
  const known = await readFile(disk, `${folder}/${auditorFile}`);
  const isWrapped = await disk.exists(`${folder}/first.key`);
  return auditorKey === undefined ? isWrapped : Buffer.from(known ?? []).toString() === normalized(auditorKey);
}

async function readRetentionState(disk: Disk, directory: string, name: string): Promise<RetentionState> {
  const archived = await readArchiveCursor(disk, directory);
  const earlier: { readonly name: string; readonly bytes: number }[] = [];
  for (const each of await listTrails(disk, directory)) {
    const head = each < name ? await readFile(disk, `${directory}/${each}/head`) : undefined;
    const bytes = head && decodeHead(head)?.bytes;
    if (bytes !== undefined) earlier.push({ name: each, bytes });
  }
  return { firstUnarchived: archived && (archived.trail === name ? archived.from : 0), earlier };
}

/** Returns the trail's state when it was last published. */
async function readTrail(disk: Disk, folder: string, headKey: WrappingKey): Promise<Head | undefined> {
  const bytes = await readFile(disk, `${folder}/head`);
  const stored = bytes && decodeHead(bytes);
  const head = stored && unwrapHead(stored, headKey);
  if (!head || head.trail.width === 0) return head;
  const { bundles, width } = head.trail;
  const bundle = (await readFile(disk, `${folder}/${bundlePath(bundles, width)}`)) ?? new Uint8Array(0);
  const { entries, rest } = decodeEntryBundle(bundle);
  const isWhole = entries.length === width && rest.length === 0;
  return isWhole ? { ...head, trail: { ...head.trail, open: [bundle] } } : undefined;
}

/** Writes the head last. The folder counts as a trail only with a head. */
async function beginTrail(disk: Disk, folder: string, options: TrailOptions): Promise<Head> {
  const { auditorKey, random, origin, signer, wrappingKey, headKey } = options;
  await disk.makeDirectory(folder);
  await disk.syncDirectory(folder.slice(0, folder.lastIndexOf("/")));
  const key = random(keyLength);
  const head = { trail: newTrail(key), given: 0, lowest: 0, bytes: 0 };
  for (const path of ["first.key", "first-key.sealed"].map((name) => `${folder}/${name}`))
    if (await disk.exists(path)) await disk.remove(path);
  if (auditorKey === undefined)
    await replaceFile(disk, `${folder}/first.key`, [wrapFirstKey(wrappingKey, key)], secretFileMode);
  else {
    await replaceFile(disk, `${folder}/${auditorFile}`, [Buffer.from(normalized(auditorKey))]);
    await replaceFile(disk, `${folder}/first-key.sealed`, [await sealFirstKey(auditorKey, key)]);
  }
  await replaceFile(disk, `${folder}/verifier`, [Buffer.from(`${verifierKey(origin, signer.publicKey)}\n`)]);
  await replaceFile(disk, `${folder}/head`, [encodeHead(head, headKey)], secretFileMode);
  return head;
}
