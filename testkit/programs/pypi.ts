import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { cached, repository, runTool, type Source } from "./source.ts";

const pipInstall = ["-m", "pip", "install", "--quiet", "--no-compile"];

/** Compiled packages fit one version of Python only. */
const pythonVersion = () => runTool("python3", ["--version"]);

/** Installs a library with its dependencies. The result is a folder for PYTHONPATH. */
export function pip(name: string, version: string): Source {
  const requirement = `${name}==${version}`;
  const fill = (folder: string) => runTool("python3", [...pipInstall, "--target", folder, requirement]);
  return { registry: "PyPI", version, install: (program) => cached(program, [requirement, pythonVersion()], fill) };
}

/** Unpacks a wheel with this hash and runs none of its code. The result is the folder of its files. */
export function wheel(name: string, version: string, sha256: string): Source {
  const requirement = `${name}==${version} --hash=sha256:${sha256}`;
  function unpack(folder: string): void {
    const file = join(folder, "requirements.txt");
    writeFileSync(file, requirement);
    const only = ["--no-deps", "--only-binary=:all:", "--require-hashes", "--ignore-requires-python"];
    runTool("python3", [...pipInstall, ...only, "--target", folder, "--requirement", file]);
  }
  const install = (program: string) => cached(program, requirement, unpack);
  return { registry: "PyPI", version, sha256: { any: sha256 }, install };
}

/** Debian's PyICU saves minutes. Where it does not fit, pip compiles one. */
const borrowIcu = `apt-get download python3-icu && dpkg -x python3-icu*.deb deb &&
  PYTHONPATH=deb/usr/lib/python3/dist-packages bin/python -c 'import icu' &&
  cp -r deb/usr/lib/python3/dist-packages/* lib/python3*/site-packages/`;

/** Makes a virtual environment from a requirements file of this repository. The result is its interpreter. */
export function pipRequirements(file: string): Source {
  const requirements = readFileSync(join(repository, file), "utf8").trim().split("\n");
  function create(folder: string): void {
    runTool("python3", ["-m", "venv", folder]);
    spawnSync("sh", ["-c", borrowIcu], { cwd: folder });
    runTool(join(folder, "bin/python"), [...pipInstall, ...requirements]);
  }
  return {
    registry: "PyPI",
    version: requirements[0] ?? "",
    install: (name) => join(cached(name, [requirements, pythonVersion()], create), "bin/python"),
  };
}
