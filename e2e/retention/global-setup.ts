/** Preloads `shifted-time.c`, which must happen before a test's process starts. It is inert until a test moves clocks. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export default function setup(): () => void {
  const directory = mkdtempSync(join(tmpdir(), "shifted-time-"));
  const library = join(directory, "shifted-time.so");
  execFileSync("cc", ["-shared", "-fPIC", "-o", library, join(import.meta.dirname, "age/shifted-time.c")]);
  process.env["LD_PRELOAD"] = library;
  return () => rmSync(directory, { recursive: true });
}
