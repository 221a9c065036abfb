/**
 * Builds third-party programs for the suites: Kubernetes, Prometheus, an object store, Chaos Mesh. One go.mod pins
 * their modules, so that shared packages are compiled once. newest.mod pins those of the newest Kubernetes.
 */
import { execFileSync, spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { existsSync, globSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";

const source = import.meta.dirname;
/** Directory that is kept between runs, outside version control. */
const cache = join(source, "../../.cache/programs");

/** Main packages, by the names that Go gives their programs. */
const packages = {
  hyper: "./hyper",
  pause: "./pause",
  prometheus: "github.com/prometheus/prometheus/cmd/prometheus",
  promtool: "github.com/prometheus/prometheus/cmd/promtool",
  versitygw: "github.com/versity/versitygw/cmd/versitygw",
  "chaos-controller-manager": "./chaos-controller-manager",
  "chaos-daemon": "github.com/chaos-mesh/chaos-mesh/cmd/chaos-daemon",
  "kube-router": "github.com/cloudnativelabs/kube-router/v2/cmd/kube-router",
} as const;
export type ProgramName = keyof typeof packages;
export const programNames = Object.keys(packages) as readonly ProgramName[];
/** These programs need a C compiler. */
const cgoPrograms: ReadonlySet<ProgramName> = new Set(["chaos-daemon"]);

/** Releases of Kubernetes, by the names of the files that pin their modules. */
const releases = { go: "1.35.4", newest: "1.37.3" } as const;
export type Release = keyof typeof releases;

function flagsOf(release: Release): readonly string[] {
  // The API server and `kubectl version` report this version; without it the server believes that it has none.
  const version = releases[release];
  const [major, minor] = version.split(".");
  const stamps = ["k8s.io/component-base/version", "k8s.io/client-go/pkg/version"].flatMap((path) => [
    `-X ${path}.gitVersion=v${version}`,
    `-X ${path}.gitMajor=${major}`,
    `-X ${path}.gitMinor=${minor}`,
    `-X ${path}.gitTreeState=clean`,
    `-X ${path}.buildDate=2026-01-01T00:00:00Z`,
  ]);
  return [
    "-trimpath",
    // No debugging data and no inlining: this saves a third of the compilation, and the programs are fast enough for a
    // few minutes' use.
    "-gcflags=all=-dwarf=false -l",
    // Includes only the Kubernetes discovery of Prometheus, and leaves out msgpack, which is not used here.
    "-tags=netgo,osusergo,remove_all_sd,enable_kubernetes_sd,nomsgpack",
    `-ldflags=-s -w ${stamps.join(" ")}`,
  ];
}
// With the default garbage collection the compiler is a tenth slower.
const environment = { GOGC: "400", GOTOOLCHAIN: "local", GOFLAGS: "-mod=readonly" };

/**
 * Returns the programs' paths and builds the missing ones, which takes minutes on two cores. Throws when Go is missing
 * or fails.
 */
export async function buildPrograms<Name extends ProgramName>(
  names: readonly Name[],
  progress: (line: string) => void,
  release: Release = "go",
): Promise<Readonly<Record<Name, string>>> {
  const directory = directoryOf(release);
  const missing = names.filter((name) => !existsSync(join(directory, name)));
  if (missing.length > 0) {
    progress(`building ${missing.join(", ")} (some minutes the first time)`);
    const started = performance.now();
    // Programs built from earlier sources take 100 MB each.
    const kept = (Object.keys(releases) as Release[]).map(directoryOf);
    for (const old of existsSync(cache) ? readdirSync(cache).map((name) => join(cache, name)) : [])
      if (!kept.includes(old)) rmSync(old, { recursive: true });
    for (const cgo of [false, true])
      await runGoBuild(
        missing.filter((name) => cgoPrograms.has(name) === cgo),
        cgo,
        release,
      );
    progress(`built in ${((performance.now() - started) / 1_000).toFixed(0)} s`);
  }
  return Object.fromEntries(names.map((name) => [name, join(directory, name)])) as Record<Name, string>;
}

/** Returns the directory of a module's sources. Downloads them, because built programs outlive Go's module cache. */
export function moduleDirectory(path: string): string {
  const output = execFileSync("go", ["mod", "download", "-json", path], {
    cwd: source,
    env: { ...process.env, ...environment },
    encoding: "utf8",
  });
  return JSON.parse(output).Dir;
}

async function runGoBuild(names: readonly ProgramName[], cgo: boolean, release: Release): Promise<void> {
  if (names.length === 0) return;
  const directory = directoryOf(release);
  const staging = join(directory, `building-${process.pid}`);
  mkdirSync(staging, { recursive: true });
  try {
    const flags = [`-modfile=${release}.mod`, ...flagsOf(release), "-o", `${staging}/`];
    const go = spawn("go", ["build", ...flags, ...names.map((name) => packages[name])], {
      cwd: source,
      env: { ...process.env, ...environment, CGO_ENABLED: cgo ? "1" : "0" },
      stdio: ["ignore", "inherit", "inherit"],
    });
    const [code] = await once(go, "close");
    if (code !== 0) throw new Error(`go build ended with ${code}`);
    for (const name of names) renameSync(join(staging, name), join(directory, name));
  } finally {
    rmSync(staging, { recursive: true, force: true });
  }
}

/** The cache directory, keyed by a hash of the build inputs. */
function directoryOf(release: Release): string {
  const hash = createHash("sha256").update(flagsOf(release).join("\n"));
  const sources = globSync(["**/*.go", `${release}.{mod,sum}`], { cwd: source });
  for (const name of sources.toSorted()) hash.update(readFileSync(join(source, name)));
  return join(cache, hash.digest("hex").slice(0, 16));
}
