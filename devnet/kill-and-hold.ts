/** Keeps processes dead although the kubelet starts them again. */
import { watch } from "node:fs";
import { readLivePid } from "./pid-files.ts";

/**
 * Kills the processes that these files in the directory `run` name, and suspends their successors until the returned
 * function is called.
 */
export function killAndHold(run: string, files: readonly string[]): () => void {
  const killed = new Map(files.map((file) => [file, readLivePid(file)]));
  for (const pid of killed.values()) if (pid !== undefined) process.kill(pid, "SIGKILL");
  const suspended = new Set<number>();
  const watcher = watch(run, () => {
    for (const [file, dead] of killed) {
      const pid = readLivePid(file);
      if (pid === undefined || pid === dead || suspended.has(pid)) continue;
      suspended.add(pid);
      process.kill(pid, "SIGSTOP");
    }
  });
  return () => {
    watcher.close();
    for (const file of files) {
      const pid = readLivePid(file);
      if (pid !== undefined && suspended.has(pid)) process.kill(pid, "SIGCONT");
    }
  };
}
