/** Packages from npm that are no dependencies of the repository. */
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { cached, runTool, type Source } from "./source.ts";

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
