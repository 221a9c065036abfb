/** Programs that are compiled with this machine's Go, each when it is first needed. The result is the executable. */
import { globSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { cached, InstallError, repository, runTool, type Source } from "./source.ts";

// With the default garbage collection the compiler is a tenth slower.
const environment = { GOGC: "400", GOTOOLCHAIN: "local", GOWORK: "off", CGO_ENABLED: "0" };

interface Build {
  /** Path in the repository of the file that pins every module. */
  readonly modfile: string;
  /** The module whose version is the program's. */
  readonly module: string;
  /** An import path, or a folder relative to `modfile`. */
  readonly main: string;
  readonly flags?: (version: string) => readonly string[];
  readonly cgo?: true;
}

/** Builds a main package in one of this repository's Go modules. */
export function goBuild({ modfile, module, main, flags, cgo }: Build): Source {
  const path = join(repository, modfile);
  const cwd = dirname(path);
  const pins = readFileSync(path, "utf8");
  const version = pinnedVersion(pins, module);
  const build = ["build", `-modfile=${basename(path)}`, "-trimpath", "-buildvcs=false", ...(flags?.(version) ?? [])];
  const env = { ...environment, CGO_ENABLED: cgo ? "1" : "0" };

  function install(name: string): string {
    const ownFiles = globSync(`${main}/*.go`, { cwd }).toSorted();
    const inputs = [build, main, pins, ownFiles.map((file) => readFileSync(join(cwd, file), "utf8"))];
    const compile = (folder: string) => runTool("go", [...build, "-o", join(folder, name), main], { cwd, env });
    return join(cached(name, inputs, compile), name);
  }
  return { registry: "Go", version, install };
}

/** Builds a published command with the dependencies that its own module pins. */
export function goInstall(main: string, version: string): Source {
  const args = ["install", "-trimpath", ...quickBuild(), `${main}@${version}`];
  const compile = (folder: string) => runTool("go", args, { env: { ...environment, GOBIN: folder } });
  return { registry: "Go", version, install: (name) => join(cached(name, args, compile), basename(main)) };
}

/** Runs controller-gen over a module's package of API types. The result is a folder of CustomResourceDefinitions. */
export function generatedCrds(controllerGen: Source, modfile: string, module: string, types: string): Source {
  const path = join(repository, modfile);
  const version = pinnedVersion(readFileSync(path, "utf8"), module);
  const args = ["crd:ignoreUnexportedFields=true,maxDescLen=0", `paths=${module}/${types}`];
  function generate(folder: string): void {
    const options = { cwd: dirname(path), env: environment };
    runTool(controllerGen.install("controller-gen"), [...args, `output:crd:dir=${folder}`], options);
  }
  return { registry: "Go", version, install: (name) => cached(name, [args, version, controllerGen.version], generate) };
}

/** `pins`: the text of a go.mod, in which replacements come after requirements. */
function pinnedVersion(pins: string, module: string): string {
  const version = [...pins.matchAll(new RegExp(`\\s${module} (v\\S+)`, "g"))].at(-1)?.[1];
  if (version === undefined) throw new InstallError(`no Go module requires ${module}`);
  return version;
}

/** Flags for programs whose speed nobody measures. */
export const quickBuild = (linkerFlags: readonly string[] = []): readonly string[] => [
  // No debugging data and no inlining: this saves a third of the compilation.
  "-gcflags=all=-dwarf=false -l",
  // Includes only the Kubernetes discovery of Prometheus, and leaves out msgpack, which is not used here.
  "-tags=netgo,osusergo,remove_all_sd,enable_kubernetes_sd,nomsgpack",
  ["-ldflags=-s -w", ...linkerFlags].join(" "),
];

/** Linker flags without which an API server believes that it has no version. `version`: such as `v1.35.4`. */
export function versionStamps(version: string): readonly string[] {
  const [major, minor] = version.slice(1).split(".");
  return ["k8s.io/component-base/version", "k8s.io/client-go/pkg/version"].flatMap((path) => [
    `-X ${path}.gitVersion=${version}`,
    `-X ${path}.gitMajor=${major}`,
    `-X ${path}.gitMinor=${minor}`,
    `-X ${path}.gitTreeState=clean`,
    `-X ${path}.buildDate=2026-01-01T00:00:00Z`,
  ]);
}
