/** Loaded into every process of the suite: the shifted date, and a cluster's DNS. */
import "../../payments/idempotency/shifted-clock-preload.ts";
import dns from "node:dns";
import { watch } from "node:fs";

dns.lookup = new Proxy(dns.lookup, {
  apply: (lookup, self, [host, ...rest]) =>
    Reflect.apply(lookup, self, [/\.svc$/.test(host) ? "127.0.0.1" : host, ...rest]),
});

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
