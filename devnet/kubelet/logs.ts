/** Output of containers, for `kubectl logs`. `log-rotation.ts` bounds the files, and with them every answer. */
import { type FSWatcher, watch } from "node:fs";
import { open, stat } from "node:fs/promises";

export interface LogOptions {
  /** Number of last lines to return; absent: all that are kept. */
  readonly tailLines?: number;
  /** Continues with later output until the signal is aborted. */
  readonly follow?: boolean;
  readonly signal: AbortSignal;
}

const chunkBytes = 64 * 1024;
/** Interval of extra checks, ms, since file watches can miss changes. */
const pollMs = 1_000;

/** Yields the log in chunks, which may end in the middle of a line. A missing log is empty. */
export async function* readLog(file: string, options: LogOptions): AsyncGenerator<Buffer, void, void> {
  const { tailLines, follow = false, signal } = options;
  let position = 0;
  const older = await sizeOf(`${file}.1`);
  const size = await sizeOf(file);
  if (tailLines === undefined) {
    yield* readChunks(`${file}.1`, 0, older, signal);
  } else {
    const start = await startOfTail(file, size, tailLines);
    position = start.offset;
    if (start.missing > 0 && older > 0) {
      const from = await startOfTail(`${file}.1`, older, start.missing);
      yield* readChunks(`${file}.1`, from.offset, older, signal);
    }
  }
  while (!signal.aborted) {
    const now = await sizeOf(file);
    // The log was rotated: earlier output is in the older file.
    if (now < position) position = 0;
    for await (const piece of readChunks(file, position, now, signal)) {
      position += piece.length;
      yield piece;
    }
    if (!follow) return;
    await waitForChange(file, position, signal);
  }
}

async function* readChunks(
  file: string,
  from: number,
  to: number,
  signal: AbortSignal,
): AsyncGenerator<Buffer, void, void> {
  if (to <= from) return;
  await using handle = await open(file, "r").catch(() => undefined);
  if (!handle) return;
  for (let at = from; at < to && !signal.aborted;) {
    const buffer = Buffer.allocUnsafe(Math.min(chunkBytes, to - at));
    const { bytesRead } = await handle.read(buffer, 0, buffer.length, at);
    if (bytesRead === 0) return;
    at += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}

/** Returns where the last lines begin, and how many of them are not in this file. */
async function startOfTail(
  file: string,
  size: number,
  lines: number,
): Promise<{ readonly offset: number; readonly missing: number }> {
  if (lines <= 0) return { offset: size, missing: 0 };
  await using handle = await open(file, "r").catch(() => undefined);
  if (!handle) return { offset: 0, missing: lines };
  let found = 0;
  for (let end = size; end > 0;) {
    const start = Math.max(0, end - chunkBytes);
    const buffer = Buffer.allocUnsafe(end - start);
    const { bytesRead } = await handle.read(buffer, 0, buffer.length, start);
    for (let at = bytesRead - 1; at >= 0; at--) {
      // The final newline does not start another line.
      if (buffer[at] !== 0x0a || start + at === size - 1) continue;
      found++;
      if (found === lines) return { offset: start + at + 1, missing: 0 };
    }
    end = start;
  }
  return { offset: 0, missing: size === 0 ? lines : lines - found - 1 };
}

async function sizeOf(file: string): Promise<number> {
  return (await stat(file).catch(() => undefined))?.size ?? 0;
}

/** Resolves when the file's size may have changed. */
function waitForChange(file: string, size: number, signal: AbortSignal): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  let watcher: FSWatcher | undefined;
  const timer = setTimeout(resolve, pollMs);
  try {
    watcher = watch(file, { persistent: false }, () => resolve());
    watcher.on("error", () => {});
  } catch {
    // There is no file yet; the timer checks again.
  }
  const stop = () => resolve();
  signal.addEventListener("abort", stop, { once: true });
  // The watch does not report changes from before it began.
  void sizeOf(file).then((now) => {
    if (now !== size || signal.aborted) resolve();
  });
  return promise.finally(() => {
    signal.removeEventListener("abort", stop);
    clearTimeout(timer);
    watcher?.close();
  });
}
