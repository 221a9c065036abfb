/**
 * Timeouts that first let pending input be read. Node runs due timers before it reads its sockets, so a CPU-starved
 * process would miss responses that arrived in time.
 */
/** Calls back after this time, once everything that arrived until then has been read. The result cancels. */
export function setTimeoutAfterIo(timeoutMs: number, callback: () => void): () => void {
  let read: NodeJS.Immediate | undefined;
  const timer = setTimeout(() => {
    read = setImmediate(callback);
  }, timeoutMs);
  return () => {
    clearTimeout(timer);
    clearImmediate(read);
  };
}

/** `AbortSignal.timeout`, except that everything that arrived in time is read first. */
export function deadline(timeoutMs: number): AbortSignal {
  const controller = new AbortController();
  const late = AbortSignal.timeout(timeoutMs);
  late.addEventListener("abort", () => setImmediate(() => controller.abort(late.reason)), { once: true });
  return controller.signal;
}
