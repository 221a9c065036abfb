/**
 * Keeps the executed keys of a peer's checkpoint on disk until they are verified, in a folder of their own that is
 * removed at a restart.
 */
import type { Disk } from "./disk-interface.ts";
import { type DurableExecutedKeys, type ExecutedKeysOptions, openExecutedKeys } from "./executed-keys.ts";
import { rethrowAsFault } from "./storage-errors.ts";

/** All functions reject with `StorageFaultError` when the disk fails. */
export interface StagedKeys {
  /**
   * Takes a part of a peer's export with the keys of blocks up to `height`, leaving out those up to `above`. Returns
   * `malformed` if the part is none, or has later keys.
   */
  add(part: Uint8Array, range: { readonly above: number; readonly height: number }): Promise<"ok" | "malformed">;
  /**
   * Returns whether half of the space that was free before the first part is used. The other half is for votes and
   * everything else on the volume, and for the keys themselves, which `adopt` copies.
   */
  isFull(): Promise<boolean>;
  /**
   * Returns all keys taken, in parts of at most 1 MiB. Each call starts from the beginning. No keys may be added after
   * the first call.
   */
  parts(): AsyncIterable<Uint8Array>;
  /** Adds all keys taken to the store's. May be repeated after a fault. */
  adopt(): Promise<void>;
  /** Removes everything. After that other keys may be added. */
  discard(): Promise<void>;
}

/** `own` are the store's executed keys. The folder is emptied before the first key is added. */
export function stageKeys(
  disk: Disk,
  directory: string,
  options: ExecutedKeysOptions,
  own: Pick<DurableExecutedKeys, "import">,
): StagedKeys {
  let keys: DurableExecutedKeys | undefined;
  let newest = 0;
  let forgotten = 0;
  let whole = false;
  let minFreeBytes = 0;

  const fault = rethrowAsFault(directory);

  async function clear(): Promise<void> {
    for (const name of await disk.list(directory)) await disk.remove(`${directory}/${name}`);
  }

  async function begin(): Promise<DurableExecutedKeys> {
    await disk.makeDirectory(directory);
    await clear();
    minFreeBytes = (await disk.free()) / 2;
    whole = false;
    return openExecutedKeys(disk, directory, options);
  }

  async function* parts(): AsyncGenerator<Uint8Array> {
    if (keys && !whole) await keys.checkpoint(newest);
    whole = true;
    const exported = keys?.export(newest);
    for (let part = 0; part < (exported?.parts ?? 0); part++) yield await exported!.part(part);
  }

  return {
    async add(part, { above, height }) {
      keys ??= await begin().catch(fault);
      newest = height;
      forgotten = above;
      return keys.import(part, height, above);
    },
    isFull: async () => keys !== undefined && (await disk.free().catch(fault)) < minFreeBytes,
    parts,
    async adopt() {
      for await (const part of parts()) await own.import(part, newest, forgotten);
    },
    async discard() {
      const staged = keys;
      keys = undefined;
      await staged?.close();
      if (staged) await clear().catch(fault);
    },
  };
}
