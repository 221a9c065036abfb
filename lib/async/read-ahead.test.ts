import { expect, test } from "vitest";
import { readAhead } from "./read-ahead.ts";

/** Returns a reader that gives each item back, and the numbers of reads that were under way together. */
function createReader() {
  const rounds: number[] = [];
  let open = 0;
  async function read(item: number): Promise<number> {
    open += 1;
    await new Promise(setImmediate);
    if (open > 0) rounds.push(open);
    open = 0;
    if (item < 0) throw new Error("unreadable");
    return item;
  }
  return { read, rounds };
}

const upTo = (length: number) => Array.from({ length }, (_, i) => i);

test("reads more and more at once, up to the bound, and keeps the order", async () => {
  const { read, rounds } = createReader();
  expect(await Array.fromAsync(readAhead(upTo(25), read, { most: 8 }))).toEqual(upTo(25));
  expect(rounds).toEqual([1, 2, 4, 8, 8, 2]);
});

test("reads large results one by one, also when they follow small ones", async () => {
  const { read, rounds } = createReader();
  const sizes = [1, 1, 1, 1, 1e6, 1, 1e6, 1e6, 1, 1, 1];
  const results = readAhead(sizes, async (size, mayRead) => (mayRead(size) ? read(size) : undefined));
  expect(await Array.fromAsync(results)).toEqual(sizes);
  expect(rounds).toEqual([1, 2, 2, 1, 1, 1, 1, 2]);
});

test("a failure waits for its turn, and does not reach a caller that stops before it", async () => {
  const items = [0, 1, -1];
  await expect(Array.fromAsync(readAhead(items, createReader().read))).rejects.toThrow("unreadable");
  const got = [];
  for await (const item of readAhead(items, createReader().read)) if (got.push(item) === 2) break;
  expect(got).toEqual([0, 1]);
});
