/**
 * Runs the gateway and appends its longest event-loop turn of each second to the file `turns`: ms of CPU time, one per
 * line.
 */
import { appendFileSync } from "node:fs";
import { longestTurn } from "../../../gateway/testing/event-loop-meter.ts";

setInterval(() => appendFileSync("turns", `${longestTurn()}\n`), 1_000).unref();
await import("../../../gateway/main.ts");
