import { createHook } from "node:async_hooks";
import { expect, test } from "vitest";
import { runTask, runTasks, type Task, wait } from "./tasks.ts";

test("a task gets the value or the error of what it waits for, and its caller gets its own", async () => {
  function* add(): Task<number> {
    const first = yield* wait(Promise.resolve(1));
    try {
      return yield* wait(Promise.reject(new RangeError("2")));
    } catch (error) {
      return first + Number((error as Error).message);
    }
  }
  expect(await runTask(add())).toBe(3);
  // A task may begin in a later turn, and a promise that rejects before then would be unhandled.
  function* fail(): Task<never> {
    return yield* wait(Promise.reject(new RangeError()));
  }
  await expect(runTask(fail())).rejects.toThrow(RangeError);
});

test("tasks that wait for the same promises continue without promises of their own", async () => {
  const [recorded, submitted, done] = [1, 2, 3].map(() => Promise.withResolvers<void>());
  const ended: number[] = [];
  function* document(at: number): Task<void> {
    yield* wait(recorded!.promise);
    yield* wait(submitted!.promise);
    if (ended.push(at) === 1_000) done!.resolve();
  }
  let promises = 0;
  const hook = createHook({
    init: (_, type) => {
      if (type === "PROMISE") promises += 1;
    },
  }).enable();
  runTasks(Array.from({ length: 1_000 }, (_, at) => document(at)));
  recorded!.resolve();
  submitted!.resolve();
  await done!.promise;
  hook.disable();
  expect(new Set(ended).size).toBe(1_000);
  expect(promises).toBeLessThan(500);
});
