import { Code, ConnectError } from "@connectrpc/connect";

export interface Patience {
  /** Aborts when the time is over. */
  readonly signal: AbortSignal;
  /** Gives a second more. */
  readonly extend: () => void;
}

/** Bounds a transfer by its size: it may take this time, ms, and a second for each part that came. */
export function createPatience(milliseconds: number): Patience {
  const over = new AbortController();
  let left = milliseconds;
  function wait(): void {
    if (left === 0) return over.abort(new ConnectError("it took too long", Code.DeadlineExceeded));
    setTimeout(wait, left).unref();
    left = 0;
  }
  wait();
  return {
    signal: over.signal,
    extend: () => {
      left += 1_000;
    },
  };
}
