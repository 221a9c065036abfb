/** Detects that the volume was removed or replaced while the process runs. */
import type { StorageFault } from "./storage-errors.ts";
import type { Store } from "./types.ts";

/** Checks every `intervalMs` (commits check for themselves) and reports once. The function that it returns stops it. */
export function watchVolume(
  store: Pick<Store, "checkVolume">,
  clock: { readonly after: (milliseconds: number, call: () => void) => () => void },
  intervalMs: number,
  report: (fault: StorageFault) => void,
): () => void {
  let cancel = clock.after(intervalMs, poll);
  function poll(): void {
    const fault = store.checkVolume();
    if (fault !== undefined) report(fault);
    else cancel = clock.after(intervalMs, poll);
  }
  return () => cancel();
}
