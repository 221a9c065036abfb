import { expect, test } from "vitest";
import { createBudgetedReader, type WireFormat } from "./read-budget.ts";

/** Messages with one byte of header: their length, or 255 for 10,000. One budget covers eight of them. */
const format: WireFormat = {
  lengthOf([length = 0]) {
    if (length === 254) throw new Error("no honest length");
    return length === 255 ? 10_000 : length;
  },
  costOf: () => 1 / 8,
  joins: true,
};

/** A stream with a read budget: `receive` feeds it, `sizes` records the deliveries, `calls` the calls on the source. */
function createTestReader(how: WireFormat) {
  const calls: string[] = [];
  const sizes: number[] = [];
  const stream = {
    status: "open" as const,
    pause: () => void calls.push("pause"),
    resume: () => void calls.push("resume"),
    abort: () => void calls.push("abort"),
  };
  return { calls, sizes, receive: createBudgetedReader(stream, how, ({ byteLength }) => void sizes.push(byteLength)) };
}

const turn = () => new Promise((resolve) => setImmediate(resolve));

test("a flood of small messages yields to other work, and none is lost", async () => {
  const { calls, sizes, receive } = createTestReader(format);
  receive(new Uint8Array(20));
  expect([sizes, calls]).toEqual([[8], ["pause"]]);
  receive(new Uint8Array(1));
  await turn();
  expect([sizes, calls]).toEqual([[8, 8], ["pause"]]);
  await turn();
  expect([sizes, calls]).toEqual([
    [8, 8, 4, 1],
    ["pause", "resume"],
  ]);
});

test("a message that comes byte by byte is handed on in pieces of 4 KiB, and at once when it is complete", () => {
  const { sizes, receive } = createTestReader(format);
  receive(Uint8Array.of(255));
  for (let i = 0; i < 10_000; i++) receive(new Uint8Array(1));
  expect(sizes).toEqual([4_096, 4_096, 1_809]);
  receive(Uint8Array.of(3, 0, 0));
  receive(new Uint8Array(1));
  expect(sizes.at(-1)).toBe(4);
});

test("pieces stay as they are for a reader that keeps none", () => {
  const { sizes, receive } = createTestReader({ ...format, joins: false });
  for (const size of [1, 2, 3]) receive(new Uint8Array(size).fill(200));
  expect(sizes).toEqual([1, 2, 3]);
});

test("a length that no honest peer sends ends the stream", () => {
  const { calls, sizes, receive } = createTestReader(format);
  receive(Uint8Array.of(254, 0, 0));
  expect([sizes, calls]).toEqual([[], ["abort"]]);
});
