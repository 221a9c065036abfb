/**
 * `AbortSignal.any` for signals that may have timed out already. Node 26.15 keeps such a signal in memory for ever,
 * with its error, once it is passed to that function (`gcPersistentSignals` in `lib/internal/abort_controller.js`).
 */
export function anySignal(...signals: AbortSignal[]): AbortSignal {
  const aborted = signals.find((signal) => signal.aborted);
  return aborted ? AbortSignal.abort(aborted.reason) : AbortSignal.any(signals);
}
