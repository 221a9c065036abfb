/** An image's bill of materials in CycloneDX 1.5, for vulnerability scanners and licence checks. */
import { execFileSync, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { readFileSync, realpathSync } from "node:fs";
import { join } from "node:path";
import { parseEnv } from "node:util";
import packageJson from "../../package.json" with { type: "json" };
import { root } from "./bundle.ts";
import type { GoModule } from "./prover.ts";

interface Component {
  readonly type: string;
  readonly name: string;
  readonly version?: string;
  readonly "bom-ref"?: string;
  readonly hashes?: readonly { readonly alg: string; readonly content: string }[];
}

/** The Node that is shipped. */
export interface ShippedNode {
  /** Path of its licence, absolute or from the repository's root. */
  readonly licence: string;
  /** Absent if the binary comes from a base image. */
  readonly sha256?: string | undefined;
}

/** The third parties' work in an image or an executable. */
export interface Contents {
  readonly node: ShippedNode;
  /** Folders of the bundled npm packages. */
  readonly packages: readonly string[];
  /** Paths of shared libraries of this machine. */
  readonly libraries?: readonly string[];
  readonly goModules?: readonly GoModule[];
}

/** There is no date or serial number, so the output is reproducible. Throws when npm does not know a package. */
export function buildSbom(subject: Component, { node, packages, libraries = [], goModules = [] }: Contents): string {
  // From the lock file, because npm refuses an installation that lacks the development packages.
  const args = ["sbom", "--sbom-format", "cyclonedx", "--package-lock-only"];
  const { $schema, bomFormat, specVersion, components } = JSON.parse(
    execFileSync("npm", args, { cwd: root, encoding: "utf8", maxBuffer: 64 << 20 }),
  ) as { readonly components: readonly Component[] } & Readonly<Record<string, unknown>>;
  const known = new Map(components.map((component) => [component["bom-ref"], component]));
  const bundled = packages.map((folder) => {
    const { name, version } = JSON.parse(readFileSync(join(root, folder, "package.json"), "utf8"));
    const component = known.get(`${name}@${version}`);
    if (component === undefined) throw new Error(`npm sbom does not list ${folder}`);
    return component;
  });
  const bill = {
    $schema,
    bomFormat,
    specVersion,
    version: 1,
    metadata: { component: { ...subject, version: packageJson.version } },
    components: [
      nodeComponent(node),
      ...librariesOf(libraries),
      ...new Set(bundled),
      ...goModules.map(({ name, version }) => ({
        type: "library",
        name,
        version,
        purl: `pkg:golang/${name}@${version}`,
      })),
    ],
  };
  return `${JSON.stringify(bill, undefined, 2)}\n`;
}

function nodeComponent({ sha256 }: ShippedNode): Component & { readonly purl: string; readonly cpe: string } {
  const { node: version } = packageJson.dependencies;
  const cpe = `cpe:2.3:a:nodejs:node.js:${version}:*:*:*:*:*:*:*`;
  const hashes = sha256 === undefined ? [] : [{ alg: "SHA-256", content: sha256 }];
  return { type: "application", name: "node", version, purl: `pkg:generic/node@${version}`, cpe, hashes };
}

/** Returns the Debian packages of the libraries, or the files with their hashes on other systems. */
function librariesOf(paths: readonly string[]): readonly Component[] {
  const components = paths.map((path) => findDebianPackage(path) ?? fileOf(path));
  // One package may contain several libraries.
  return [...new Map(components.map((component) => [component.name, component])).values()];
}

function fileOf(path: string) {
  const content = createHash("sha256").update(readFileSync(path)).digest("hex");
  return { type: "file", name: path, hashes: [{ alg: "SHA-256", content }] };
}

type DebianPackage = Component & { readonly purl: string };

/** Results by file, cached because each search reads the file lists of all packages. */
const packageCache = new Map<string, DebianPackage | undefined>();

/** Returns undefined without dpkg, and for a file of no package. */
export function findDebianPackage(path: string): DebianPackage | undefined {
  if (!packageCache.has(path)) packageCache.set(path, queryDpkg(path));
  return packageCache.get(path);
}

function queryDpkg(path: string): DebianPackage | undefined {
  const query = (...args: readonly string[]) => spawnSync("dpkg-query", args, { encoding: "utf8" }).stdout ?? "";
  // The package may list the file below /usr, to which /lib is a link.
  const [owner] = query("--search", path, realpathSync(path)).split(": ");
  if (!owner) return undefined;
  const format = ["Package", "Version", "Architecture", "source:Package"].map((field) => `\${${field}}`).join(" ");
  const [name = "", version = "", arch, source] = query("--show", `--showformat=${format}`, owner).split(" ");
  const { ID: system, VERSION_ID: release } = parseEnv(readFileSync("/etc/os-release", "utf8"));
  const qualifiers = `arch=${arch}&distro=${system}-${release}&upstream=${source}`;
  const purl = `pkg:deb/${system}/${name}@${encodeURIComponent(version)}?${qualifiers}`;
  return { type: "library", name, version, purl };
}
