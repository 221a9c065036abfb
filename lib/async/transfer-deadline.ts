import { Code, ConnectError } from "@connectrpc/connect";

export interface TransferDeadline {
  /** Aborts at the deadline. */
  readonly signal: AbortSignal;
  /** Extends the deadline by one second. */
  readonly extend: () => void;
}

/**
 * A deadline for streamed transfers. Each received chunk extends it by one second, so large transfers finish and
 * stalled ones abort with DEADLINE_EXCEEDED.
 */
export function createTransferDeadline(initialMs: number): TransferDeadline {
  const controller = new AbortController();
  let remainingMs = initialMs;
  function wait(): void {
    if (remainingMs === 0) return controller.abort(new ConnectError("it took too long", Code.DeadlineExceeded));
    setTimeout(wait, remainingMs).unref();
    remainingMs = 0;
  }
  wait();
  return {
    signal: controller.signal,
    extend: () => {
      remainingMs += 1_000;
    },
  };
}
