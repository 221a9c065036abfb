/**
 * Coroutines for work on many documents at once. A promise for each step of each document would cost more than the
 * steps. So a document's work is a generator, and all those that wait for the same promise continue together.
 */
import { runAsInstitution, runCooperatively } from "./fair-cpu-scheduler.ts";

// biome-ignore lint/suspicious/noConfusingVoidType: cooperative generators yield `void`.
type Step = void | Promise<unknown>;

/** Yields nothing where other work may run, and a promise to wait for it. Any cooperative generator is a task. */
export type Task<Result> = Generator<Step, Result>;

/** The `await` of a task: `yield* wait(promise)`. */
export function* wait<Value>(promise: Promise<Value>): Task<Value> {
  return yield promise;
}

/** By the promise that they wait for. */
type Waiting = Map<Promise<unknown>, Task<void>[]>;
type Resume = (task: Task<void>) => IteratorResult<Step, void>;

/** Runs tasks one after the other, each until it waits, on the caller's share of CPU time. They must not throw. */
export function runTasks(tasks: readonly Task<void>[], waiting: Waiting = new Map()): void {
  void runCooperatively(advance(tasks, (task) => task.next(), waiting));
}

/**
 * Returns a function that starts an institution's short tasks. Those of one iteration of the event loop start together,
 * and join the earlier ones that wait for the same promise. A long task would delay the rest of its group.
 */
export function createTaskQueue(institution: string): (task: Task<void>) => void {
  const waiting: Waiting = new Map();
  const arrived: Task<void>[] = [];
  const start = () => runAsInstitution(institution, () => runTasks(arrived.splice(0), waiting));
  return (task) => void (arrived.push(task) === 1 && setImmediate(start));
}

// Generator functions stay at the top level: V8 gives each closure of one a prototype and hidden classes of its own.
function* advance(group: readonly Task<void>[], resume: Resume, waiting: Waiting): Generator<void, void> {
  for (const task of group) {
    let step = resume(task);
    for (; !step.done && step.value === undefined; step = task.next()) yield;
    if (step.value && !waiting.get(step.value)?.push(task)) beginGroup(task, step.value, waiting);
    yield;
  }
}

function beginGroup(first: Task<void>, promise: Promise<unknown>, waiting: Waiting): void {
  const group = [first];
  waiting.set(promise, group);
  function resumeAll(resume: Resume): void {
    waiting.delete(promise);
    void runCooperatively(advance(group, resume, waiting));
  }
  promise.then(
    (value) => resumeAll((task) => task.next(value)),
    (error) => resumeAll((task) => task.throw(error)),
  );
}

/** Runs one task. Rejects with what it throws. */
export const runTask = <Result>(task: Task<Result>): Promise<Result> =>
  new Promise((resolve, reject) => runTasks([settle(task, resolve, reject)]));

function* settle<Result>(task: Task<Result>, resolve: (value: Result) => void, reject: (error: unknown) => void) {
  try {
    resolve(yield* task);
  } catch (error) {
    reject(error);
  }
}
