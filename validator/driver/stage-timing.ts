import type { Clock } from "./io-interfaces.ts";
import type { Observer, Stage } from "./service-interfaces.ts";

/** Runs the work and reports how long it took as the stage's. */
export function measureStage<T>(clock: Clock, observe: Observer, stage: Stage, work: () => T): T {
  const started = clock.now().monotonic;
  try {
    return work();
  } finally {
    observe({ kind: "stage", stage, microseconds: (clock.now().monotonic - started) * 1000 });
  }
}

/** Like `measureStage`, for work that yields: reports the sum of its steps. */
export function* measureSteps<T>(
  clock: Clock,
  observe: Observer,
  stage: Stage,
  work: Generator<void, T>,
): Generator<void, T> {
  let elapsedMs = 0;
  for (;;) {
    const started = clock.now().monotonic;
    const { done, value } = work.next();
    elapsedMs += clock.now().monotonic - started;
    if (done === true) {
      observe({ kind: "stage", stage, microseconds: elapsedMs * 1000 });
      return value;
    }
    yield;
  }
}
