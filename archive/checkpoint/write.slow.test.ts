import { once } from "node:events";
import { readdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { Code, ConnectError } from "@connectrpc/connect";
import * as fc from "fast-check";
import { beforeAll, describe, expect, test } from "vitest";
import { createTransferDeadline } from "../../lib/async/transfer-deadline.ts";
import { parseConfig } from "../../lib/service/config.ts";
import { sharedFolder } from "../../lib/testing/temporary-folder.ts";
import { StoreError } from "../../protocol/checkpoint/errors.ts";
import { chunkKey, encodeManifest, manifestKey, sha256Hex } from "../../protocol/checkpoint/manifest.ts";
import type { RunOutcome } from "../../protocol/checkpoint/pod-termination-message.ts";
import { openDirectoryStore } from "../stores/directory-store.ts";
import type { ObjectStore } from "../stores/object-store.ts";
import { runBackup } from "./backup-run.ts";
import { checkpointProgram } from "./config.ts";
import { restoreChain } from "./restore.ts";
import { rehearseRestore } from "./restore-rehearsal.ts";
import {
  type RecordedCheckpoint,
  recordCheckpoint,
  recordedSource,
  writeParts,
} from "./testing/recorded-checkpoint.ts";
import type { RestoreTarget, Source, SourcePart } from "./validator-checkpoint-reader.ts";
import { openManifest } from "./verify.ts";
import type { WrittenCheckpoint } from "./write.ts";

let recorded: RecordedCheckpoint;
const root = sharedFolder();
let folders = 0;
const folder = () => join(root, String(folders++));

beforeAll(async () => {
  recorded = await recordCheckpoint();
});

async function write(parts: readonly SourcePart[], directory = folder(), chainId = recorded.chainId, notBelow = 0) {
  const store = openDirectoryStore(directory);
  const result = await writeParts(parts, folder(), { store, chainId, notBelow });
  return { result, store, directory };
}

async function writeRecorded(): Promise<{ readonly result: WrittenCheckpoint; readonly directory: string }> {
  const { result, directory } = await write(recorded.parts);
  if (result.kind === "failed") throw new Error(`${result.reason}: ${result.message}`);
  return { result, directory };
}

async function verify(directory: string, key: string, expected: Parameters<typeof openManifest>[2] = {}) {
  const store = openDirectoryStore(directory);
  const opened = await openManifest(store, key, { chainId: recorded.chainId, ...expected });
  if (opened.kind === "failed") return opened;
  return rehearseRestore({ store, opened, scratch: folder(), onProgress: () => {} });
}

describe("writing", () => {
  test("the lock that the state demands reaches every chunk, and a volume gets no manifest", async () => {
    const backupLock = { mode: "Compliance", days: 35 } as const;
    const { parts, chainId } = await recordCheckpoint({ messages: 2, controls: { backupLock } });
    const directory = folder();
    await expect(write(parts, directory, chainId)).rejects.toMatchObject({ reason: "NotLocked" });
    expect(await readdir(directory)).toEqual(["chunks"]);

    const volume = openDirectoryStore(directory);
    const locks = new Map<string, unknown>();
    const lockedAtLeast: ObjectStore["lockedAtLeast"] = (lock) => ({
      ...volume,
      retain(key, ...content) {
        locks.set(key, lock);
        return volume.retain(key, ...content);
      },
    });
    await writeParts(parts, folder(), { store: { ...volume, lockedAtLeast }, chainId, notBelow: 0 });
    expect(locks).toEqual(new Map(await Array.fromAsync(volume.list(""), ({ key }) => [key, backupLock] as const)));
  });

  test("a validator's checkpoint is written, read back, restored and replayed to a certified root", async () => {
    const { result, directory } = await writeRecorded();
    expect(result.manifest).toMatchObject({ chainId: recorded.chainId, epoch: 1 });
    expect(result.manifest.handovers).toHaveLength(1);
    const rehearsed = await verify(directory, result.key);
    expect(rehearsed).toMatchObject({ kind: "rehearsed", replayedTo: result.manifest.replay.to });
    expect(result.manifest.replay.to).toBeGreaterThanOrEqual(result.manifest.height + 4);
  });

  test("a second run writes nothing twice", async () => {
    const { result, directory } = await writeRecorded();
    const again = await write(recorded.parts, directory);
    const { key, digest, chunks } = result;
    expect(again.result).toMatchObject({ kind: "written", key, digest, reused: chunks });
  });

  test("a chunk that was overwritten with other bytes of the same size is rewritten", async () => {
    const { result, directory } = await writeRecorded();
    const path = join(directory, chunkKey(result.manifest.state[0]!.digest));
    const bytes = await readFile(path);
    await writeFile(path, Buffer.alloc(bytes.length));
    const again = await write(recorded.parts, directory);
    expect(again.result).toMatchObject({ kind: "written", reused: result.chunks - 1 });
    expect(await readFile(path)).toEqual(bytes);
  });

  test("an interruption at any part leaves no manifest, and the next attempt resumes", async () => {
    const { result: whole } = await writeRecorded();
    for (const at of [1, 2, Math.floor(recorded.parts.length / 2), recorded.parts.length - 1]) {
      const broken = { kind: "failed", reason: "NoSource", message: "gone" } as const;
      const { result, directory } = await write([...recorded.parts.slice(0, at), broken]);
      expect(result).toEqual(broken);
      expect(await readdir(directory).catch(() => [])).not.toContain("manifests");
      const next = await write(recorded.parts, directory);
      expect(next.result).toMatchObject({ kind: "written", digest: whole.digest });
    }
  });

  test("rejects a checkpoint of another chain, and a stale one", async () => {
    expect((await write(recorded.parts, folder(), "ab".repeat(32))).result).toMatchObject({ reason: "AnotherChain" });
    expect((await write(recorded.parts, folder(), recorded.chainId, 1_000_000)).result).toMatchObject({
      reason: "Stale",
    });
  });

  test("no manifest is written when a validator alters a byte", async () => {
    const at = recorded.parts.findIndex(({ kind }) => kind === "state");
    const changed = recorded.parts.map((part, i) => (i === at && part.kind === "state" ? flipped(part) : part));
    expect((await write(changed)).result).toMatchObject({ kind: "failed", reason: "Forged" });
  });
});

const flipped = (part: Extract<SourcePart, { kind: "batch" | "state" | "ids" }>): SourcePart => {
  const content = part.content.slice();
  content[content.length >> 1]! ^= 1;
  return { ...part, content };
};

describe("reading", () => {
  test("a flipped byte anywhere is refused: in the manifest and in every chunk", async () => {
    const { result, directory } = await writeRecorded();
    const files = (await readdir(directory, { recursive: true, withFileTypes: true }))
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name));
    await fc.assert(
      fc.property(
        fc.nat(files.length - 1),
        fc.double({ min: 0, max: 0.999, noNaN: true }),
        fc.nat(7),
        async (file, where, bit) => {
          const path = files[file]!;
          const bytes = await readFile(path);
          const changed = Buffer.from(bytes);
          changed[Math.floor(where * bytes.length)]! ^= 1 << bit;
          await writeFile(path, changed);
          const outcome = await verify(directory, result.key);
          await writeFile(path, bytes);
          expect(outcome.kind).toBe("failed");
        },
      ),
      { numRuns: 10 },
    );
    expect(await verify(directory, result.key)).toMatchObject({ kind: "rehearsed" });
  });

  test("a changed state is corrupted, or forged if its digests were changed to match", async () => {
    const { result, directory } = await writeRecorded();
    const { key, manifest } = result;
    const path = join(directory, chunkKey(manifest.state.at(-1)!.digest));
    const bytes = await readFile(path);
    bytes[bytes.length - 48]! ^= 1;
    await writeFile(path, bytes);
    expect(await verify(directory, key)).toMatchObject({ reason: "Corrupted" });

    const store = openDirectoryStore(directory);
    const chunk = { digest: sha256Hex(bytes), size: bytes.length };
    await store.put(chunkKey(chunk.digest), bytes);
    await store.put(key, encodeManifest({ ...manifest, state: manifest.state.with(-1, chunk) }));
    expect(await verify(directory, key)).toMatchObject({ reason: "Forged" });
  });

  test("a stored checkpoint that is too old, or of another chain, is refused", async () => {
    const { result, directory } = await writeRecorded();
    const { key, manifest } = result;
    expect(await verify(directory, key, { height: manifest.height + 1 })).toMatchObject({ reason: "Stale" });
    expect(await verify(directory, key, { chainId: "ab".repeat(32) })).toMatchObject({ reason: "AnotherChain" });
  });

  test("a chunk that ends too soon, or is gone, is truncated", async () => {
    const { result, directory } = await writeRecorded();
    const path = join(directory, chunkKey(result.manifest.state[0]!.digest));
    const bytes = await readFile(path);
    await writeFile(path, bytes.subarray(0, bytes.length - 1));
    expect(await verify(directory, result.key)).toMatchObject({ reason: "Truncated" });
    await rm(path);
    expect(await verify(directory, result.key)).toMatchObject({ reason: "Truncated" });
  });
});

