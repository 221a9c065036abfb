/** Packages from npm that are no dependencies of the repository. */
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { cached, repository, runTool, type Source } from "./source.ts";

/** Unpacks a package, whatever platform it is for, and runs none of its scripts. The result is its folder. */
export function npmUnpacked(name: string, version: string): Source {
  function unpack(cwd: string): void {
    runTool("npm", ["pack", "--silent", `${name}@${version}`], { cwd });
    const [archive = ""] = readdirSync(cwd);
    runTool("tar", ["-xzf", archive], { cwd });
    rmSync(join(cwd, archive));
  }
  return { registry: "npm", version, install: (program) => join(cached(program, [name, version], unpack), "package") };
}

/**
 * Installs what the lock file in a folder of this repository names, and runs none of its scripts. `main` is the package
 * whose version counts. The result is the folder `node_modules`.
 */
export function npmLockFile(folder: string, main: string): Source {
  const read = (file: string) => readFileSync(join(repository, folder, file), "utf8");
  const files = ["package.json", "package-lock.json"];
  function fill(target: string): void {
    for (const file of files) writeFileSync(join(target, file), read(file));
    runTool("npm", ["ci", "--ignore-scripts", "--no-audit", "--no-fund"], { cwd: target });
  }
  return {
    registry: "npm",
    version: JSON.parse(read("package.json")).dependencies[main],
    install: (name) => join(cached(name, files.map(read), fill), "node_modules"),
  };
}
