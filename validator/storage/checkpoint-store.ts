/**
 * Keeps the newest checkpoints on the volume, each with the files of remembered ids that it names. A checkpoint is not
 * removed while it has readers, and the boot marker requires the newest one at the next start.
 */
import { createMutex } from "../../lib/async/mutex.ts";
import type { Height } from "../../protocol/consensus/types.ts";
import {
  checkpointPath,
  corruptCheckpoint,
  listCheckpoints,
  readCheckpoint,
  readPart,
  verifyCheckpoint,
  writeCheckpoint,
} from "./checkpoint-files.ts";
import type { Disk } from "./disk-interface.ts";
import type { Log } from "./log/segmented-log.ts";
import type { DurableRememberedIds } from "./remembered-ids/remembered-ids.ts";
import type { ScrubList } from "./scrubber.ts";
import { asStorageFault, type StorageFault, StorageFaultError } from "./storage-errors.ts";
import type { Checkpoint, HeldCheckpoint } from "./types.ts";

export type CheckpointStore = Awaited<ReturnType<typeof openCheckpoints>>;

type OnCorrupt = (fault: StorageFault) => void;

/** The newest one, and the one before because peers may still be reading it. The newest proven one stays as well. */
const maxRetained = 2;

/** Restores the remembered ids of the newest checkpoint. Throws `StorageFaultError` if one is damaged or gone. */
export async function openCheckpoints(
  disk: Disk,
  directory: string,
  ids: DurableRememberedIds,
  log: Pick<Log, "checkpoint" | "requireCheckpoint">,
  onCorrupt: OnCorrupt,
) {
  const restored = await restoreNewest(disk, directory, ids);
  let newest = restored.newest?.height ?? 0;
  /** Peers can take only a checkpoint that a final header proves, and later ones may never be proven. */
  let newestProven = restored.proven;
  if (newest < log.checkpoint) {
    const path = checkpointPath(directory, log.checkpoint as Height);
    throw new StorageFaultError({ kind: "missing", path, offset: undefined, message: "the newest checkpoint is gone" });
  }
  await ids.sweep();
  /** Heights of the checkpoints that must be on the volume. */
  const stored = new Set(await listCheckpoints(disk, directory));
  /** Heights of checkpoints being read, once for each reader. */
  const held: Height[] = [];
  /** Checkpoints on the volume that were opened for a reader. */
  const opened = new Map<Height, Awaited<ReturnType<typeof openParts>>>();
  /** Saving a checkpoint removes the oldest, so it must not overlap with other work. */
  const runExclusive = createMutex();

  async function save(checkpoint: Checkpoint): Promise<void> {
    try {
      const before = await listCheckpoints(disk, directory);
      const again = before.includes(checkpoint.height)
        ? await readCheckpoint(disk, directory, checkpoint.height)
        : undefined;
      if (again?.kind === "damaged")
        onCorrupt(corruptCheckpoint(checkpointPath(directory, checkpoint.height), again.offset).fault);
      const manifest = again?.kind === "ok" ? again.stored.ids : await ids.checkpoint(checkpoint.height);
      opened.delete(checkpoint.height);
      await writeCheckpoint(disk, directory, { checkpoint, ids: manifest });
      stored.add(checkpoint.height);
      if (checkpoint.height > newest) {
        await log.requireCheckpoint(checkpoint.height);
        newest = checkpoint.height;
      }
      if (checkpoint.proof && checkpoint.height > (newestProven ?? -1)) newestProven = checkpoint.height;
      for (const old of (await listCheckpoints(disk, directory)).slice(0, -maxRetained)) {
        if (old === newestProven || held.includes(old)) continue;
        opened.delete(old);
        stored.delete(old);
        await disk.remove(checkpointPath(directory, old));
        await ids.release(old);
      }
    } catch (error) {
      throw asStorageFault(error, directory);
    }
  }

  /** Holds the newest checkpoint that a final header proves, or the one of this height if proven. */
  async function hold(at = newestProven): Promise<HeldCheckpoint | undefined> {
    if (at === undefined || !(await listCheckpoints(disk, directory)).includes(at)) return undefined;
    const found = opened.get(at) ?? (await openParts(disk, directory, at, onCorrupt));
    opened.set(at, found);
    const { proof, root, state } = found;
    const exported = ids.export(at);
    if (!proof || !exported) return undefined;
    held.push(at);
    const release = () => void held.splice(held.indexOf(at), 1);
    return { checkpoint: { height: at, root, proof }, state, ids: exported, release };
  }

  const scrubList: ScrubList = () =>
    [...stored].reverse().map((at) => ({
      path: checkpointPath(directory, at),
      isNeeded: () => stored.has(at),
      verify: (file) => verifyCheckpoint(file, at),
    }));

  return {
    scrubList,
    /** The newest checkpoint at the start. */
    recovered: restored.newest,
    /** Lowest height needed here or by a peer that takes a checkpoint. */
    get lowestNeeded() {
      return Math.min(newest, newestProven ?? newest, ...held);
    },
    save: (checkpoint: Checkpoint) => runExclusive(() => save(checkpoint)),
    hold: (wanted: Height | undefined) => runExclusive(() => hold(wanted)),
    /** Resolves when no checkpoint is being saved. */
    idle: () => runExclusive(async () => {}),
  };
}

/** Returns the newest checkpoint, and the height of the newest proven one. */
async function restoreNewest(disk: Disk, directory: string, ids: DurableRememberedIds) {
  let newest: Checkpoint | undefined;
  let proven: Height | undefined;
  for (const [age, at] of (await listCheckpoints(disk, directory)).toReversed().entries()) {
    const stored = age < maxRetained || proven === undefined ? await readOrThrow(disk, directory, at) : undefined;
    if (!stored || (age >= maxRetained && !stored.checkpoint.proof)) {
      // A crash came between saving a newer checkpoint and removing this one. Its ids go with the next sweep.
      await disk.remove(checkpointPath(directory, at));
      continue;
    }
    if (age === 0) await ids.restore(stored.ids);
    else ids.pin(at, stored.ids);
    newest ??= stored.checkpoint;
    if (stored.checkpoint.proof) proven ??= at;
  }
  return { newest, proven };
}

async function readOrThrow(disk: Disk, directory: string, at: Height, onCorrupt?: OnCorrupt) {
  const found = await readCheckpoint(disk, directory, at);
  return found.kind === "ok" ? found.stored : throwCorrupt(directory, at, found.offset, onCorrupt);
}

/** Reads the whole file once. A peer asks for one part after the other, and each is then read by itself. */
async function openParts(disk: Disk, directory: string, at: Height, onCorrupt: OnCorrupt) {
  const { checkpoint, offsets } = await readOrThrow(disk, directory, at, onCorrupt);
  const part = async (index: number) => {
    const partOffset = offsets[index] as number;
    return (await readPart(disk, directory, at, partOffset)) ?? throwCorrupt(directory, at, partOffset, onCorrupt);
  };
  return { root: checkpoint.root, proof: checkpoint.proof, state: { parts: offsets.length, part } };
}

function throwCorrupt(directory: string, at: Height, offset: number, onCorrupt?: OnCorrupt): never {
  const error = corruptCheckpoint(checkpointPath(directory, at), offset);
  onCorrupt?.(error.fault);
  throw error;
}
