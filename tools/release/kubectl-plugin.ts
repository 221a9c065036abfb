/**
 * Builds the kubectl plugin as one executable: Node with cli/ and its native modules. It needs neither Node nor
 * packages on the target machine.
 */

import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { gzipSync } from "node:zlib";
import { build, type Plugin } from "esbuild";
import { stringify } from "yaml";
import { readShippedExperiments } from "../../cli/chaos/experiment/shipped-experiments.ts";
import { type Asset, buildAssets, type PageName, pagePackages } from "../../cli/console/assets.ts";
import { readCommit } from "../../cli/version.ts";
import { deviceSubcommand } from "../../lib/keys/device-process-client.ts";
import { buildTar } from "../../lib/tar.ts";
import packageJson from "../../package.json" with { type: "json" };
import { koffi, packagesOf, root, withoutGeneratedClients } from "../image/bundle.ts";
import { collectLicences } from "../image/licences.ts";
import { packagedNode, verifyNodeBinary } from "../image/node-and-shared-libraries.ts";
import { architecture } from "../image/oci-archive.ts";
import { buildSbom } from "../image/sbom.ts";

export const pluginName = "kubectl-swarm";

/** Native modules load from files only. Each run writes its own into a private folder, and removes it at once. */
const loader = (name: string) => `
const { getRawAsset } = require("node:sea");
const { mkdtempSync, rmSync, writeFileSync } = require("node:fs");
const { join } = require("node:path");
const folder = mkdtempSync(join(require("node:os").tmpdir(), "${pluginName}-"));
try {
  const file = join(folder, "${name}");
  writeFileSync(file, Buffer.from(getRawAsset("${name}")));
  process.dlopen(module, file);
} finally {
  rmSync(folder, { recursive: true });
}`;

/** Adds native modules to `assets`, by file name. */
const nativeModulesPlugin = (assets: Map<string, string>): Plugin => ({
  name: "machine code",
  setup({ onLoad }) {
    onLoad({ filter: /\.node$/ }, ({ path }) => {
      assets.set(basename(path), path);
      return { contents: loader(basename(path)), loader: "js" };
    });
  },
});

/** Replaces the modules that read files of the repository by what they return. */
const repositoryFiles = (pageFiles: Record<PageName, readonly (readonly [string, Asset])[]>): Plugin => ({
  name: "repository files",
  setup({ onLoad }) {
    onLoad({ filter: /\/cli\/chaos\/experiment\/shipped-experiments\.ts$/ }, () => ({
      contents: `export const readShippedExperiments = () => new Map(${JSON.stringify([...readShippedExperiments()])});`,
    }));
    onLoad({ filter: /\/cli\/console\/assets\.ts$/ }, () => ({
      contents: `export const buildAssets = (page) => new Map((${JSON.stringify(pageFiles)})[page]);`,
    }));
  },
});

/** The program starts itself again to use keys in devices. */
const start = `if (process.argv[2] === "${deviceSubcommand}") import("./lib/keys/main.ts"); else import("./cli/main.ts");`;

export interface PluginFiles {
  /** Archive for krew, and for manual installation. */
  readonly archive: Uint8Array;
  /** Bill of materials, CycloneDX. */
  readonly bill: Uint8Array;
}

export async function buildKubectlPlugin(): Promise<PluginFiles> {
  const assets = new Map<string, string>();
  const pageFiles = { console: [...buildAssets("console")], desk: [...buildAssets("desk")] };
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    stdin: { contents: start, resolveDir: root },
    bundle: true,
    platform: "node",
    format: "cjs",
    target: "node26",
    write: false,
    metafile: true,
    logLevel: "silent",
    define: { RELEASE_COMMIT: JSON.stringify(readCommit()) },
    plugins: [nativeModulesPlugin(assets), koffi, withoutGeneratedClients, repositoryFiles(pageFiles)],
  });
  const shipped = { node: packagedNode, packages: [...packagesOf(metafile), ...pagePackages] };
  const bill = Buffer.from(buildSbom({ type: "application", name: pluginName }, shipped));
  const contents = await buildExecutable(outputFiles[0]?.contents ?? new Uint8Array(), assets);
  const archive = buildTar([
    { path: pluginName, contents, executable: true },
    { path: "LICENSES.txt", contents: Buffer.from(collectLicences(shipped)), executable: false },
  ]);
  return { archive: gzipSync(archive), bill };
}

/** Returns Node with an embedded script and its assets. */
async function buildExecutable(script: Uint8Array, assets: ReadonlyMap<string, string>): Promise<Uint8Array> {
  const folder = mkdtempSync(join(tmpdir(), "plugin-"));
  const file = (name: string) => join(folder, name);
  try {
    writeFileSync(file("main.cjs"), script);
    const config = {
      // The path is embedded in the program, so it must be the same on every machine.
      main: "main.cjs",
      output: pluginName,
      // Sorted, because they are found in no fixed order.
      assets: Object.fromEntries([...assets].sort()),
      disableExperimentalSEAWarning: true,
      // Node options from the environment have no effect.
      execArgvExtension: "none",
    };
    writeFileSync(file("sea.json"), JSON.stringify(config));
    // Node embeds the script in a copy of itself.
    verifyNodeBinary();
    execFileSync(process.execPath, ["--build-sea", "sea.json"], { cwd: folder, stdio: "pipe" });
    return readFileSync(file(pluginName));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/**
 * Returns the manifest for krew, which needs a URL but can install a local archive instead
 * (docs/operations/install.md).
 */
export function buildKrewManifest(archive: string, sha256: string): Uint8Array {
  const { version } = packageJson;
  const manifest = {
    apiVersion: "krew.googlecontainertools.github.com/v1alpha2",
    kind: "Plugin",
    metadata: { name: "swarm" },
    spec: {
      version: `v${version}`,
      shortDescription: "Watch, scale and upgrade swarms of validators",
      platforms: [
        {
          selector: { matchLabels: { os: process.platform, arch: architecture } },
          uri: `https://releases.bank.example/validator-swarm/${version}/${archive}`,
          sha256,
          bin: pluginName,
        },
      ],
    },
  };
  return Buffer.from(stringify(manifest));
}
