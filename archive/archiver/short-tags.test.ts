import { expect, test } from "vitest";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { readShortened, writeShortened } from "./short-tags.ts";

function shorten(content: Uint8Array): Uint8Array {
  const target = new Uint8Array(2 * content.length);
  return target.subarray(0, writeShortened(content, target, 0));
}

test("the numbers of the first and the last phrase stay what archives have stored", () => {
  expect(toHex(shorten(Buffer.from('<Nm>A</Nm>"enteredBy":')))).toBe("ff0041ff01ffd3");
});

test("any bytes come back, also markers, and tags that are unknown or cut off", () => {
  const pieces = ["", "<Nm>", "</Nm", "<", "<Nmü>", "<Unknown>", '"terms":', '"', "\xff", "\xff\x00", "\xff\xff"];
  for (const first of pieces)
    for (const second of pieces) {
      const content = Buffer.from(first + second, "latin1");
      expect(toHex(readShortened(shorten(content)))).toBe(toHex(content));
    }
});
