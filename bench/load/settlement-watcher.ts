/** Follows the validators' reports on settlement and finality. */
import { setTimeout as delay } from "node:timers/promises";
import { create, toBinary } from "@bufbuild/protobuf";
import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";
import { encodeEnvelope, transformSplitEnvelope } from "@connectrpc/connect/protocol";
import { connectValidator } from "../../client/connect.ts";
import { createSession } from "../../lib/net/http2-session.ts";
import { viewOf } from "../../protocol/codec/binary-reader-writer.ts";
import {
  MessageOutcomeSchema,
  SettledBlockSchema,
  SettlementService,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import type { SwarmTarget } from "./generator-ipc-messages.ts";
import { readNumber } from "./signed-message-builder.ts";

export interface WatchHandlers {
  /** Called when `validator` reports the message with this number. `rejected` of its payments did not settle. */
  readonly reported: (validator: number, number: number, height: number, rejected: number) => void;
  /** Called when every height up to this one is final at `settledBy` validators. */
  readonly final: (height: number) => void;
}

export interface Watch {
  readonly close: () => void;
}

const allInstitutions = 0xffff_ffff;
const maxMessageBytes = 2 ** 32 - 1;
/** Minimum interval of WatchStatus, and so the resolution of commit latencies. */
export const statusEveryMs = 20;

/** The streams start at the chain's first block, so nothing is missed, however late they open. */
export function startWatch(
  { urls, tls, settledBy, firstHeight = 1 }: SwarmTarget,
  finality: boolean,
  handlers: WatchHandlers,
): Watch {
  const closing = new AbortController();
  const { signal } = closing;
  const heights = urls.map(() => 0);
  let finalHeight = 0;

  const followSettlements = async (url: string, validator: number): Promise<void> => {
    const { parent, name, input } = SettlementService.method.watchSettlements;
    const headers = { "content-type": "application/connect+proto" };
    // Connects as a gateway does. Connect's default flow-control windows delay a busy swarm's reports by seconds.
    const session = createSession(url, () => tls ?? {});
    let from = firstHeight;
    while (!signal.aborted) {
      try {
        const stream = await session.request("POST", `/${parent.typeName}/${name}`, headers, { signal });
        const request = create(input, { fromHeight: BigInt(from), institution: allInstitutions });
        stream.end(encodeEnvelope(0, toBinary(input, request)));
        // Only the envelope that ends the stream has flags.
        for await (const { flags, data } of transformSplitEnvelope(maxMessageBytes)(stream))
          if (flags === 0) from = readBlock(data, validator, handlers) + 1;
      } catch {
        // The validator is gone for now.
      }
      await delay(50);
    }
  };

  const followFinality = async (url: string, validator: number): Promise<void> => {
    using connection = connectValidator(url, { tls: () => tls ?? {}, maxBytes: maxMessageBytes });
    while (!signal.aborted) {
      try {
        for await (const status of connection.admin.watchStatus({ intervalMs: statusEveryMs }, { signal })) {
          heights[validator] = Math.max(heights[validator] ?? 0, Number(status.finalizedHeight));
          const agreed = [...heights].sort((a, b) => b - a)[settledBy - 1] ?? 0;
          if (agreed <= finalHeight) continue;
          finalHeight = agreed;
          handlers.final(agreed);
        }
      } catch {
        await delay(50);
      }
    }
  };

  urls.forEach((url, validator) => {
    void followSettlements(url, validator);
    if (finality) void followFinality(url, validator);
  });
  return { close: () => closing.abort() };
}

const blockField = SettledBlockSchema.field;
const outcomeField = MessageOutcomeSchema.field;

/**
 * Reports the messages of an encoded `SettledBlock`, and returns its height. Decoding a busy swarm's entries into
 * protobuf objects would take a tenth of the cores that the validators need.
 */
export function readBlock(bytes: Uint8Array, validator: number, { reported }: Pick<WatchHandlers, "reported">): number {
  const reader = new BinaryReader(bytes);
  const view = viewOf(bytes);
  let height = 0;
  while (reader.pos < reader.len) {
    const [field, type] = reader.tag();
    if (field === blockField.height.number) height = Number(reader.uint64());
    else if (field === blockField.messages.number) readOutcome(reader.uint32());
    else reader.skip(type);
  }
  return height;

  function readOutcome(length: number): void {
    let number = -1;
    let rejected = 0;
    for (const end = reader.pos + length; reader.pos < end;) {
      const tag = reader.uint32();
      // Each field is a number, or bytes after their length.
      const value = reader.uint32();
      if (tag >>> 3 === outcomeField.rejected.number) rejected = value;
      if (tag >>> 3 === outcomeField.messageIdHash.number) number = readNumber(view, reader.pos);
      if ((tag & 7) === WireType.LengthDelimited) reader.pos += value;
    }
    reported(validator, number, height, rejected);
  }
}
