/** Moves verified ranges from the sources to a sink. */

import { type Cursor, planRestore, type Restore, rewind } from "./cursor.ts";
import type { Sink } from "./sink.ts";
import { createRangeReader, type NextRange, type ReaderOptions } from "./sources.ts";
import { ExportStoppedError } from "./status.ts";

export interface Progress {
  /** The sink has all bookings up to this height. */
  readonly height: number;
  /** The newest height that any source has proven. */
  readonly head: number;
  /** Block time up to which the sink is known to be complete, ms since the Unix epoch; 0 if unknown. */
  readonly time: number;
  /** Bookings committed since the last report. */
  readonly bookings: number;
}

export interface ExportOptions extends ReaderOptions {
  readonly sink: Sink;
  /** A restored chain is exported only if this is its id. */
  readonly restoredChainId: string | undefined;
  readonly onProgress: (progress: Progress) => void;
  /** Called before a commit, which may take long, with the newest height that any source has proven. */
  readonly onHead?: (head: number) => void;
  readonly onOpened?: (cursor: Cursor | undefined) => void;
  readonly onStartedFromBalances?: (height: number) => void;
  readonly onRestored?: (restore: Restore) => void;
}

/**
 * A sink that appends its cursors gets one for so many blocks without bookings. It cannot do without: validators prune
 * empty blocks too, and the proof that they were empty would be gone.
 */
export const maxIdleBlocks = 1_024;

interface Position {
  stored: Cursor | undefined;
  /** At or after `stored`, with no booking between them. */
  read: Cursor | undefined;
}

/** A rehearsal's copied manifest names the live sinks. Even opening one would fence its exporter or migrate it. */
function requireConsent({ chain: { genesis, chainId }, restoredChainId }: ExportOptions): void {
  if (!genesis.restored || restoredChainId === chainId) return;
  throw new ExportStoppedError(
    "RestoreNotAccepted",
    `this chain was restored, so exporting it reverses the sink's bookings above block ${genesis.restored.height} ` +
      `for good. Unless a running chain uses the sink, set the export's restoredChainId to ${chainId}`,
  );
}

export function createExport(options: ExportOptions) {
  const { sink, signal } = options;
  const reader = createRangeReader(options);
  let position: Position | undefined;
  let head = 0;
  let time = 0;

  async function open(): Promise<Position> {
    requireConsent(options);
    const stored = await sink.open();
    options.onOpened?.(stored);
    time = 0;
    return { stored, read: stored };
  }

  async function joinChain(at: Position): Promise<void> {
    const chain = await reader.chainWithAncestors();
    if (!at.stored) return;
    const restore = planRestore(at.stored, chain);
    if (restore.kind === "refused") throw new ExportStoppedError("OtherChain", restore.reason);
    // A genesis is only a proposal: validators start once governance has signed it.
    if (!(await reader.next(rewind(restore, []))))
      throw new ExportStoppedError("SourcesUnavailable", "the restored chain has not settled a block yet");
    at.read = at.stored = await sink.reverse(restore, chain);
    options.onRestored?.(restore);
  }

  // A sink that verifies proofs for itself would trust retired keys until it is given the new epoch.
  const mustStore = ({ stored }: Position, { bookings, after }: NextRange) =>
    after.trusted.set.epoch !== stored?.trusted.set.epoch ||
    bookings.length > 0 ||
    sink.overwritesCursor ||
    after.height - stored.height >= maxIdleBlocks;

  async function copyRanges(at: Position): Promise<void> {
    let next = await reader.next(at.read);
    if (!next) options.onProgress({ height: at.read?.height ?? 0, head, time, bookings: 0 });
    while (next && !signal.aborted) {
      const isStored = mustStore(at, next);
      if (isStored && next.before !== at.stored) {
        // A commit has to prove the idle blocks too.
        next = await reader.next(at.stored);
        if (!next) return;
      }
      const { after, bookings } = next;
      head = Math.max(head, next.head.height);
      // The next range is fetched and verified while the sink writes this one.
      const following = after.height < head ? reader.next(after) : undefined;
      following?.catch(() => {});
      if (isStored) options.onHead?.(head);
      if (isStored) at.stored = await sink.commit(next).then(() => after);
      if (after.height === after.startHeight) options.onStartedFromBalances?.(after.height);
      at.read = after;
      time = Math.max(time, after.height === next.head.height ? next.head.time : (bookings.at(-1)?.time ?? 0));
      options.onProgress({ height: after.height, head, time, bookings: bookings.length });
      next = signal.aborted ? undefined : await following;
    }
  }

  async function close(): Promise<void> {
    position = undefined;
    await sink.close().catch(() => {});
  }

  /** Exports what can be proven now. Rejects with `ExportStoppedError` or the sink's error, and may be called again. */
  async function catchUp(): Promise<void> {
    try {
      position ??= await open();
      if (position.stored?.chainId !== options.chain.chainId) await joinChain(position);
      await copyRanges(position);
    } catch (error) {
      await close();
      throw error;
    }
  }
  return { catchUp, close };
}
