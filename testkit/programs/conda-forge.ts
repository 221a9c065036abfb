import { join } from "node:path";
import { cacheDirectory, cached, runTool, type Source } from "./source.ts";

/** Installs a package with micromamba. The result is `path` inside its environment. */
export function condaForge(name: string, version: string, path: string): Source {
  const spec = `${name}==${version}`;
  const create = (folder: string) => {
    const channel = ["--override-channels", "--channel", "conda-forge"];
    const env = { MAMBA_ROOT_PREFIX: join(cacheDirectory(), "micromamba") };
    runTool("micromamba", ["create", "--quiet", "--yes", "--prefix", join(folder, "env"), ...channel, spec], { env });
  };
  return { registry: "conda-forge", version, install: (program) => join(cached(program, spec, create), "env", path) };
}
