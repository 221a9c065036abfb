/**
 * Tries a store as archivers and checkpoints will use it, for `swarm preflight`. It touches only its own objects under
 * `preflight/`, which no other program reads, and locks one for seconds instead of years so that it can delete it.
 */
import { randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import type { z } from "zod";
import { StoreError } from "../../protocol/checkpoint/errors.ts";
import { type destinationSchema, openDestination } from "./destination.ts";
import { type ObjectStore, writeAndVerify } from "./object-store.ts";

interface Trial {
  readonly destination: z.output<typeof destinationSchema>;
  /** Key of an object to read. With it nothing is written, as in a restore. */
  readonly manifest?: string | undefined;
}

const lockSeconds = 5;
const pauseMs = 1_000;
const content = Buffer.from("Written by swarm preflight. It may be deleted.\n");

/** Rejects with a `StoreError` that names the first fault. */
export async function tryStore({ destination, manifest }: Trial, signal: AbortSignal): Promise<void> {
  const { s3 } = destination;
  const open = (objectLock: NonNullable<typeof s3>["objectLock"]) =>
    openDestination({ destination: s3 ? { s3: { ...s3, objectLock } } : destination }, signal);
  const store = open(undefined);
  await reach(store);
  if (manifest !== undefined) {
    if (!(await store.get(manifest, 1))) throw new StoreError(`${store.name} has no ${manifest}`);
    return;
  }
  if (await store.locksByDefault?.())
    throw new StoreError(
      `${store.name} has a default retention, so nothing was written. Remove it: the swarm locks what must stay, and must be able to delete the rest`,
    );
  await withObject(store, 0, (key) => tryUnlocked(store, key));
  if (!s3?.objectLock) return;
  const locked = open({ ...s3.objectLock, days: lockSeconds / 86_400 });
  await withObject(store, 3 * lockSeconds, (key) => writeAndVerify(locked, key, content));
}

/** A NetworkPolicy admits a new pod only after a moment, so the first failures do not count. */
async function reach(store: ObjectStore): Promise<void> {
  const list = () => store.list("preflight/")[Symbol.asyncIterator]().next();
  const again = () => delay(2 * pauseMs).then(list);
  await list().catch(again).catch(again);
}

async function tryUnlocked(store: ObjectStore, key: string): Promise<void> {
  await store.create(key, content);
  if (await store.create(key, content))
    throw new StoreError(`${store.name} ignores conditional writes (If-None-Match), so it would overwrite objects`);
  const part = await store.getPart(key, 1, 2);
  if (!part || !content.subarray(1, 3).equals(part))
    throw new StoreError(`${store.name} does not answer a ranged read with the bytes that were written`);
}

/** Calls `use` with a new key, and deletes its object afterwards. `pauses`: how often to wait for a lock to end. */
async function withObject(store: ObjectStore, pauses: number, use: (key: string) => Promise<void>): Promise<void> {
  const key = `preflight/${randomUUID()}`;
  async function remove(): Promise<void> {
    for (let left = pauses; (await store.remove(key)).kind === "held"; left--) {
      if (left === 0)
        throw new StoreError(
          `${store.name} does not delete ${key}, which is harmless in itself. Do the credentials have the permission s3:DeleteObjectVersion, and is the bucket without a default retention?`,
        );
      await delay(pauseMs);
    }
  }
  await use(key).catch(async (error: unknown) => {
    // The first fault says more than one in cleaning up after it.
    await remove().catch(() => {});
    throw error;
  });
  await remove();
}
