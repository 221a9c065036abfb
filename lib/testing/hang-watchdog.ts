/**
 * Ends a process whose test never yields. Vitest's own timeout cannot, because its timer runs in the test's thread. This
 * file is also the thread that watches.
 */
import { writeSync } from "node:fs";
import { parentPort, Worker, workerData } from "node:worker_threads";

/** What runs now, and for how many ms it may. */
type Watch = { readonly name: string; readonly limitMs: number } | undefined;

let watcher: Worker | undefined;

/** Kills this process, with a message that names the test, unless it is called again in time. Undefined ends the watch. */
export function watchForHang(watch: Watch): void {
  watcher ??= new Worker(import.meta.filename, { workerData: import.meta.url, execArgv: [] });
  watcher.unref();
  watcher.postMessage(watch);
}

function kill({ name, limitMs }: NonNullable<Watch>): void {
  // The console of a thread writes through the main thread, which is the one that hangs.
  writeSync(2, `${name} has kept its process busy for ${limitMs / 1_000} s, and is killed.\n`);
  process.kill(process.pid, "SIGKILL");
}

if (workerData === import.meta.url) {
  let timer: NodeJS.Timeout | undefined;
  parentPort?.on("message", (watch: Watch) => {
    clearTimeout(timer);
    if (watch) timer = setTimeout(kill, watch.limitMs, watch);
  });
}
