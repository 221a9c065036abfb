/** Saves results as they come, and only if their inputs were not written while they ran. */
import { join } from "node:path";
import { addRun, type Result, type Run } from "./history.ts";
import type { Job } from "./plan.ts";
import { type Conditions, compareSources, describeSources, type Sources } from "./sources.ts";
import { type Store, writeDigests } from "./store.ts";
import { digestOf, findWrittenPaths, readTree } from "./tree.ts";

/** Looking for written files takes longer than many unit tests, so results wait this long to share one look. */
const saveAfterMs = 3_000;

/** Returns a function that gives the repository as it is now. It returns the same object while nothing is written. */
export function watchSources(conditions: Conditions): () => Sources {
  let sources = describeSources(readTree("."), conditions);
  return () => {
    const tree = readTree(".", sources.tree);
    if (findWrittenPaths(sources.tree, tree).length > 0) sources = describeSources(tree, conditions);
    return sources;
  };
}

export interface RecorderOptions {
  readonly store: Store;
  readonly currentSources: () => Sources;
  /** This run's folder. */
  readonly folder: string;
  readonly log: string;
  readonly onDiscarded: (name: string, writtenPath: string) => void;
}

export interface Recorder {
  add(job: Job, result: Result): void;
  /** Saves what is still waiting. */
  flush(): void;
}

/** Call it before the process starts whose results it is to save. */
export function startRecorder({ store, currentSources, folder, log, onDiscarded }: RecorderOptions): Recorder {
  const before = currentSources();
  const digests = join(folder, `digests-${digestOf(JSON.stringify([...before.digests]))}.json`);
  writeDigests(digests, before.digests);
  const waiting = new Map<string, Run>();
  let timer: NodeJS.Timeout | undefined;

  function flush(): void {
    clearTimeout(timer);
    timer = undefined;
    const findWrittenInput = compareSources(before, currentSources());
    for (const [name, run] of waiting) {
      const written = findWrittenInput(name);
      if (written !== undefined) onDiscarded(name, written);
      // A failure may revoke a pass that has been saved already, so it is never dropped without a trace.
      if (written === undefined) store.update(name, (history) => addRun(history, run));
      else if (run.outcome !== "passed")
        store.update(name, (history) => addRun(history, { ...run, outcome: "unknown" }));
    }
    waiting.clear();
  }

  function add({ name, seed }: Job, result: Result): void {
    waiting.set(name, { ...result, fingerprint: before.fingerprintOf(name), seed, log, digests });
    timer ??= setTimeout(flush, saveAfterMs);
  }

  return { add, flush };
}
