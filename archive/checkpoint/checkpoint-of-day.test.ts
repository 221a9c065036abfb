/** Which days an auditor has to sign, from what is in the store. */
import { beforeAll, expect, test } from "vitest";
import { sharedFolder } from "../../lib/testing/temporary-folder.ts";
import { encodeManifest, manifestKey } from "../../protocol/checkpoint/manifest.ts";
import { openDirectoryStore } from "../stores/directory-store.ts";
import type { ObjectStore } from "../stores/object-store.ts";
import { dayKey, readSignedUntil } from "../trails/auditor-signed-days.ts";
import { findCheckpointOfDay } from "./checkpoint-of-day.ts";

const chainId = "ab".repeat(32);
const root = sharedFolder();
let store: ObjectStore;
beforeAll(async () => {
  store = openDirectoryStore(root);
  // A checkpoint every eight hours, none on the 4th.
  for (let height = 1; height <= 24; height++) if (height < 10 || height > 12) await addCheckpoint(height);
});

const dayMs = 86_400_000;
const december = (day: number) => Date.UTC(2026, 11, day);
const named = (height: number) => ({ chainId, height, stateRoot: "cd".repeat(32) });

async function addCheckpoint(height: number): Promise<void> {
  const chunk = { digest: "ef".repeat(32), size: 1 };
  const [header, certificate] = ["00".repeat(392), "00"];
  const time = december(1) + (height - 1) * (dayMs / 3);
  const replay = { to: height, blocks: [{ header, body: chunk, batches: [] }], certificate };
  const rest = { epoch: 0, time, header, certificate, body: chunk, genesis: chunk, handovers: [], state: [], ids: [] };
  await store.put(manifestKey(named(height)), encodeManifest({ ...named(height), ...rest, replay }));
}

const sign = (day: number, hasEnded = true) =>
  store.put(dayKey({ chainId, day: `2026-12-0${day}`, height: 7, hasEnded }), Buffer.from("signed"));

test("no later signature hides an unsigned day", async () => {
  expect(await readSignedUntil(store, chainId)).toBe(0);
  await sign(2);
  await sign(3, false);
  expect(await readSignedUntil(store, chainId)).toBe(december(3));
  await sign(5);
  expect(await readSignedUntil(store, chainId)).toBe(december(3));
  await sign(3);
  expect(await readSignedUntil(store, chainId)).toBe(december(4));
  await sign(4);
  expect(await readSignedUntil(store, chainId)).toBe(december(6));
});

test("a day has the balances of its last complete checkpoint", async () => {
  expect(await findCheckpointOfDay(store, chainId, december(4))).toBeUndefined();
  expect(await findCheckpointOfDay(store, chainId, december(7))).toBe(manifestKey(named(21)));
  await store.put(manifestKey(named(21)), Buffer.from("damaged"));
  expect(await findCheckpointOfDay(store, chainId, december(7))).toBe(manifestKey(named(20)));
});
