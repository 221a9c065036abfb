/** One build's process. It stands in for the validator that the archiver follows, and for the gateway that reads it. */
import { on } from "node:events";
import { loadBuild } from "./build.ts";
import { executeDay } from "./day.ts";
import { measureRun } from "./run.ts";

const [root, options] = process.argv.slice(2);
const build = await loadBuild(root!);
const day = executeDay(build, JSON.parse(options!));
process.once("disconnect", () => process.exit());
const runs = on(process, "message");
process.send!({});
for await (const [run] of runs) process.send!(await measureRun(build, day, run));
