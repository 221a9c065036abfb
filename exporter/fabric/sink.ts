/** Submits block ranges to the chaincode, which verifies and books them itself (docs/integration/fabric.md). */

import { hash } from "node:crypto";
import { create, toBinary } from "@bufbuild/protobuf";
import { GetBlockRangeResponseSchema } from "../../protocol/proto/validator/v1/validator_pb.js";
import { positionOf } from "../journal.ts";
import type { Sink } from "../sink.ts";
import { partBytes } from "./chaincode/api.ts";
import { connectFabric, type FabricClient } from "./client.ts";
import type { FabricConfig } from "./config.ts";

export function createFabricSink(config: FabricConfig, connect = connectFabric): Sink {
  let client: FabricClient | undefined;
  return {
    async open() {
      client = connect(config);
      return (await client.books()).cursor;
    },
    async commit({ before, after, response: { range, handovers, balances } }) {
      // Needless handovers are not verified, so a source could fill the channel's blocks with them.
      const needed = after.trusted.set.epoch === (before?.trusted.set.epoch ?? 0) ? [] : [...handovers];
      const { submit } = client!;
      const position = positionOf(before);
      const bytes = toBinary(
        GetBlockRangeResponseSchema,
        create(GetBlockRangeResponseSchema, { range, handovers: needed, ...(balances && { balances }) }),
      );
      const parts = Math.ceil(bytes.length / partBytes);
      if (parts <= 1) return submit("Append", position, bytes);
      // Only whole blocks can be verified, and one may exceed a transaction.
      for (let i = 0; i < parts; i++)
        await submit("Stage", position, String(i), bytes.subarray(i * partBytes, (i + 1) * partBytes));
      await submit("AppendStaged", position, String(parts), hash("sha256", bytes));
    },
    async reverse({ before, to }) {
      let cursor = before;
      while (cursor.chainId !== to.chainId) {
        await client!.submit("Restore", positionOf(cursor), to.chainId);
        cursor = (await client!.books()).cursor!;
      }
      return cursor;
    },
    close: async () => client?.close(),
  };
}
