/** A store in a directory, such as a mounted volume. */
import { randomUUID } from "node:crypto";
import fs from "node:fs";
import { link, readdir, rename, rm, rmdir, stat, utimes, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { makeFolder, syncFolder } from "../../lib/fs/durable-files.ts";
import { readAt } from "../../lib/fs/read-at.ts";
import { StoreError } from "../../protocol/checkpoint/errors.ts";
import { sha256Hex } from "../../protocol/checkpoint/manifest.ts";
import type { ObjectStore, StoredObject } from "./object-store.ts";

/** Suffix of files being written. A crash leaves them behind, and nothing reads them. */
const partialSuffix = ".partial";

export function openDirectoryStore(root: string): ObjectStore {
  const at = (key: string) => join(root, key);

  /** `publish` gives the complete file its name. */
  async function write(key: string, bytes: Uint8Array, publish = rename): Promise<void> {
    const path = at(key);
    // Another process may write the same key.
    const partial = `${path}.${randomUUID()}${partialSuffix}`;
    await makeFolder(dirname(path), 0o750);
    try {
      await writeFile(partial, bytes, { mode: 0o640, flush: true });
      await publish(partial, path);
    } finally {
      // Nothing else removes it, and the volume may be full.
      await rm(partial, { force: true });
    }
    await syncFolder(dirname(path));
  }

  const get = (key: string, maxBytes: number) => wrapErrors(ignoreNotFound(readFile(at(key), maxBytes)));

  /** A statement reads many parts of one object at once, and opening it for each would cost more than the reading. */
  const shared = new Map<string, { readonly file: Promise<number>; readers: number }>();

  async function readPart(key: string, offset: number, length: number): Promise<Uint8Array> {
    const opened = shared.getOrInsertComputed(key, () => ({ file: byDescriptor.open(at(key), "r"), readers: 0 }));
    opened.readers += 1;
    try {
      return await readUpTo(await opened.file, length, offset);
    } finally {
      // The reader's next parts are asked for before the event loop turns.
      setImmediate(() => {
        if (--opened.readers > 0) return;
        shared.delete(key);
        // The file was only read, and a failure to open it has reached its readers.
        opened.file.then(byDescriptor.close).catch(() => {});
      });
    }
  }

  async function* walk(folder: string): AsyncGenerator<StoredObject> {
    const entries = (await ignoreNotFound(readdir(at(folder), { withFileTypes: true }))) ?? [];
    for (const entry of entries.sort((a, b) => (a.name < b.name ? -1 : 1))) {
      const key = folder === "" ? entry.name : `${folder}/${entry.name}`;
      if (entry.isDirectory()) yield* walk(key);
      else if (entry.isFile() && !key.endsWith(partialSuffix)) {
        const found = await ignoreNotFound(stat(at(key)));
        if (found) yield { key, size: found.size, modified: found.mtimeMs };
      }
    }
  }

  return {
    name: `directory ${root}`,
    put: (key, bytes) => wrapErrors(write(key, bytes)),
    get,
    getPart: (key, offset, length) => wrapErrors(ignoreNotFound(readPart(key, offset, length))),
    create: (key, bytes) =>
      write(key, bytes, link).then(
        () => true,
        (error: unknown) => (errno(error) === "EEXIST" ? false : Promise.reject(toStoreError(error))),
      ),
    async *versions() {},
    async ensure(key, bytes) {
      const found = await get(key, bytes.length + 1);
      const isThere = found !== undefined && Buffer.compare(found, bytes) === 0;
      if (isThere) await wrapErrors(touch(at(key)));
      else await wrapErrors(write(key, bytes));
      return !isThere;
    },
    async retain(key, digest, size) {
      const bytes = await get(key, size + 1);
      return bytes !== undefined && sha256Hex(bytes) === digest;
    },
    list: (prefix) => wrapIteratorErrors(walk(prefix.replace(/\/$/, ""))),
    remove: async (key, before = Number.POSITIVE_INFINITY) => {
      const found = await wrapErrors(ignoreNotFound(stat(at(key))));
      if (found && found.mtimeMs > before) return { kind: "held", until: undefined };
      await wrapErrors(rm(at(key), { force: true }));
      // An audit trail gains such folders every minute. This fails while one has other files.
      if (dirname(key).endsWith(".p")) await rmdir(dirname(at(key))).catch(() => {});
      return { kind: "removed" };
    },
  };
}

/** Makes a file look new, because a reused chunk may be old and named by no manifest yet. */
async function touch(path: string): Promise<void> {
  const now = new Date();
  await utimes(path, now, now);
}

/** A statement reads thousands of small parts, and a `FileHandle` for each would cost more than reading it. */
const byDescriptor = {
  open: promisify(fs.open),
  stat: promisify(fs.fstat),
  close: promisify(fs.close),
};

/** Up to this many bytes are allocated without asking for the file's size. */
const smallReadBytes = 16 << 10;

async function readUpTo(file: number, maxBytes: number, offset: number): Promise<Uint8Array> {
  const left = maxBytes > smallReadBytes ? (await byDescriptor.stat(file)).size - offset : maxBytes;
  return readAt(file, offset, Math.max(0, Math.min(left, maxBytes)));
}

async function readFile(path: string, maxBytes: number): Promise<Uint8Array> {
  const file = await byDescriptor.open(path, "r");
  try {
    return await readUpTo(file, maxBytes, 0);
  } finally {
    await byDescriptor.close(file);
  }
}

async function ignoreNotFound<T>(work: Promise<T>): Promise<T | undefined> {
  try {
    return await work;
  } catch (error) {
    if (errno(error) === "ENOENT") return undefined;
    throw error;
  }
}

const wrapErrors = <T>(work: Promise<T>): Promise<T> => work.catch((error) => Promise.reject(toStoreError(error)));

async function* wrapIteratorErrors<T>(items: AsyncIterable<T>): AsyncGenerator<T> {
  try {
    yield* items;
  } catch (error) {
    throw toStoreError(error);
  }
}

/** Converts errors of the system; anything else is a bug and returned unchanged. */
function toStoreError(error: unknown): unknown {
  const code = errno(error);
  return code === undefined ? error : new StoreError(`the directory: ${code}`, { cause: error });
}

function errno(error: unknown): string | undefined {
  return error instanceof Error && "code" in error && typeof error.code === "string" ? error.code : undefined;
}
