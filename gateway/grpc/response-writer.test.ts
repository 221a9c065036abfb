import { create, toBinary } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { FeedEntrySchema, WatchFeedResponseSchema } from "../../protocol/proto/gateway/v1/gateway_pb.js";
import { ResponseWriter } from "./response-writer.ts";

/** Each length within 20 bytes of one that needs a longer varint. */
const lengths = [21, 2 ** 7, 2 ** 14, 2 ** 21].flatMap((edge) => Array.from({ length: 24 }, (_, at) => edge - 20 + at));

test.each([1, 300, Number.MAX_SAFE_INTEGER])(
  "entries of height %i have the library's bytes, at every size",
  (height) => {
    for (const length of lengths) {
      const xml = `€${"x".repeat(length)}`;
      const bytes = Buffer.from(xml);
      const out = new ResponseWriter();
      for (const text of [xml, [bytes.subarray(0, 2), bytes.subarray(2)]]) {
        const start = out.open(WatchFeedResponseSchema.field.entries);
        out.text(FeedEntrySchema.field.xml, text);
        out.number(FeedEntrySchema.field.height, height);
        out.close(start);
      }
      const entry = { xml: bytes, height: BigInt(height) };
      const expected = toBinary(WatchFeedResponseSchema, create(WatchFeedResponseSchema, { entries: [entry, entry] }));
      const written = out.finish();
      expect([written[0], written.readUInt32BE(1), written.compare(expected, 0, expected.length, 5)]).toEqual([
        0,
        expected.length,
        0,
      ]);
    }
  },
);
