import { expect, test } from "vitest";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import type { Lock } from "../../protocol/ledger/state/institutions/locks.ts";
import { openDirectoryStore } from "./directory-store.ts";
import { withLeastLock } from "./least-lock.ts";
import { startBucket } from "./testing/fake-bucket.ts";

const bytes = Buffer.from("record");
const lockFor = (days: number) => ({ mode: "Governance", days }) as const;

test.each([
  [undefined, 30],
  [lockFor(1), 30],
  [lockFor(40), 40],
])("a bucket with the lock %j, where 30 days are demanded, locks for %i", async (objectLock, days) => {
  const { open, versions } = await startBucket();
  await withLeastLock(open({ objectLock }), () => lockFor(30)).put("key", bytes);
  expect(Math.round((versions[0]!.until - Date.now()) / 86_400_000)).toBe(days);
});

test("a volume takes no write while a lock is demanded, but can be read", async () => {
  let lock: Lock = null;
  const store = withLeastLock(openDirectoryStore(temporaryFolder()), () => lock);
  await store.put("key", bytes);
  lock = lockFor(30);
  for (const write of [store.put, store.create, store.ensure])
    await expect(write("other", bytes)).rejects.toMatchObject({ reason: "NotLocked" });
  expect(await store.get("key", 6)).toEqual(new Uint8Array(bytes));
});
