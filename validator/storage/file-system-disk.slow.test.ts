import { spawn } from "node:child_process";
import { renameSync, statSync } from "node:fs";
import path from "node:path";
import { beforeEach, expect, test } from "vitest";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { epoch, view, zeroDigest } from "../../protocol/consensus/types.ts";
import { createNodeDisk } from "./file-system-disk.ts";
import { openIdentity } from "./identity-key-store.ts";
import { openStore } from "./store.ts";
import { digestOf, unwrapStore } from "./testing.ts";
import { watchVolume } from "./volume-loss-detector.ts";

let folder = "";
beforeEach(() => {
  folder = temporaryFolder();
});

const ballot = (n: number) =>
  ({ kind: "ballot", ballot: { kind: "nullify", epoch: epoch(0), view: view(n), block: zeroDigest } }) as const;

/** Persists ballots 1, 2, 3, … with batches between, and prints each ballot's number once it is durable. */
const worker = `
  import { createNodeDisk } from ${JSON.stringify(new URL("./file-system-disk.ts", import.meta.url).href)};
  import { openStore } from ${JSON.stringify(new URL("./store.ts", import.meta.url).href)};
  const directory = process.argv[1];
  const from = Number(process.argv[2]);
  const opening = await openStore(createNodeDisk(directory), directory, { segmentBytes: 1 << 20 });
  if (opening.kind !== "ok") throw new Error(JSON.stringify(opening.fault));
  const bytes = new Uint8Array(65536).fill(3);
  for (let n = from; ; n++) {
    const digest = n.toString(16).padStart(64, "0");
    await opening.store.persist([
      { kind: "ballot", ballot: { kind: "nullify", epoch: 0, view: n, block: digest } },
      { kind: "batch", digest, bytes },
    ]);
    process.stdout.write(n + "\\n");
  }
`;

test("kill -9 in the middle of writing loses nothing that was durable", async () => {
  let promised = 0;
  for (let life = 0; life < 3; life++) {
    const child = spawn(process.execPath, ["--input-type=module", "-e", worker, folder, String(promised + 1)], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    const enough = promised + 25;
    let seen = "";
    for await (const chunk of child.stdout) {
      seen += String(chunk);
      const lines = seen.trimEnd().split("\n");
      promised = Number(lines.slice(seen.endsWith("\n") ? -1 : -2)[0]);
      if (promised >= enough) child.kill("SIGKILL");
    }
    const store = unwrapStore(await openStore(createNodeDisk(folder), folder));
    const views = store.recovered.ballots.map((b) => b.view as number);
    // The last ballot may have become durable without being reported.
    expect(views.slice(0, promised)).toEqual(Array.from({ length: promised }, (_, i) => i + 1));
    expect(views.length).toBeLessThanOrEqual(promised + 1);
    for (const b of store.recovered.ballots) expect((await store.batch(b.block))?.length).toBe(65_536);
    promised = views.length;
    await store.close();
  }
});

test("secrets are files that only their owner reads", async () => {
  const disk = createNodeDisk(folder);
  await openIdentity(disk, folder);
  await unwrapStore(await openStore(disk, folder)).close();
  for (const name of ["identity/bls.key", "identity/peer.key", "vault.key"]) {
    expect(statSync(path.join(folder, name)).mode & 0o777, name).toBe(0o600);
  }
});

test("a log moved away under the process is noticed by the next commit and by the watch", async () => {
  const store = unwrapStore(await openStore(createNodeDisk(folder), folder));
  await store.persist([ballot(1)]);
  let tick: () => void = () => {};
  const faults: string[] = [];
  const clock = {
    after: (_: number, call: () => void) => {
      tick = call;
      return () => {};
    },
  };
  watchVolume(store, clock, 1_000, (fault) => faults.push(fault.kind));
  tick();
  expect(faults).toEqual([]);
  renameSync(path.join(folder, "log"), path.join(folder, "elsewhere"));
  await expect(store.persist([ballot(2)])).rejects.toMatchObject({ fault: { kind: "missing" } });
  tick();
  expect(faults).toEqual(["missing"]);
  await store.close();
});

test("a big batch of many pieces is written whole", async () => {
  const disk = createNodeDisk(folder);
  const store = unwrapStore(await openStore(disk, folder));
  const batches = Array.from({ length: 700 }, (_, i) => ({
    kind: "batch" as const,
    digest: digestOf(`${i}`),
    bytes: new Uint8Array(1 + i * 3).fill(i),
  }));
  await Promise.all(batches.map((entry) => store.persist([entry])));
  for (const { digest, bytes } of batches) expect(Buffer.from((await store.batch(digest))!).equals(bytes)).toBe(true);
  await store.close();
  const again = unwrapStore(await openStore(disk, folder));
  expect(again.recovered.batches).toEqual(batches.map(({ digest }) => digest));
  await again.close();
});
