/** Gets a test file's measurements from `npm run verify`, so that no scenario runs once for each of the two commands. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { memoize } from "../../lib/memoize.ts";
import type { Run } from "../../tools/verify/history.ts";
import { watchSources } from "../../tools/verify/recorder.ts";
import { conditionsOf } from "../../tools/verify/sources.ts";
import { openStore } from "../../tools/verify/store.ts";
import type { Context } from "../options.ts";
import { root } from "./scenario-files.ts";
import { runForBounds } from "./verdict.ts";

/** A test file, at its usual or its nightly sizes. */
export interface SizedFile {
  readonly file: string;
  readonly isLong: boolean;
}

/** Lines shown of verify's output if it leaves no result. */
const tailLines = 10;

/**
 * Runs the files that have no measurements for the present sources, one at a time, and returns the results of all in
 * the same order. A result is undefined if one of the file's inputs was written after it began. Rejects if `verify`
 * itself fails.
 */
export async function measureFiles(files: readonly SizedFile[], context: Context): Promise<(Run | undefined)[]> {
  const limitMinutes = context["max-minutes"];
  const watch = memoize((isLong: boolean) => watchSources(conditionsOf({ isLong, limitMinutes })));
  const read = ({ file, isLong }: SizedFile) =>
    runForBounds(openStore(isLong).read(file), watch(isLong)().fingerprintOf(file));

  for (const sized of files) {
    const kept = read(sized);
    if (!context.again && kept?.outcome === "passed" && kept.passed > 0 && kept.measured !== undefined) {
      context.progress(`${sized.file}: measured earlier, see ${kept.measured.log}`);
      continue;
    }
    context.progress(sized.file);
    await runVerify(sized, context);
  }
  // All are read at the end, because an edit during the last file also makes the first one's result stale.
  return files.map(read);
}

async function runVerify({ file, isLong }: SizedFile, context: Context): Promise<void> {
  const args = [join(root, "tools/verify/main.ts"), "--again", "--file", file];
  if (isLong) args.push("--long");
  if (context["max-minutes"] !== undefined) args.push("--max-minutes", String(context["max-minutes"]));
  const verify = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] });

  const lines: string[] = [];
  createInterface(verify.stdout).on("line", (line) => {
    lines.push(line);
    // The indented lines after a time are about single scenarios, installations and the file's result.
    const [, progress] = /^ *[\d.]+ min {2}( {2}.*)/.exec(line) ?? [];
    if (progress !== undefined) context.progress(progress);
  });
  // Verify ends its scenario's processes itself, so it is asked to stop and is never killed.
  const stop = () => verify.kill();
  context.signal.addEventListener("abort", stop);
  await once(verify, "close").finally(() => context.signal.removeEventListener("abort", stop));
  context.signal.throwIfAborted();
  if (!/^\d+ passed, \d+ failed$/.test(lines.at(-1) ?? ""))
    throw new Error([`npm run verify did not finish ${file}:`, ...lines.slice(-tailLines)].join("\n"));
}
