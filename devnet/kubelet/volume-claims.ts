/**
 * PersistentVolumeClaims as directories, each with a file that names its claim. A directory that disappears, or is no
 * longer the bound one, is a lost volume for ever: its replacement may be a copy, and a copy of a signing key must not
 * run.
 */
import { type FSWatcher, readFileSync, renameSync, statSync, watch } from "node:fs";
import { rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { replaceFile, syncFolder } from "../../lib/fs/durable-files.ts";
import type { Clock } from "../../operator/kube/clock.ts";
import { idOf, type ObjectId, type StoredObject, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import type { KubeletLayout } from "./directory-layout.ts";
import { isSafeName } from "./labels.ts";
import type { ClaimResult } from "./pod/mounts.ts";

/** File in a volume's directory that holds the uid of its claim. */
export const markerFile = ".volume-claim";

export type ClaimState =
  | { readonly kind: "bound" }
  /** `message` is human-readable. */
  | { readonly kind: "lost"; readonly message: string };

/** Directories of claims. The claims' names must be safe in paths. */
export interface Claims {
  /** Creates the claim's directory if it never had one, and otherwise checks it. */
  readonly reconcile: (claim: StoredObject) => Promise<ClaimState>;
  /** Checks the directory for a pod that is about to use it, and returns it. */
  readonly use: (claim: StoredObject) => ClaimResult;
  /** Deletes the directory with its content. */
  readonly destroy: (claim: StoredObject) => Promise<void>;
  readonly close: () => void;
}

export interface ClaimsOptions {
  readonly layout: KubeletLayout;
  readonly clock: Clock;
  /** Called when the claim's directory may have changed, so the claim must be reconciled again. */
  readonly onHint: (id: ObjectId) => void;
}

interface BoundVolume {
  readonly uid: string;
  readonly directory: string;
  /** Inode of the directory, to detect copies. Valid within one run only, since file systems may renumber. */
  readonly inode: bigint | undefined;
  lost: string;
}

/** Interval at which each directory is checked even without a notification from the system, ms. */
const pollMs = 5_000;

export function createClaims({ layout, clock, onHint }: ClaimsOptions): Claims {
  const bound = new Map<ObjectId, BoundVolume>();
  const watchers = new Map<string, FSWatcher>();
  let closed = false;

  function checkVolume(id: ObjectId, volume: BoundVolume): void {
    if (volume.lost === "" && inspectVolume(volume) !== "") onHint(id);
  }

  const poll = () => {
    if (closed) return;
    for (const [id, one] of bound) checkVolume(id, one);
    watchFolders();
    cancelPoll = clock.after(pollMs, poll);
  };
  let cancelPoll = clock.after(pollMs, poll);

  /** Watches for directories that come and go. A folder's watcher ends with the folder; the next poll adds another. */
  function watchFolders(): void {
    const folders = new Set([...bound.values()].map(({ directory }) => dirname(directory)));
    for (const [folder, watcher] of watchers)
      if (!folders.has(folder)) {
        watcher.close();
        watchers.delete(folder);
      }
    for (const folder of folders) if (!watchers.has(folder)) watchFolder(folder);
  }

  function watchFolder(folder: string): void {
    try {
      const watcher = watch(folder, { persistent: false }, () => {
        for (const [id, one] of bound) if (dirname(one.directory) === folder) checkVolume(id, one);
        if (inodeOf(folder) === undefined) forget();
      });
      const forget = () => {
        watcher.close();
        if (watchers.get(folder) === watcher) watchers.delete(folder);
      };
      watcher.on("error", forget);
      watchers.set(folder, watcher);
    } catch {
      // There is no such folder, or no watch left: the poll will notice changes.
    }
  }

  function bind(claim: StoredObject): BoundVolume {
    const directory = layout.volumeOf(claim);
    const one: BoundVolume = { uid: claim.metadata.uid, directory, inode: inodeOf(directory), lost: "" };
    bound.set(idOf(claim), one);
    watchFolders();
    return one;
  }

  function check(claim: StoredObject): ClaimState {
    if (textAt(claim["status"], "phase") === "Lost") return { kind: "lost", message: "it was lost before" };
    const known = bound.get(idOf(claim));
    const one = known?.uid === claim.metadata.uid ? known : bind(claim);
    if (one.lost === "") one.lost = inspectVolume(one);
    return one.lost === "" ? { kind: "bound" } : { kind: "lost", message: one.lost };
  }

  return {
    async reconcile(claim) {
      if (isPending(claim) && bound.get(idOf(claim))?.uid !== claim.metadata.uid) await provisionVolume(layout, claim);
      return check(claim);
    },
    use(claim) {
      if (claim.metadata.deletionTimestamp !== undefined) return unusable(claim, "it is being deleted");
      if (!isSafeName(claim.metadata.name)) return unusable(claim, "its name cannot be part of a path");
      // The API must record the binding first: after a crash, a used directory would be indistinguishable from a new
      // one.
      if (isPending(claim)) return unusable(claim, "it is not bound yet");
      const state = check(claim);
      if (state.kind !== "bound") return unusable(claim, state.message, true);
      return { kind: "bound", id: idOf(claim), directory: layout.volumeOf(claim) };
    },
    async destroy(claim) {
      const id = idOf(claim);
      bound.delete(id);
      watchFolders();
      const directory = layout.volumeOf(claim);
      const marker = readMarker(directory);
      // The directory may belong to another claim of the same name.
      if (marker !== undefined && marker !== claim.metadata.uid) return;
      const trash = `${directory}.deleted-${claim.metadata.uid}`;
      // The rename frees the name at once; deleting the content may take longer.
      if (inodeOf(directory) !== undefined) renameSync(directory, trash);
      await rm(trash, { recursive: true, force: true });
    },
    close() {
      closed = true;
      cancelPoll();
      for (const watcher of watchers.values()) watcher.close();
      watchers.clear();
    },
  };
}

/** Returns what is wrong with the directory, or "". */
function inspectVolume({ uid, directory, inode }: BoundVolume): string {
  const found = inodeOf(directory);
  if (found === undefined) return `the directory ${directory} is gone`;
  const marker = readMarker(directory);
  if (marker === undefined)
    return `the directory ${directory} lost its ${markerFile}: it is not the one that was bound`;
  if (marker !== uid) return `the directory ${directory} belongs to another claim`;
  if (inode !== undefined && inode !== found) return `the directory ${directory} was replaced`;
  return "";
}

const isPending = (claim: StoredObject) => !["Bound", "Lost"].includes(textAt(claim["status"], "phase"));

function unusable({ metadata }: StoredObject, why: string, lost = false): ClaimResult {
  return { kind: "unusable", message: `persistentvolumeclaim "${metadata.name}": ${why}`, lost };
}

/** Creates a directory for a new claim, durably. An existing one of that name is renamed, neither used nor deleted. */
async function provisionVolume(layout: KubeletLayout, claim: StoredObject): Promise<void> {
  const { uid } = claim.metadata;
  const directory = layout.volumeOf(claim);
  // The directory may have been created for this very claim before a crash.
  if (readMarker(directory) !== uid) {
    const fresh = `${directory}.new-${uid}`;
    await rm(fresh, { recursive: true, force: true });
    await replaceFile(join(fresh, markerFile), `${uid}\n`);
    if (inodeOf(directory) !== undefined) await rename(directory, `${directory}.set-aside-for-${uid}`);
    await rename(fresh, directory);
  }
  // Others create the folders above it too, without a sync.
  for (let name = directory; name !== layout.root; name = dirname(name)) await syncFolder(dirname(name));
}

function readMarker(directory: string): string | undefined {
  try {
    return readFileSync(join(directory, markerFile), "utf8").trim();
  } catch {
    return undefined;
  }
}

function inodeOf(directory: string): bigint | undefined {
  try {
    const found = statSync(directory, { bigint: true, throwIfNoEntry: false });
    return found?.isDirectory() ? found.ino : undefined;
  } catch {
    return undefined;
  }
}
