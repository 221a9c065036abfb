/** The repository's files as they are at one moment. */
import { spawnSync } from "node:child_process";
import { hash } from "node:crypto";
import { globSync, lstatSync, readFileSync, readlinkSync, type Stats } from "node:fs";
import { join } from "node:path";

export interface TreeFile {
  /** The content as UTF-8, or the target of a symbolic link. */
  readonly text: string;
  /** Covers the bytes, and whether the file is executable. */
  readonly digest: string;
  /**
   * Differs after every write, even one that restores the former content. Setting the mode that a file has already is no
   * write: `npx swarm` does that to its script.
   */
  readonly stamp: string;
  /** When the content or the metadata last changed, ms. */
  readonly ctimeMs: number;
}

/** By path from the root, in alphabetical order. */
export type Tree = ReadonlyMap<string, TreeFile>;

export const digestOf = (content: string | Uint8Array): string => hash("sha256", content).slice(0, 24);

/** Reads every file that git does not ignore, committed or not. Files that are unchanged since `earlier` are reused. */
export function readTree(root: string, earlier: Tree = new Map()): Tree {
  const tree = new Map<string, TreeFile>();
  for (const path of listPaths(root).sort()) {
    const file = join(root, path);
    const stats = lstatSync(file, { throwIfNoEntry: false });
    if (stats === undefined || stats.isDirectory()) continue;
    const known = earlier.get(path);
    tree.set(path, known?.ctimeMs === stats.ctimeMs ? known : readFile(file, stats));
  }
  return tree;
}

/** Paths that were added, removed or written between two readings. */
export const findWrittenPaths = (before: Tree, after: Tree): readonly string[] =>
  [...new Set([...before.keys(), ...after.keys()])].filter(
    (path) => before.get(path)?.stamp !== after.get(path)?.stamp,
  );

function readFile(file: string, stats: Stats): TreeFile {
  const bytes = stats.isSymbolicLink() ? readlinkSync(file, "buffer") : readFileSync(file);
  const isExecutable = (stats.mode & 0o100) !== 0;
  const digest = `${digestOf(bytes)}${isExecutable ? "x" : ""}`;
  return { text: bytes.toString(), digest, stamp: `${stats.ino} ${stats.mtimeMs} ${digest}`, ctimeMs: stats.ctimeMs };
}

function listPaths(cwd: string): string[] {
  const args = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"];
  const { status, stdout } = spawnSync("git", args, { cwd, encoding: "utf8", maxBuffer: 1 << 28 });
  if (status === 0 && stdout !== "") return stdout.split("\0").filter((path) => path !== "");
  // An unpacked archive has no git. What tests write must still be left out, or their passes would never be saved.
  const ignored = readFileSync(join(cwd, ".gitignore"), "utf8").match(/^[^#\s].*/gm) ?? [];
  const globOf = (line: string) => (line.includes("/") ? line.replace(/^\//, "") : `**/${line}`);
  const exclude = [".git", ...ignored].map((line) => globOf(line.replace(/\/$/, "")));
  return globSync(["**", "**/.*", ".*/**"], { cwd, exclude });
}
