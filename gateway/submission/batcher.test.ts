import { expect, test } from "vitest";
import { createGatherer } from "./batcher.ts";

/** Returns a gatherer, the groups that it sent, and functions that answer them. */
function gathered(bounds: { readonly most: number; readonly mostBytes: number }) {
  const sent: number[][] = [];
  const answers: (() => void)[] = [];
  let left = Promise.withResolvers<void>();
  const gatherer = createGatherer<number, string>({
    ...bounds,
    sizeOf: (item) => item,
    send(items) {
      sent.push([...items]);
      left.resolve();
      left = Promise.withResolvers();
      return new Promise((resolve) => answers.push(() => resolve(items.map((item) => `answer ${item}`))));
    },
  });
  return { ...gatherer, sent, answer: (at: number) => answers[at]!(), next: () => left.promise };
}

test("one alone leaves at once; what comes while it is on its way leaves together when the answer is back", async () => {
  const { add, sent, answer, next } = gathered({ most: 3, mostBytes: 100 });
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

test("no more bytes leave together than fit, but one always does", async () => {
  const { add, sent, answer, next } = gathered({ most: 10, mostBytes: 10 });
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
