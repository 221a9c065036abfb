/** Submits block ranges to the chaincode, which verifies and books them itself (docs/integration/fabric.md). */

import { hash } from "node:crypto";
import { create, toBinary } from "@bufbuild/protobuf";
import { GetBlockRangeResponseSchema } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { Cursor } from "../cursor.ts";
import { positionOf } from "../journal.ts";
import { type Commit, CursorMovedError, type Sink } from "../sink.ts";
import { type FabricBooks, partBytes, readCursor } from "./chaincode/api.ts";
import { connectFabric, type FabricClient } from "./client.ts";
import type { FabricConfig } from "./config.ts";
import { createPeers } from "./peers.ts";

async function fetchBooks({ books, query }: FabricClient) {
  const held = await books();
  return { entries: held.entries, cursor: await readCursor(held, (page) => query("Accounts", String(page))) };
}

function encodeRange({ before, after, response: { range, handovers, balances } }: Commit): Uint8Array {
  // Needless handovers are not verified, so a source could fill the channel's blocks with them.
  const needed = after.trusted.set.epoch === (before?.trusted.set.epoch ?? 0) ? [] : [...handovers];
  const response = { range, handovers: needed, ...(balances && { balances }) };
  return toBinary(GetBlockRangeResponseSchema, create(GetBlockRangeResponseSchema, response));
}

/** Only later books show another writer. Earlier ones show a peer that is behind. */
function isLater(held: FabricBooks["cursor"], own: Cursor | undefined): boolean {
  if (!held || !own) return held !== undefined;
  return held.chainId === own.chainId ? held.height > own.height : held.genesisTime > own.genesisTime;
}

/**
 * Returns a function that appends a range which exceeds a transaction: only whole blocks can be verified. Fabric keeps
 * each staged part for ever, so no call stages one that the channel has, whoever staged it.
 */
function createStaging(position: string, bytes: Uint8Array) {
  const parts = Array.from({ length: Math.ceil(bytes.length / partBytes) }, (_, at) =>
    bytes.subarray(at * partBytes, (at + 1) * partBytes),
  );
  const digests = parts.map((part) => hash("sha256", part));
  const count = String(parts.length);
  const staged = new Set<number>();
  return async ({ query, submit }: FabricClient): Promise<void> => {
    const held = await query<readonly string[]>("Staged", count);
    const isReplaced = (at: number) => held[at] !== "" && held[at] !== digests[at];
    if (staged.values().some(isReplaced)) throw new CursorMovedError("another exporter is staging another range");
    for (const [at, part] of parts.entries()) {
      if (!staged.has(at) && held[at] !== digests[at]) await submit("Stage", position, String(at), part);
      staged.add(at);
    }
    await submit("AppendStaged", position, count, hash("sha256", bytes));
  };
}

/**
 * Returns a function that gives a large commit the range with which its blocks were first offered. Each answer of a source
 * has a newer proof, so a large range that the channel keeps refusing would stage some megabytes with every attempt.
 */
function createRangeMemory() {
  let last: { readonly blocks: string; readonly range: Uint8Array } | undefined;
  return (commit: Commit): Commit => {
    const { before, after, response } = commit;
    if (response.range.length <= partBytes) return commit;
    const blocks = [positionOf(before), positionOf(after), after.trusted.set.epoch].join();
    if (last?.blocks !== blocks) last = { blocks, range: response.range };
    return { ...commit, response: { ...response, range: last.range } };
  };
}

/** Its cursors have no balances, because only the chaincode needs those. */
export function createFabricSink(config: FabricConfig, connect = connectFabric): Sink {
  const peers = createPeers(config, connect);
  const withFirstRange = createRangeMemory();
  return {
    async open() {
      // A peer that is far behind would ask for pruned blocks. Reversals lower the height, but they add entries.
      const { cursor } = await peers.ask(fetchBooks, (one, other) =>
        one.entries === other.entries ? isLater(one.cursor, other.cursor) : one.entries > other.entries,
      );
      return cursor;
    },
    commit(commit) {
      const position = positionOf(commit.before);
      const bytes = encodeRange(withFirstRange(commit));
      const append =
        bytes.length > partBytes
          ? createStaging(position, bytes)
          : (client: FabricClient) => client.submit("Append", position, bytes);
      return peers.repeat(async (client, { isRepeat, isInDoubt }) => {
        const { cursor } = isRepeat ? await client.books() : {};
        if (!isLater(cursor, commit.before)) return append(client);
        if (!isInDoubt || positionOf(cursor) !== positionOf(commit.after))
          throw new CursorMovedError(`another exporter has moved the books to ${positionOf(cursor)}`);
      });
    },
    reverse: ({ to }) =>
      peers.repeat(async (client) => {
        for (;;) {
          const { cursor } = await fetchBooks(client);
          if (cursor?.chainId !== to.chainId) await client.submit("Restore", positionOf(cursor), to.chainId);
          else return cursor;
        }
      }),
    close: async () => peers.close(),
  };
}
