/** Loaded into every process of the aging swarm. */
import "../../../testkit/faults/shifted-clock-preload.ts";
import { watch } from "node:fs";

// Work that is due once a minute, such as reloading certificates, would have run during the skipped days.
const everyMinute = new Map<unknown, () => void>();
globalThis.setInterval = new Proxy(setInterval, {
  apply(start, _, [call, ms, ...args]) {
    const timer = start(call, ms, ...args);
    if (ms === 60_000) everyMinute.set(timer, () => call(...args));
    return timer;
  },
});
globalThis.clearInterval = new Proxy(clearInterval, {
  apply(clear, _, [timer]) {
    everyMinute.delete(timer);
    clear(timer);
  },
});
watch(process.env["CLOCK_SHIFT_FILE"] ?? "", () => {
  for (const call of everyMinute.values()) call();
}).unref();
