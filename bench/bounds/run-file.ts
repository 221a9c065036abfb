/** Gets a test file's measurements from `npm run verify`, so that no scenario runs once for each of the two commands. */
import { join } from "node:path";
import { type Run, standingRun } from "../../tools/verify/history.ts";
import { runGroup } from "../../tools/verify/process-group.ts";
import { watchSources } from "../../tools/verify/recorder.ts";
import { conditionsOf } from "../../tools/verify/sources.ts";
import { openStore } from "../../tools/verify/store.ts";
import type { Context } from "../options.ts";
import { root } from "./scenario-files.ts";

/**
 * Returns the file's result on the present sources. The file runs unless it has passed with the host to itself already.
 * Undefined if the run left no result, as when one of its inputs was written meanwhile.
 */
export async function measureFile(file: string, isLong: boolean, context: Context): Promise<Run | undefined> {
  const currentSources = watchSources(conditionsOf({ isLong }));
  const readRun = () => standingRun(openStore(isLong).read(file), currentSources().fingerprintOf(file));
  const kept = readRun();
  if (!context.again && kept?.outcome === "passed" && kept.passed > 0 && kept.measurements !== undefined) {
    context.progress(`${file}: measured earlier, see ${kept.log}`);
    return kept;
  }

  context.progress(file);
  const verify = [process.execPath, join(root, "tools/verify/main.ts"), "--again", "--file", file];
  await runGroup(isLong ? [...verify, "--long"] : verify, {
    env: {},
    // Of verify's output, only the lines about single scenarios, installations and the file's result show progress.
    onLine: (line) => void (/^ *[\d.]+ min {4}/.test(line) && context.progress(line.replace(/^.*? min {2}/, ""))),
    signal: context.signal,
  });
  context.signal.throwIfAborted();
  return readRun();
}
