import { cpSync, existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, test } from "vitest";
import { runProcess } from "../lib/testing/run-process.ts";
import { temporaryFolder } from "../lib/testing/temporary-folder.ts";

let folder: string;
beforeEach(() => {
  folder = temporaryFolder();
  for (const made of ["tools", "tools/image"]) mkdirSync(join(folder, made));
  writeFileSync(join(folder, "package.json"), `{ "type": "module" }`);
  writeFileSync(join(folder, "package-lock.json"), `{ "packages": {} }`);
  for (const file of ["tools/install.js", "tools/image/node.json"])
    cpSync(join(import.meta.dirname, "..", file), join(folder, file));
});

/** Installs with an npm that delivers this program as Node. */
function install(node: string) {
  const npm = `
import { mkdirSync, writeFileSync } from "node:fs";
for (const made of ["node/bin", ".bin"]) {
  mkdirSync("node_modules/" + made, { recursive: true });
  writeFileSync("node_modules/" + made + "/node", ${JSON.stringify(node)}, { mode: 0o755 });
}
writeFileSync("node_modules/.package-lock.json", '{ "packages": {} }');`;
  writeFileSync(join(folder, "npm.js"), npm);
  const env = { ...process.env, npm_execpath: join(folder, "npm.js") };
  return runProcess(process.execPath, ["tools/install.js"], { cwd: folder, env });
}

test("a Node binary that the repository does not pin is never run", async () => {
  const { code, stderr } = await install("#!/bin/sh\ntouch ran");
  expect(stderr).toContain("tools/image/node.json names");
  expect(code).toBe(1);
  expect(existsSync(join(folder, "ran"))).toBe(false);
  expect(existsSync(join(folder, "node_modules/node/bin/node"))).toBe(false);
});

test("an interrupted installation restarts", async () => {
  // A refused Node is removed, which leaves the installation unfinished.
  const { stderr } = await install("#!/bin/sh").then(() => install("#!/bin/sh"));
  expect(stderr).toContain("Installing packages");
});
