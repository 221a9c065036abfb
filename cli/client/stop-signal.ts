/** Graceful shutdown for programs that have processes or faults to clean up. */
const duplicateSignalMs = 1_000;

/**
 * Returns a signal that aborts at the first Ctrl-C or SIGTERM. A later one ends this process at once, and its children
 * by their lifelines. One that follows immediately is ignored, because npm forwards the Ctrl-C that the terminal sent
 * to both.
 */
export function stopSignal(): AbortSignal {
  const controller = new AbortController();
  let first = 0;
  const stop = () => {
    if (!controller.signal.aborted) first = performance.now();
    else if (performance.now() - first > duplicateSignalMs) process.exit(1);
    controller.abort();
  };
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, stop);
  return controller.signal;
}
