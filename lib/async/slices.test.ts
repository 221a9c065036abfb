import { expect, test } from "vitest";
import { runToCompletion } from "./cooperative-scheduler.ts";
import { andThen, finished, mapSliced, type Work } from "./slices.ts";

const squares = (count: number) => mapSliced(count, (at) => at * at, String);

test.each([
  [0, 0, "[]"],
  [1, 0, "[0]"],
  [4, 4, "[0,1,4,9]"],
])("%i items yield %i times, also when a generator delegates to them", (count, yields, result) => {
  const work = () => andThen(squares(count), (text) => `[${text}]`);
  function* delegate(): Work<string> {
    return yield* work();
  }
  for (const make of [work, delegate]) expect([[...make()].length, runToCompletion(make())]).toEqual([yields, result]);
});

test("finished work throws what is thrown into it, as a generator does", () => {
  expect(() => finished(1).throw(new Error("stopped"))).toThrow("stopped");
});