/** Returns the options of a run with these settings. */
async function runOptions(store: ObjectStore, settings: object) {
  const paths = { destination: { directory: root }, scratch: folder() };
  return {
    config: parseConfig(checkpointProgram, { chainId: recorded.chainId, ...paths, ...settings }),
    store,
    sources: [recordedSource(recorded.parts)],
    trailSources: [],
    members: [],
    archives: [],
    now: Date.now,
    onProgress: () => {},
    onProblem: () => {},
    signal: new AbortController().signal,
  };
}

test("a checkpoint can be restored after another run for its height replaced the manifest", async () => {
  const { result, directory } = await writeRecorded();
  const { key, digest, manifest } = result;
  const { height, stateRoot } = manifest;
  const store = openDirectoryStore(directory);
  await store.put(key, encodeManifest({ ...manifest, time: manifest.time + 1 }));
  const asked = { manifest: key, manifestDigest: digest, restore: { height, stateRoot, recovery: "{}" } };
  expect(await restoreChain(await runOptions(store, asked))).toEqual({});
});

test("lowering the retention frees space for a checkpoint on a full volume", async () => {
  const { result, directory } = await writeRecorded();
  const old = { ...result.manifest, height: 1 };
  const store = openDirectoryStore(directory);
  await store.put(manifestKey(old), encodeManifest(old));
  const full: ObjectStore = {
    ...store,
    async ensure(key, bytes) {
      if (await store.get(manifestKey(old), 1)) throw new StoreError("the directory: ENOSPC");
      return store.ensure(key, bytes);
    },
  };
  const run = (retention: number) => runOptions(full, { retention, verify: false }).then(runBackup);
  for (const retention of [2, 2, 1]) await expect(run(retention)).rejects.toThrow("ENOSPC");
  expect(await run(1)).toMatchObject({ written: { height: result.manifest.height } });
});

