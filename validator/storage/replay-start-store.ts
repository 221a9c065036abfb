/**
 * Keeps up to two old states, without their remembered ids, from which a new validator can execute the chain's last
 * payments again (`driver/shadow/history-replay.ts`). Checkpoints do not serve for that: on a quiet chain the kept ones
 * are all later than the last payment. Nothing here is needed to vote, so a damaged file counts as missing.
 */
import { createMutex } from "../../lib/async/mutex.ts";
import { type Height, height as toHeight } from "../../protocol/consensus/types.ts";
import { checkpointPath, listCheckpoints, readCheckpoint, readPart, writeCheckpoint } from "./checkpoint-files.ts";
import type { Disk } from "./disk-interface.ts";
import type { Checkpoint, ReplayStart, ReplayStarts } from "./types.ts";

/** Payments after which a replay has shown enough. */
export const replayedPayments = 10_000;
/** Blocks after which a state gives way although fewer payments have followed it, so that a replay stays short. */
const maxSpanBlocks = 8_192;

/** The states to keep once there is a newer one, ascending. */
export function startsToKeep(kept: readonly ReplayStart[], next: ReplayStart): readonly ReplayStart[] {
  const newest = kept.at(-1);
  if (!newest) return [next];
  // The state that a newcomer has fetched is older than its own, and has more payments after it.
  if (next.height <= newest.height) return next.payments < kept[0]!.payments ? [next, newest] : kept;
  if (next.payments === newest.payments) return [...kept.slice(0, -1), next];
  const isFull = next.payments - newest.payments >= replayedPayments || next.height - newest.height >= maxSpanBlocks;
  return isFull ? [newest, next] : kept;
}

/** Every chain that was not restored can be replayed from here, with no file. */
const genesis: ReplayStart = { height: toHeight(0), payments: 0 };

/**
 * The newest state from height `lowest` on that enough payments have followed, else the one that most have; undefined
 * if none has been followed by any. `payments`: those settled by now.
 */
export function bestStart(kept: readonly ReplayStart[], lowest: number, payments: number): ReplayStart | undefined {
  const usable = [genesis, ...kept].filter((each) => each.height >= lowest && each.payments < payments);
  const most = Math.min(replayedPayments, payments - (usable[0]?.payments ?? 0));
  return usable.findLast((each) => payments - each.payments >= most);
}

export async function openReplayStarts(disk: Disk, directory: string): Promise<ReplayStarts> {
  /** With the place of each part in its file. */
  let kept: readonly (ReplayStart & { readonly offsets: readonly number[] })[] = [];
  const runExclusive = createMutex();

  /** A file has the form of a checkpoint, with the number of payments in the place of the ids' manifest. */
  async function load(height: Height): Promise<typeof kept> {
    const found = await readCheckpoint(disk, directory, height).catch(() => undefined);
    if (found?.kind !== "ok") return [];
    return [{ height, payments: Number(Buffer.from(found.stored.ids).toString()), offsets: found.stored.offsets }];
  }

  async function save(checkpoint: Checkpoint, payments: number): Promise<void> {
    const { height } = checkpoint;
    const next = { height, payments };
    const wanted = startsToKeep(kept, next);
    if (!wanted.includes(next)) return;
    await writeCheckpoint(disk, directory, { checkpoint, ids: Buffer.from(`${payments}`) });
    const all = [...kept.filter((each) => wanted.includes(each)), ...(await load(height))];
    kept = all.toSorted((a, b) => a.height - b.height);
    // A crash or a full disk may have left other files too.
    const paths = kept.map((each) => checkpointPath(directory, each.height));
    for (const name of await disk.list(directory))
      if (!paths.includes(`${directory}/${name}`)) await disk.remove(`${directory}/${name}`);
  }

  for (const height of (await listCheckpoints(disk, directory)).slice(-2)) kept = [...kept, ...(await load(height))];
  return {
    get kept(): readonly ReplayStart[] {
      return kept;
    },
    offer: (checkpoint: Checkpoint, payments: number) => runExclusive(() => save(checkpoint, payments)),
    read: (height: Height, part: number) =>
      runExclusive(async () => {
        const { offsets = [] } = kept.find((each) => each.height === height) ?? {};
        const content = part < offsets.length ? await readPart(disk, directory, height, offsets[part]!) : undefined;
        return content && { parts: offsets.length, content };
      }),
    idle: () => runExclusive(async () => {}),
  };
}
