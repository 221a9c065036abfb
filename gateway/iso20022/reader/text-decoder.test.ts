import { expect, test } from "vitest";
import { TextStream } from "./text-decoder.ts";

/** Returns the distinct results of all ways to split the bytes into three chunks. */
function decodeAllSplits(bytes: Buffer): readonly (string | undefined)[] {
  const results = new Set<string | undefined>();
  for (let i = 0; i <= bytes.length; i++)
    for (let j = i; j <= bytes.length; j++) {
      const stream = new TextStream();
      const chunks = [bytes.subarray(0, i), bytes.subarray(i, j), bytes.subarray(j)];
      const texts = [...chunks.map((chunk) => stream.push(chunk)), stream.end()];
      results.add(texts.includes(undefined) ? undefined : texts.join(""));
    }
  return [...results];
}

test.each(["utf8", "utf16le"] as const)("%s is decoded alike wherever chunks end", (encoding) => {
  const text = "\ufeff<a>ä\ufeff€😀";
  expect(decodeAllSplits(Buffer.from(text, encoding))).toEqual([text]);
  expect(decodeAllSplits(Buffer.from(text, encoding).subarray(0, -1))).toEqual([undefined]);
});

test("a character that valid text interrupts is refused", () => {
  expect(decodeAllSplits(Buffer.from("<abc>\xc3x\xa4", "latin1"))).toEqual([undefined]);
});
