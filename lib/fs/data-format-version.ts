/** The format of a data directory: a number in its file `format`, checked before anything else is read or written. */
import { existsSync } from "node:fs";
import { mkdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { replaceFile } from "./durable-files.ts";

/**
 * Returns why this release must not touch the directory, as a sentence; "" if it may. A directory without the file is
 * new, and gets it, unless it has one of `dataNames`. Rejects when the disk fails.
 */
export async function claimDirectory(directory: string, format: number, dataNames: readonly string[]): Promise<string> {
  const path = join(directory, "format");
  const refuse = (found: string) =>
    `${directory} has data of ${found}, and this release reads only format ${format}. Nothing was changed. Start the build that wrote it, or use an empty directory.`;
  if (existsSync(path)) {
    const found = Number(await readFile(path, "utf8"));
    return found === format ? "" : refuse(found > 0 ? `format ${found}` : "an unknown format");
  }
  if (dataNames.some((name) => existsSync(join(directory, name)))) return refuse("an unnumbered format");
  await mkdir(directory, { recursive: true, mode: 0o700 });
  await replaceFile(path, `${format}\n`);
  return "";
}
