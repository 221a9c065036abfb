import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";

function runWatched(code: string) {
  const module = JSON.stringify(import.meta.resolve("./hang-watchdog.ts"));
  const program = `import { watchForHang } from ${module}; ${code}`;
  return spawnSync(process.execPath, ["--input-type=module", "--eval", program], { encoding: "utf8" });
}

test("an endless loop is killed, and named", () => {
  const { signal, stderr } = runWatched(`watchForHang({ name: "the loop", limitMs: 100 }); for (;;);`);
  expect([signal, stderr]).toEqual(["SIGKILL", "the loop has kept its process busy for 0.1 s, and is killed.\n"]);
});

test("a watch keeps no process alive", () => {
  expect(runWatched(`watchForHang({ name: "done", limitMs: 600_000 });`).status).toBe(0);
});
