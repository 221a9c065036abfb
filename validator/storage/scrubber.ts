/**
 * Reads the log, the checkpoints and the remembered ids at a pace that follows their size, to find damage that no other
 * read meets. Each owner lists its files and says how much of them is written, so work in progress is never taken for
 * damage.
 */
import { type Disk, DiskError, type DiskFile } from "./disk-interface.ts";
import { withFile } from "./file-helpers.ts";
import { asStorageFault, type StorageFault } from "./storage-errors.ts";

export interface ScrubbedFile {
  readonly path: string;
  /** Must turn false before its owner removes the file. */
  readonly isNeeded: () => boolean;
  /** Yields the size of each verified piece, bytes. Rejects with `StorageFaultError` and `DiskError`. */
  readonly verify: (file: DiskFile) => AsyncIterable<number>;
}

/** Returns the present files of one kind, the most important first. */
export type ScrubList = () => readonly ScrubbedFile[];

export interface Scrubber {
  /**
   * Verifies the next share of each kind of file, or the rest of its pass, and awaits `pause` after each slice. Returns
   * the faults of files that could not be read. Rounds must not overlap.
   */
  round(pause: () => Promise<void>): Promise<readonly StorageFault[]>;
  close(): Promise<void>;
}

/** Size of one read. Votes wait while it is verified, a few milliseconds at most. */
export const sliceBytes = 256 << 10;
/** A pass takes an hour, unless its rounds would then read less than a slice or more than this. */
const maxRoundBytes = 16 << 20;
const roundsPerPass = 360;
/** What a read counts as at least, which bounds the number of reads in a round. */
const minReadBytes = 4 << 10;
const roundIntervalMs = 10_000;
const slicePauseMs = 10;

interface Pass {
  readonly steps: AsyncGenerator<number>;
  /** The share of one round, bytes. */
  readonly roundBytes: number;
  /** Bytes that may still be read. A piece that is larger leaves a debt, which later rounds pay off. */
  credit: number;
}

/** `onDamage` gets the first fault of each damaged or missing file, in each pass. */
export function createScrubber(
  disk: Disk,
  lists: readonly ScrubList[],
  onDamage: (fault: StorageFault) => Promise<void>,
): Scrubber {
  /** Each kind has its own pass, so that days of remembered ids do not keep the log waiting. */
  const passes = new Map<ScrubList, Pass>();
  let unreadable: StorageFault[] = [];
  let closed = false;

  async function* verifyAll(files: readonly ScrubbedFile[]): AsyncGenerator<number> {
    for (const scrubbed of files) {
      try {
        yield* verifyFile(disk, scrubbed);
      } catch (error) {
        const { fault } = asStorageFault(error, scrubbed.path);
        if (!scrubbed.isNeeded()) continue;
        // A failing disk may work again, and says nothing about the bytes.
        if (error instanceof DiskError && error.kind !== "not-found") unreadable.push(fault);
        else await onDamage(fault);
      }
    }
  }

  async function beginPass(files: readonly ScrubbedFile[]): Promise<Pass> {
    let bytes = 0;
    for (const { path } of files) bytes += Math.max(minReadBytes, await sizeOf(disk, path));
    const roundBytes = Math.min(maxRoundBytes, Math.max(sliceBytes, bytes / roundsPerPass));
    return { steps: verifyAll(files), roundBytes, credit: 0 };
  }

  async function advance(list: ScrubList, pause: () => Promise<void>): Promise<void> {
    const pass = passes.get(list) ?? (await beginPass(list()));
    passes.set(list, pass);
    pass.credit += pass.roundBytes;
    let pausedAt = pass.credit;
    while (pass.credit > 0 && !closed) {
      const step = await pass.steps.next();
      if (step.done) return void passes.delete(list);
      pass.credit -= Math.max(minReadBytes, step.value);
      if (pausedAt - pass.credit < sliceBytes / 2) continue;
      pausedAt = pass.credit;
      await pause();
    }
  }

  return {
    async round(pause) {
      unreadable = [];
      for (const list of lists) await advance(list, pause);
      return unreadable;
    },
    async close() {
      closed = true;
      for (const { steps } of passes.values()) await steps.return(undefined);
    },
  };
}

/** Returns 0 for a file that cannot be read. Its verification reports that. */
function sizeOf(disk: Disk, path: string): Promise<number> {
  return withFile(disk, path, (file) => file.size()).catch((error: unknown) => {
    if (error instanceof DiskError) return 0;
    throw error;
  });
}

/** Opens the file by its path, as the next start would. One that is replaced meanwhile is read to its end as it was. */
async function* verifyFile(disk: Disk, { path, isNeeded, verify }: ScrubbedFile): AsyncGenerator<number> {
  if (!isNeeded()) return;
  const file = await disk.open(path, { create: false });
  try {
    for await (const bytes of verify(file)) {
      yield bytes;
      if (!isNeeded()) return;
    }
  } finally {
    await file.close();
  }
}

/** Runs a round every ten seconds, until the function that it returns is called. */
export function scheduleScrubbing(
  round: Scrubber["round"],
  clock: { readonly after: (milliseconds: number, call: () => void) => () => void },
  on: { readonly unreadable: (fault: StorageFault) => void; readonly fatal: (error: unknown) => void },
): () => void {
  let cancel = () => {};
  let stopped = false;
  /** Stays pending after the stop, which ends the round too. */
  const sleep = (milliseconds: number) =>
    new Promise<void>((resolve) => {
      if (!stopped) cancel = clock.after(milliseconds, resolve);
    });
  async function run(): Promise<void> {
    for (;;) {
      await sleep(roundIntervalMs);
      const [first] = await round(() => sleep(slicePauseMs));
      if (first) on.unreadable(first);
    }
  }
  run().catch(on.fatal);
  return () => {
    stopped = true;
    cancel();
  };
}
