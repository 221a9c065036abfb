import assert from "node:assert/strict";
import { expect, onTestFinished, test } from "vitest";
import { parseConfig } from "../../lib/service/config.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { decodeFinalBlocks, encodeFinalBlocks } from "../../protocol/ledger/proofs/final-blocks.ts";
import { encodeHandover } from "../../protocol/ledger/proofs/settlement-proof-codec.ts";
import { type History, rotateAllSeats, startHistory } from "../../validator/driver/testing/retired-keys.ts";
import { awaitResult } from "../../validator/driver/testing/swarm-helpers.ts";
import { scriptedHost, scriptedServices, startTestServer } from "../../validator/rpc/testing/servers.ts";
import { createBlobReader, createPack } from "../archiver/blobs.ts";
import { openKeyDirectory } from "../archiver/destination.ts";
import { archiveFolder, openHeads } from "../archiver/head.ts";
import { readHandovers } from "../archiver/snapshot.ts";
import { runArchiver, settingsFor } from "../archiver/testing/archive-fixture.ts";
import { openDirectoryStore } from "../stores/directory-store.ts";
import type { ObjectStore } from "../stores/object-store.ts";
import { checkpointProgram } from "./config.ts";
import { findRestorePoint } from "./replay.ts";
import { toSourcePart, writeParts } from "./testing/recorded-checkpoint.ts";

/** Returns the checkpoint's height. */
async function storeCheckpoint({ swarm, services }: History, store: ObjectStore): Promise<number> {
  async function read() {
    const backup = await services().backup({ height: undefined, replay: 1 }, new AbortController().signal);
    assert(backup.kind !== "none");
    return Array.fromAsync(backup.parts, (part) => toSourcePart(part));
  }
  const parts = await awaitResult(swarm, read(), 60_000);
  const written = await writeParts(parts, temporaryFolder(), { store, chainId: swarm.chain.chainId, notBelow: 0 });
  assert(written.kind === "written");
  return written.manifest.height;
}

/** Serves the whole chain as one range, with only its last certificate. Returns the URL. */
async function serveWithLastCertificate({ swarm, services }: History): Promise<string> {
  const query = { first: 1, fromEpoch: 0, knownDirectory: new Uint8Array(0), withFinalBlocks: true };
  const range = await awaitResult(swarm, services().blockRange(query));
  assert(range && "finalBlocks" in range);
  const blocks = decodeFinalBlocks(range.finalBlocks!)!;
  const finalBlocks = encodeFinalBlocks([...blocks.slice(0, -1).map(({ block }) => ({ block })), blocks.at(-1)!]);
  const { url, rpc } = await startTestServer(
    scriptedHost({
      ...scriptedServices().services,
      blockRange: async ({ first }) => (first === 1 ? { ...range, finalBlocks } : undefined),
    }),
  );
  onTestFinished(rpc.close);
  return url;
}

test("a replay follows new keys in all seats without the certificates between, but only by genuine handovers", async () => {
  const history = await startHistory([0, 1, 2, 3, 4, 5, 6, 7], 1, { parameters: { checkpointInterval: 8 } });
  const { genesis, chainId } = history.swarm.chain;
  const folder = temporaryFolder();
  const store = openDirectoryStore(folder);
  await history.passBlocks(12);
  const start = await storeCheckpoint(history, store);
  await rotateAllSeats(history);
  const archiver = await runArchiver(settingsFor(genesis, [await serveWithLastCertificate(history)], folder));
  const top = await archiver.sync();
  await archiver.stop();
  expect(top).toBeGreaterThan(start);

  async function replay() {
    const settings = { chainId, destination: { directory: folder }, scratch: temporaryFolder() };
    const config = parseConfig(checkpointProgram, settings);
    return (await findRestorePoint({ config, store, archives: [store], signal: new AbortController().signal })).reached;
  }
  expect(await replay()).toMatchObject({ height: top, problems: "" });

  const heads = openHeads(store, openKeyDirectory(folder));
  const head = (await heads.load(chainId))!;
  const genuine = await readHandovers({ blobs: createBlobReader(store), head });
  const forged = genuine.map((each) => ({
    ...each,
    finalization: { ...each.finalization, signers: each.finalization.signers.slice(1) },
  }));
  const pack = createPack(`${archiveFolder(chainId)}/chain/forged`);
  const handovers = pack.addJson(forged.map((each) => toHex(encodeHandover(each))));
  await pack.write(store);
  await heads.commit(chainId, { ...head, handovers, sequence: head.sequence + 1 });
  expect(await replay()).toMatchObject({ height: start, problems: expect.stringContaining("no certificate") });
});
