import { spawnSync } from "node:child_process";
import { mkdirSync, readdirSync, renameSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { temporaryFolder } from "../../lib/testing/temporary-folder.ts";
import { bundleInto } from "../../tools/image/bundle.ts";
import { digestOf, readOnlyFrom, readSources } from "./sources.ts";

/** Creates sources with the program `app`. */
function createProject(main = 'import { word } from "./deep/word.ts"; console.log(word);') {
  const root = temporaryFolder();
  const out = temporaryFolder();
  function write(path: string, text: string): void {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  write("app/main.ts", main);
  write("app/deep/word.ts", 'export const word: string = "old";');
  write("package-lock.json", "{}");
  const read = () => readSources(root, ["app", "package-lock.json"]);
  return {
    root,
    out,
    write,
    read,
    bundle: (sources = read()) =>
      bundleInto(out, ["app"], { sources: root, plugins: [readOnlyFrom(sources, root)], sourceMapsFor: out }),
    run: (env = {}) => spawnSync(process.execPath, [join(out, "app.mjs")], { env, encoding: "utf8" }),
  };
}
type Project = ReturnType<typeof createProject>;

test.each<[string, (project: Project) => void]>([
  [
    "an edit that keeps size and date",
    ({ root, write }) => {
      const { atime, mtime } = statSync(join(root, "app/deep/word.ts"));
      write("app/deep/word.ts", 'export const word: string = "new";');
      utimesSync(join(root, "app/deep/word.ts"), atime, mtime);
    },
  ],
  ["a new file", ({ write }) => write("app/table.json", "[]")],
  ["a removed file", ({ root }) => rmSync(join(root, "app/deep/word.ts"))],
  ["a renamed file", ({ root }) => renameSync(join(root, "app/deep/word.ts"), join(root, "app/deep/words.ts"))],
  ["another lock file", ({ write }) => write("package-lock.json", "[]")],
])("the digest changes with %s", (_, change) => {
  const project = createProject();
  const before = digestOf(project.read());
  change(project);
  expect(digestOf(project.read())).not.toBe(before);
});

test("the digest changes with Node, but not with tests or documents", () => {
  const { read, write } = createProject();
  const before = digestOf(read());
  for (const path of ["app/main.test.ts", "app/testing/fake.ts", "app/README.md"]) write(path, "");
  expect(digestOf(read())).toBe(before);
  expect(digestOf(read(), "v99.0.0")).not.toBe(before);
});

test("an edit during the build does not reach a bundle with the earlier digest", async () => {
  const { read, write, bundle, run } = createProject();
  const sources = read();
  write("app/deep/word.ts", 'export const word = "new";');
  await bundle(sources);
  expect(run().stdout).toBe("old\n");
});

test("a program cannot contain a file that the digest does not cover", async () => {
  const { write, bundle } = createProject('import "../elsewhere/file.ts";');
  write("elsewhere/file.ts", "");
  await expect(bundle()).rejects.toThrow("elsewhere/file.ts is not among the sources");
});

test("a bundle finds the files beside its sources", async () => {
  const { root, bundle, run } = createProject("console.log(import.meta.dirname);");
  await bundle();
  expect(run().stdout).toBe(`${join(root, "app")}\n`);
});

test("stack traces name functions, and with source maps the lines of the sources", async () => {
  const { root, bundle, run } = createProject('function settle(): void {\n  throw new Error("bug");\n}\nsettle();');
  await bundle();
  expect(run().stderr).toContain("at settle (");
  expect(run({ NODE_OPTIONS: "--enable-source-maps" }).stderr).toContain(`at settle (${join(root, "app/main.ts")}:2:`);
});

test("a program that is killed has written its compile cache", async () => {
  const { out, bundle, run } = createProject('process.kill(process.pid, "SIGKILL");');
  await bundle();
  const compiled = join(out, "compiled");
  expect(run({ NODE_COMPILE_CACHE: compiled }).signal).toBe("SIGKILL");
  expect(readdirSync(compiled, { recursive: true, withFileTypes: true }).some((each) => each.isFile())).toBe(true);
});
