/**
 * Builds cooperative work (`cooperative-scheduler.ts`) that is usually one step long, like that on a document with one
 * payment. A generator would cost more than that step, so such work is done at once, before the scheduler gets it.
 * A step whose cost a sender chooses, such as parsing, therefore belongs in a real generator.
 */

/** Yields where other work may run. */
export type Work<Result> = Generator<void, Result>;

/** Work that has no step left, and is its own last iteration. */
class Finished<Result> extends Iterator<void, Result> implements Work<Result> {
  readonly done = true;
  readonly value: Result;

  constructor(value: Result) {
    super();
    this.value = value;
  }

  next(): this {
    return this;
  }

  override return(): this {
    return this;
  }

  override throw(error: unknown): never {
    throw error;
  }

  override [Symbol.iterator](): this {
    return this;
  }
}

export const finished = <Result>(value: Result): Work<Result> => new Finished(value);

/** Returns the work, followed by one more step on its result. */
export function andThen<Before, Result>(work: Work<Before>, conclude: (value: Before) => Result): Work<Result> {
  return work instanceof Finished ? finished(conclude(work.value)) : concludeLater(work, conclude);
}

function* concludeLater<Before, Result>(work: Work<Before>, conclude: (value: Before) => Result): Work<Result> {
  return conclude(yield* work);
}

/** Returns the work, followed by further work on its result. */
export function flatMapWork<Before, Result>(work: Work<Before>, next: (value: Before) => Work<Result>): Work<Result> {
  return work instanceof Finished ? next(work.value) : continueLater(work, next);
}

function* continueLater<Before, Result>(work: Work<Before>, next: (value: Before) => Work<Result>): Work<Result> {
  return yield* next(yield* work);
}

/** Makes `count` items in order, one in each step, and concludes from them. A single one is made by this call. */
export function mapSliced<Item, Result>(
  count: number,
  itemAt: (at: number) => Item,
  conclude: (items: Item[]) => Result,
): Work<Result> {
  return count === 1 ? finished(conclude([itemAt(0)])) : concludeLater(mapInSteps(count, itemAt), conclude);
}

function* mapInSteps<Item>(count: number, itemAt: (at: number) => Item): Work<Item[]> {
  const items: Item[] = [];
  for (let at = 0; at < count; at++) {
    items.push(itemAt(at));
    yield;
  }
  return items;
}
