import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { runProcess } from "../../lib/testing/run-process.ts";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";

/** A repository in which every suite has one test. The suite that `STOP_AT` names interrupts the run. */
let cwd: string;
beforeEach(() => {
  cwd = temporaryFolder();
  const runner = `#!/bin/sh\ncase "$*" in *"=$STOP_AT") kill -INT $PPID; sleep 1000;; esac\necho 1 passed, 0 failed`;
  for (const name of ["npm", "vitest"]) writeFileSync(join(cwd, name), runner, { mode: 0o755 });
  writeFileSync(join(cwd, ".gitignore"), ".cache");
  const commit = "git init -q && git add . && git -c user.name=a -c user.email=a@example.org commit -qm first";
  execFileSync("sh", ["-c", commit], { cwd });
});

async function verify(args: readonly string[], stopAt = "none") {
  const env = { PATH: `${cwd}:${process.env["PATH"]}`, STOP_AT: stopAt };
  const main = join(import.meta.dirname, "main.ts");
  const { code, stdout, stderr } = await runProcess(process.execPath, [main, ...args], { cwd, env });
  const resumed = [...stdout.matchAll(/(\w+): has passed/g)].map(([, name]) => name);
  return { code, resumed, last: (stdout + stderr).trimEnd().split("\n").at(-1) };
}

test("an interrupted run fails, and the next one continues it", async () => {
  expect(await verify([], "models")).toEqual({ code: 1, resumed: [], last: "2 passed, 9 failed" });
  expect(await verify([])).toEqual({ code: 0, resumed: ["unit", "integration"], last: "11 passed, 0 failed" });
});

test("a result counts only for a whole suite, at the same size, on the same sources", async () => {
  writeFileSync(join(cwd, "new.ts"), "before");
  await verify(["unit"]);
  writeFileSync(join(cwd, "new.ts"), "after");
  await verify(["unit", "-t", "one"]);
  await verify(["unit", "-f", "one"]);
  await verify(["unit", "--long"]);
  expect((await verify([], "integration")).resumed).toEqual([]);
});

test("an unknown suite is refused with the known names", async () => {
  expect(await verify(["payment"])).toMatchObject({ code: 2, last: expect.stringContaining("models, payments") });
});
