/** The runtime: Node from its npm package, and the shared libraries of this machine that Node and the programs load. */
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
// The programs' native modules are loaded here, so that this process has their libraries too.
import "@chainsafe/blst";
import "@chainsafe/hashtree";
import "koffi";
import type { ImageFile } from "./config.ts";
import known from "./node.json" with { type: "json" };
import type { ShippedNode } from "./sbom.ts";

export interface Runtime {
  readonly files: readonly ImageFile[];
  /** Paths of the libraries on this machine. */
  readonly libraries: readonly string[];
}

/** Earlier versions load more libraries to look up names, which no program lists. */
const minGlibc = 2.34;

/** SHA-256 of Node's binary by platform, because npm installs it by a script that checks no lock file. */
const digests: Readonly<Record<string, string>> = known.sha256;
const platform = `${process.platform}-${process.arch}`;

/** The npm package `node` installs another package with the binary for this machine. */
export const packagedNode: ShippedNode = {
  licence: `node_modules/node/node_modules/node-${platform}/LICENSE`,
  sha256: digests[platform],
};

/** Returns this machine's Node. Throws when `program` is not the binary that tools/image/node.json names. */
export function verifyNodeBinary(program: Uint8Array = readFileSync(process.execPath)): Uint8Array {
  const digest = createHash("sha256").update(program).digest("hex");
  if (digest !== digests[platform])
    throw new Error(
      `${process.execPath} has the digest ${digest}, and tools/image/node.json names ${digests[platform] ?? "none"} for Node ${known.version} on ${platform}: call \`npm run\`, which takes the Node that comes with the packages`,
    );
  return program;
}

const readReport = () =>
  process.report.getReport() as {
    readonly header: { readonly glibcVersionRuntime?: string };
    readonly sharedObjects: readonly string[];
  };

/** Returns why this machine's libraries do not make an image; undefined if they do. */
export function findHostProblem(): string | undefined {
  if (Number(readReport().header.glibcVersionRuntime ?? 0) >= minGlibc) return undefined;
  return `This build copies the machine's libraries, which takes Linux with glibc ${minGlibc} or later. Use the Dockerfile: docker build .`;
}

/** Throws what `findHostProblem` finds. */
export function collectRuntime(): Runtime {
  const problem = findHostProblem();
  if (problem !== undefined) throw new Error(problem);
  const libraries = readReport()
    .sharedObjects.filter((path) => /^\/.*\.so\b/.test(path))
    .sort();
  const executable = (path: string, from: string) => ({ path, contents: readFileSync(from), executable: true });
  // An image has no cache of libraries, so its loader would miss one from elsewhere, such as a newer compiler's.
  const searched = dirname(libraries.find((path) => basename(path).startsWith("libc.so"))!);
  const placeOf = (path: string) => (/^(\/usr)?\/lib(64)?\//.test(path) ? path : join(searched, basename(path)));
  return {
    files: [
      { path: "usr/local/bin/node", contents: verifyNodeBinary(), executable: true },
      ...libraries.map((path) => executable(placeOf(path).slice(1), path)),
      // Makes the hosts file that a kubelet writes take precedence over DNS.
      { path: "etc/nsswitch.conf", contents: Buffer.from("hosts: files dns\n"), executable: false },
    ],
    libraries,
  };
}