test("a killed run leaves its partial outcome, so that a good checkpoint counts", async () => {
  const left: RunOutcome[] = [];
  const run = await runOptions(openDirectoryStore(folder()), { replay: 1, retention: 1 });
  const { written, verification, archived } = await runBackup({ ...run, onStep: (outcome) => left.push(outcome) });
  const killed = (work: string) => ({ reason: "RunFailed", message: `The run was killed while it ${work}.` });
  expect(verification).toBeDefined();
  expect(left).toEqual([
    { written, failure: killed("restored the checkpoint") },
    { written, verification, failure: killed("stored the audit trails") },
    { written, verification, archived, failure: killed("removed old checkpoints") },
  ]);
});

async function prepareRestore() {
  const { result, directory } = await writeRecorded();
  const written = { height: result.manifest.height, stateRoot: result.manifest.stateRoot };
  return {
    run: await runOptions(openDirectoryStore(directory), {
      manifest: result.key,
      restore: { ...written, recovery: "{}" },
    }),
  };
}

test("a member that restarts while it gets a restored state gets it from the beginning", async () => {
  const { run } = await prepareRestore();
  const given: number[] = [];
  const member: RestoreTarget = {
    name: "seat-0",
    getPhase: async () => "restoring",
    async provideState(index) {
      given.push(index);
      // The parts before the second were lost with the first process.
      if (given.length === 2) throw new ConnectError("part 1 came where 0 belongs", Code.FailedPrecondition);
    },
  };
  expect(await restoreChain({ ...run, members: [member] })).toEqual({});
  expect(given.slice(0, 4)).toEqual([0, 1, 0, 1]);
});

test("every member gets its whole state, however long that takes", async () => {
  const { run } = await prepareRestore();
  const config = { ...run.config, timeout: 1 };
  const members = ["seat-0", "seat-1"].map(
    (name): RestoreTarget => ({
      name,
      getPhase: async () => "restoring",
      async provideState(index, _, signal) {
        // This timeout starts later than the run's, and is as long.
        if (index === 0) await once(createTransferDeadline(config.timeout).signal, "abort");
        signal.throwIfAborted();
      },
    }),
  );
  expect(await restoreChain({ ...run, config, members })).toEqual({});
});

test("a store outage does not abort a restore that has read its state", async () => {
  const { run } = await prepareRestore();
  let asked = 0;
  const store: ObjectStore = {
    ...run.store,
    async get(key, maxBytes) {
      if (asked === 1) throw new StoreError("the store is away");
      return run.store.get(key, maxBytes);
    },
  };
  const getPhase = async () => {
    asked += 1;
    return "restoring" as const;
  };
  const members = [{ name: "seat-0", getPhase, provideState: async () => {} }];
  expect(await restoreChain({ ...run, store, members })).toEqual({});
  expect(asked).toBe(1);
});

test("chunks are written and read back with bounded concurrency", async () => {
  const store = openDirectoryStore(folder());
  const peak = { ensure: 0, retain: 0 };
  const busy = { ensure: 0, retain: 0 };
  async function count<Value>(call: keyof typeof busy, work: () => Promise<Value>): Promise<Value> {
    busy[call] += 1;
    peak[call] = Math.max(peak[call], busy[call]);
    return work().finally(() => {
      busy[call] -= 1;
    });
  }
  const counted: ObjectStore = {
    ...store,
    ensure: (key, bytes) => count("ensure", () => store.ensure(key, bytes)),
    retain: (key, digest, size) => count("retain", () => store.retain(key, digest, size)),
  };
  expect(await runBackup(await runOptions(counted, { verify: false }))).toMatchObject({
    written: { chainId: recorded.chainId },
  });
  for (const each of Object.values(peak)) {
    expect(each).toBeGreaterThan(1);
    expect(each).toBeLessThanOrEqual(8);
  }
});

test("an unresponsive validator does not prevent trying the others", async () => {
  const silent: Source = {
    name: "silent",
    async *read(_, signal) {
      if (!signal.aborted) await once(signal, "abort");
      yield { kind: "failed", reason: "NoSource", message: "it gave nothing" };
    },
  };
  const run = await runOptions(openDirectoryStore(folder()), { verify: false, timeout: 1_000 });
  expect(await runBackup({ ...run, sources: [silent, ...run.sources] })).toMatchObject({
    written: { chainId: recorded.chainId },
  });
});
