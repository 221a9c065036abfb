/** Starts the suite with shifted clocks, which must be in place before its process starts. */
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";

const { values } = parseArgs({
  options: { resume: { type: "string" }, only: { type: "string" }, help: { type: "boolean" } },
});
if (values.help) {
  console.log(`npm run e2e:age -- [--resume DIRECTORY] [--only PATTERN]

Needs Linux, Go and a C compiler. A failed run keeps its directory.

  --resume  start that swarm again with the present sources, and skip the stages that it has passed
  --only    run only the tests whose names match`);
  process.exit(0);
}

const directory = resolve(values.resume ?? mkdtempSync(join(tmpdir(), "age-")));
const [shiftFile, library] = [join(directory, "clock-shift"), join(directory, "shifted-time.so")];
// Tomorrow at 19:00 UTC: after the day's last checkpoint, and far from midnight.
if (!values.resume) writeFileSync(shiftFile, String(new Date().setUTCHours(43, 0, 0, 0) - Date.now()));
execFileSync("cc", ["-shared", "-fPIC", "-o", library, join(import.meta.dirname, "shifted-time.c")]);

const vitest = ["node_modules/vitest/vitest.mjs", "run", "-c", "vitest.e2e.config.ts", "--project", "age"];
const { status } = spawnSync(process.execPath, [...vitest, ...(values.only ? ["-t", values.only] : [])], {
  cwd: join(import.meta.dirname, "../../.."),
  env: { ...process.env, AGE_DIRECTORY: directory, CLOCK_SHIFT_FILE: shiftFile, LD_PRELOAD: library },
  stdio: "inherit",
});
if (status === 0 && !values.resume) rmSync(directory, { recursive: true });
else console.log(`logs: ${directory}\nto continue: npm run e2e:age -- --resume ${directory}`);
process.exitCode = status ?? 1;
