import { expect, test } from "vitest";
import { createBatcher } from "./batcher.ts";

/** Returns a batcher, the batches that it sent, and functions that complete them. */
function createFixture(bounds: { readonly maxItems: number; readonly maxBytes: number }) {
  const sent: number[][] = [];
  const answers: (() => void)[] = [];
  let nextSend = Promise.withResolvers<void>();
  const batcher = createBatcher<number, string>({
    ...bounds,
    sizeOf: (item) => item,
    send(items) {
      sent.push([...items]);
      nextSend.resolve();
      nextSend = Promise.withResolvers();
      return new Promise((resolve) => answers.push(() => resolve(items.map((item) => `answer ${item}`))));
    },
  });
  return { ...batcher, sent, answer: (at: number) => answers[at]!(), next: () => nextSend.promise };
}

test("a single item is sent at once; items added while it is in flight form the next batch", async () => {
  const { add, sent, answer, next } = createFixture({ maxItems: 3, maxBytes: 100 });
  const first = add(1);
  await next();
  const others = [2, 3, 4, 5].map(add);
  expect(sent).toEqual([[1]]);
  answer(0);
  expect(await first).toBe("answer 1");
  expect(sent).toEqual([[1], [2, 3, 4]]);
  const last = next();
  answer(1);
  await last;
  answer(2);
  expect(await Promise.all(others)).toEqual(["answer 2", "answer 3", "answer 4", "answer 5"]);
});

test("a batch respects the byte limit, but always has at least one item", async () => {
  const { add, sent, answer, next } = createFixture({ maxItems: 10, maxBytes: 10 });
  const all = [40, 6, 4, 1].map(add);
  await next();
  for (const at of [0, 1]) {
    const following = next();
    answer(at);
    await following;
  }
  answer(2);
  await Promise.all(all);
  expect(sent).toEqual([[40], [6, 4], [1]]);
});

test("a failed batch rejects each of its items, and the next batch is still sent", async () => {
  const reason = new Error("disk full");
  const send = async (items: readonly number[]) => (items.includes(1) ? Promise.reject(reason) : items);
  const { add } = createBatcher<number, number>({ maxItems: 2, maxBytes: 0, sizeOf: () => 0, send });
  expect(await Promise.allSettled([1, 2, 3].map(add))).toMatchObject([{ reason }, { reason }, { value: 3 }]);
});
