/**
 * Reads the log, the checkpoints and the remembered ids again and again, to find damage that no other read meets. Each
 * owner lists its files and says how much of them is written, so work in progress is never taken for damage.
 */
import { type Disk, DiskError, type DiskFile } from "./disk-interface.ts";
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
   * Verifies the next `roundBytes` of each kind of file, or the rest of its pass, and awaits `pause` after each slice.
   * Returns the faults of files that could not be read. Rounds must not overlap.
   */
  round(pause: () => Promise<void>): Promise<readonly StorageFault[]>;
  close(): Promise<void>;
}

/** Size of one read. Votes wait while it is verified, a few milliseconds at most. */
export const sliceBytes = 256 << 10;
export const roundBytes = 16 << 20;
/** What a read counts as at least, which bounds the number of reads in a round. */
const minReadBytes = 4 << 10;
const roundIntervalMs = 10_000;
const slicePauseMs = 10;

/** `onDamage` gets the first fault of each damaged or missing file, in each pass. */
export function createScrubber(
  disk: Disk,
  lists: readonly ScrubList[],
  onDamage: (fault: StorageFault) => Promise<void>,
): Scrubber {
  /** Each kind has its own pass, so that days of remembered ids do not keep the log waiting. */
  const passes = new Map<ScrubList, AsyncGenerator<number>>();
  let unreadable: StorageFault[] = [];
  let closed = false;

  async function* verifyAll(list: ScrubList): AsyncGenerator<number> {
    for (const scrubbed of list()) {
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

  async function advance(list: ScrubList, pause: () => Promise<void>): Promise<void> {
    const pass = passes.get(list) ?? verifyAll(list);
    passes.set(list, pass);
    let pausedAt = 0;
    for (let bytes = 0; bytes < roundBytes && !closed; ) {
      const step = await pass.next();
      if (step.done) return void passes.delete(list);
      bytes += Math.max(minReadBytes, step.value);
      if (bytes - pausedAt < sliceBytes / 2) continue;
      pausedAt = bytes;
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
      for (const pass of passes.values()) await pass.return(undefined);
    },
  };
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
