import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";

const script = `
import { only } from "./all.ts";
import { runSeed } from "../run-seed.ts";
const { logLines } = await runSeed(1, { ...only("days"), rounds: 0, members: 4, strategies: [] });
console.log(logLines.join("\\n"));
`;

test("days pass, ids are forgotten, and no resend is paid", async () => {
  // Only a process of the simulator has eras short enough to be forgotten.
  const flags = ["--import", "../signatures/install.ts", "--input-type=module", "--eval", script];
  const { stdout } = await promisify(execFile)(process.execPath, flags, { cwd: import.meta.dirname });
  expect(/violates .*/.exec(stdout)?.[0]).toBeUndefined();
  expect(stdout).toMatch(/resends end as \[forgotten-date,.*duplicate-payment\]/);
});
