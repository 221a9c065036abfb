/**
 * Loaded with `--import`: moves the date of a running process ahead by the milliseconds in `CLOCK_SHIFT_FILE`. The
 * uptime moves too, so a validator sees its machine wake up.
 */
import { existsSync, readFileSync, watch } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import os from "node:os";

const file = process.env["CLOCK_SHIFT_FILE"] ?? "";
let shiftMs = 0;
function readShift(): void {
  // The file is empty for a moment while it is rewritten.
  shiftMs = Math.max(shiftMs, Number(readFileSync(file, "utf8")));
}
// A test that shifts its own clock outlives the file.
watch(file, () => existsSync(file) && readShift()).unref();
readShift();

const [realNow, realUptime] = [Date.now, os.uptime];
Date.now = () => realNow() + shiftMs;
globalThis.Date = new Proxy(Date, {
  construct: (target, args, newTarget) => Reflect.construct(target, args.length > 0 ? args : [Date.now()], newTarget),
});
os.uptime = () => realUptime() + shiftMs / 1_000;
syncBuiltinESMExports();
