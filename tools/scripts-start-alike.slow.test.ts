/** Every npm script explains itself, and refuses an unknown option before it does any work. */
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { runProcess } from "../lib/testing/run-process.ts";
import packageJson from "../package.json" with { type: "json" };

const cwd = join(import.meta.dirname, "..");
const ownScripts = Object.entries(packageJson.scripts).filter(([, command]) => command.endsWith(".ts"));

describe.each(ownScripts)("npm run %s", (_, command) => {
  const run = (option: string) => runProcess(process.execPath, [...command.split(" ").slice(1), option], { cwd });

  test("--help ends with code 0", async () => {
    expect(await run("--help")).toMatchObject({ code: 0, stdout: expect.stringMatching(/npm |Usage/) });
  });

  test("an unknown option is named, with code 2", async () => {
    const ended = await run("--bogus");
    expect(ended).toMatchObject({ code: 2, stdout: "", stderr: expect.stringContaining("--bogus") });
    expect(ended.stderr).not.toMatch(/^\s+at .*:\d+/m);
  });
});
