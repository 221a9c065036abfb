/** Numbers the files of remembered ids, and removes each once it is neither open nor named by a retained manifest. */
import type { Disk, DiskFile } from "../disk-interface.ts";
import { corruptionOf, StorageFaultError } from "../storage-errors.ts";
import type { IdManifest, SegmentRow } from "./manifest.ts";
import { endPage, indexSection, pageBytes } from "./pages.ts";

export type IdFiles = Awaited<ReturnType<typeof openIdFiles>>;

export interface NewIdFile {
  readonly number: number;
  readonly file: DiskFile;
}

const markerOf = (path: string) => `${path}.suspect`;

/**
 * Returns the file to create if this error ends the process. With it the next start verifies all of the damaged file
 * of ids and names the fault, instead of failing at the same lookup again.
 */
export function suspectMarker(error: unknown): string | undefined {
  const fault = corruptionOf(error);
  return fault?.path.endsWith(".ids") ? markerOf(fault.path) : undefined;
}

export async function openIdFiles(disk: Disk, directory: string) {
  const path = (number: number) => `${directory}/${String(number).padStart(10, "0")}.ids`;
  const list = async () =>
    (await disk.list(directory)).flatMap((name) => /^([0-9]{10})\.ids$/.exec(name)?.[1] ?? []).map(Number);
  /** Manifests of retained checkpoints by height, and that of a peer's ids. */
  const pinned = new Map<number | "staged", IdManifest>();
  const opened = new Map<DiskFile, number>();
  const named = () => [...pinned.values()].flatMap(({ segments }) => segments.map(({ number }) => number));
  let last = Math.max(0, ...(await list()));

  async function removeUnused(numbers: readonly number[]): Promise<void> {
    const held = new Set([...named(), ...opened.values()]);
    for (const number of numbers) if (!held.has(number)) await disk.remove(path(number));
  }

  async function drop(files: readonly NewIdFile[]): Promise<void> {
    for (const { file } of files) if (opened.delete(file)) await file.close();
    await removeUnused(files.map(({ number }) => number));
  }

  return {
    path,
    pinned,
    async create(): Promise<NewIdFile> {
      last = Math.max(last, ...named()) + 1;
      const file = await disk.open(path(last), { create: true, exclusive: true });
      opened.set(file, last);
      return { number: last, file };
    },
    /** Rejects with `StorageFaultError` if the file is gone or has another length. */
    async open({ number, count }: SegmentRow): Promise<DiskFile> {
      const fault = (kind: "missing" | "corrupt", message: string) =>
        new StorageFaultError({ kind, path: path(number), offset: undefined, message });
      if (!(await disk.exists(path(number)))) throw fault("missing", "a file of remembered ids is gone");
      const file = await disk.open(path(number), { create: false });
      if ((await file.size()) !== endPage(indexSection(count)) * pageBytes) {
        await file.close();
        throw fault("corrupt", "a file of remembered ids has another length");
      }
      opened.set(file, number);
      return file;
    },
    isSuspect: ({ number }: SegmentRow) => disk.exists(markerOf(path(number))),
    /** Closes files, and removes those that nothing else uses. */
    drop,
    dropOnFailure: <T>(file: NewIdFile, work: () => Promise<T>): Promise<T> =>
      work().catch(async (error: unknown) => {
        await drop([file]).catch(() => {});
        throw error;
      }),
    /** Removes every file that nothing uses. */
    sweep: async () => removeUnused(await list()),
    syncDirectory: () => disk.syncDirectory(directory),
    async close() {
      for (const file of opened.keys()) await file.close();
    },
  };
}
