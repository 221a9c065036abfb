/** Submits block ranges to the chaincode, which verifies and books them itself (docs/integration/fabric.md). */

import { create, toBinary } from "@bufbuild/protobuf";
import { GetBlockRangeResponseSchema } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { Cursor } from "../cursor.ts";
import { positionOf } from "../journal.ts";
import { CursorMovedError, type Sink } from "../sink.ts";
import { type FabricBooks, readCursor } from "./chaincode/api.ts";
import { connectFabric, type FabricClient } from "./client.ts";
import type { FabricConfig } from "./config.ts";
import { createPeers } from "./peers.ts";

async function fetchBooks({ books, query }: FabricClient) {
  const held = await books();
  return { entries: held.entries, cursor: await readCursor(held, (page) => query("Accounts", String(page))) };
}

/** Only later books show another writer. Earlier ones show a peer that is behind. */
function isLater(held: FabricBooks["cursor"], own: Cursor | undefined): boolean {
  if (!held || !own) return held !== undefined;
  return held.chainId === own.chainId ? held.height > own.height : held.genesisTime > own.genesisTime;
}

/** Returns the sink for a channel. The balances in its cursors are all 0, because only the chaincode needs them. */
export function createFabricSink(config: FabricConfig, connect = connectFabric): Sink {
  const peers = createPeers(config, connect);
  return {
    async open() {
      // A peer that is far behind would ask for pruned blocks. Reversals lower the height, but they add entries.
      const { cursor } = await peers.ask(fetchBooks, (one, other) =>
        one.entries === other.entries ? isLater(one.cursor, other.cursor) : one.entries > other.entries,
      );
      return cursor;
    },
    commit({ before, after, response: { range, handovers, balances } }) {
      // Needless handovers are not verified, so a source could pad them until no peer takes the proposal.
      const needed = after.trusted.set.epoch === (before?.trusted.set.epoch ?? 0) ? [] : [...handovers];
      const response = { range, handovers: needed, ...(balances && { balances }) };
      const bytes = toBinary(GetBlockRangeResponseSchema, create(GetBlockRangeResponseSchema, response));
      return peers.repeat(async (client, { isRepeat, isInDoubt }) => {
        const { cursor } = isRepeat ? await client.books() : {};
        if (!isLater(cursor, before)) return client.append(positionOf(before), bytes);
        if (!isInDoubt || positionOf(cursor) !== positionOf(after))
          throw new CursorMovedError(`another exporter has moved the books to ${positionOf(cursor)}`);
      });
    },
    async reverse({ to }) {
      for (;;) {
        const reversed = await peers.repeat(async (client) => {
          const { cursor } = await fetchBooks(client);
          if (cursor?.chainId === to.chainId) return cursor;
          // One transaction reverses only so many blocks.
          await client.submit("Restore", positionOf(cursor), to.chainId);
          return undefined;
        });
        if (reversed) return reversed;
      }
    },
    close: async () => peers.close(),
  };
}
