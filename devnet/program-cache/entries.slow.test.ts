import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { maxUnusedEntries, openEntry } from "./entries.ts";

const writing = (text: string) => async (draft: string) => writeFileSync(join(draft, "program"), text);
const programOf = (entry: string) => readFileSync(join(entry, "program"), "utf8");

/** Starts a process that has opened the entry, or that hangs with half of it written. Returns what kills it. */
async function startUser(cache: string, key: string, state: "opened" | "building") {
  const program = `
    import { writeFileSync } from "node:fs";
    import { openEntry } from ${JSON.stringify(import.meta.resolve("./entries.ts"))};
    const [, cache, key, state] = process.argv;
    const hang = () => new Promise(() => process.stdin.resume() && console.log(state));
    await openEntry(cache, key, async (draft) => {
      writeFileSync(draft + "/program", state);
      if (state === "building") await hang();
    });
    await hang();`;
  const child = spawn(process.execPath, ["-e", program, cache, key, state], { stdio: ["pipe", "pipe", "inherit"] });
  const exited = once(child, "exit");
  const kill = async () => void (child.kill("SIGKILL") && (await exited));
  onTestFinished(kill);
  await once(child.stdout, "data");
  return kill;
}

test("an entry is built once for each key", async () => {
  const cache = temporaryFolder();
  const first = await openEntry(cache, "a", writing("first"));
  const again = await openEntry(cache, "a", writing("again"));
  const other = await openEntry(cache, "b", writing("other"));
  expect([first, again, other].map(programOf)).toEqual(["first", "first", "other"]);
});

test("of two builders at once, both get the entry of the faster", async () => {
  const cache = temporaryFolder();
  const mayFinish = Promise.withResolvers<void>();
  const slower = openEntry(cache, "a", (draft) => mayFinish.promise.then(() => writing("slower")(draft)));
  const faster = await openEntry(cache, "a", writing("faster"));
  mayFinish.resolve();
  expect([await slower, programOf(faster), readdirSync(cache)]).toEqual([faster, "faster", ["a"]]);
});

test("a draft is never used, and is removed once its builder has been killed", async () => {
  const cache = temporaryFolder();
  const kill = await startUser(cache, "a", "building");
  expect(programOf(await openEntry(cache, "a", writing("whole")))).toBe("whole");
  expect(readdirSync(cache)).toEqual(["a", expect.stringMatching(/^draft-/)]);
  await kill();
  await openEntry(cache, "a", writing("again"));
  expect(readdirSync(cache)).toEqual(["a"]);
});

test("a build that fails, as on a full disk, leaves nothing", async () => {
  const cache = temporaryFolder();
  const opening = openEntry(cache, "a", async (draft) => {
    await writing("half")(draft);
    throw Object.assign(new Error("no space left on device"), { code: "ENOSPC" });
  });
  await expect(opening).rejects.toMatchObject({ code: "ENOSPC" });
  expect(readdirSync(cache)).toEqual([]);
});

test("a cache that cannot be written fails before the build", async () => {
  const fill = vi.fn(writing(""));
  await expect(openEntry("/dev/null/cache", "a", fill)).rejects.toMatchObject({ code: "ENOTDIR" });
  expect(fill).not.toHaveBeenCalled();
});

test("an entry that cannot be written is still used", async () => {
  const cache = temporaryFolder();
  const users = join(await openEntry(cache, "a", writing("kept")), "users");
  // Permissions would not stop root.
  rmSync(users, { recursive: true });
  writeFileSync(users, "");
  expect(programOf(await openEntry(cache, "a", writing("again")))).toBe("kept");
});

test("entries stay while their users run, and otherwise only the most recently used", async () => {
  const cache = temporaryFolder();
  await startUser(cache, "running", "opened");
  const history = ["a", "b", "c", "a"];
  for (const key of history) await (await startUser(cache, key, "opened"))();
  await openEntry(cache, "new", writing(""));
  expect(readdirSync(cache)).toEqual([...history.slice(-maxUnusedEntries), "new", "running"].sort());
  expect(readdirSync(join(cache, "a/users"))).toHaveLength(1);
  expect(existsSync(join(cache, "running/program"))).toBe(true);
});
