/**
 * Coroutines for work on many documents at once. A promise for each step of each document would cost more than the
 * steps. So a document's work is a generator, and all those that wait for the same promise continue together.
 */
import { runCooperatively } from "./fair-cpu-scheduler.ts";

// biome-ignore lint/suspicious/noConfusingVoidType: cooperative generators yield `void`.
type Step = void | Promise<unknown>;

/** Yields nothing where other work may run, and a promise to wait for it. Any cooperative generator is a task. */
export type Task<Result> = Generator<Step, Result>;

/** The `await` of a task: `yield* wait(promise)`. */
export function* wait<Value>(promise: Promise<Value>): Task<Value> {
  return yield promise;
}

/** Runs tasks one after the other, each until it waits, on the caller's share of CPU time. They must not throw. */
export function runTasks(tasks: readonly Task<void>[]): void {
  const waiting = new Map<Promise<unknown>, Task<void>[]>();

  function suspend(task: Task<void>, promise: Promise<unknown>): void {
    if (waiting.get(promise)?.push(task)) return;
    waiting.set(promise, [task]);
    const resumeAll = (resume: Resume) => {
      const group = waiting.get(promise)!;
      waiting.delete(promise);
      void runCooperatively(advance(group, resume));
    };
    promise.then(
      (value) => resumeAll((each) => each.next(value)),
      (error) => resumeAll((each) => each.throw(error)),
    );
  }

  function* advance(group: readonly Task<void>[], resume: Resume): Generator<void, void> {
    for (const task of group) {
      let step = resume(task);
      for (; !step.done && step.value === undefined; step = task.next()) yield;
      if (step.value) suspend(task, step.value);
      yield;
    }
  }

  void runCooperatively(advance(tasks, proceed));
}

type Resume = (task: Task<void>) => IteratorResult<Step, void>;

const proceed: Resume = (task) => task.next();

/** Runs one task. Rejects with what it throws. */
export function runTask<Result>(task: Task<Result>): Promise<Result> {
  const { promise, resolve, reject } = Promise.withResolvers<Result>();
  function* settle(): Task<void> {
    try {
      resolve(yield* task);
    } catch (error) {
      reject(error);
    }
  }
  runTasks([settle()]);
  return promise;
}
