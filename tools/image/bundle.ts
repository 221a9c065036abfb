/** Bundles programs for images: one JavaScript file each, and the native modules that they load. */
import { readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { build, type Metafile, type Plugin } from "esbuild";
import { replacementOf } from "../../operator/kube/client-library.ts";

export const root = join(import.meta.dirname, "../..");

/** Folders of the programs that have no top-level folder of their name. */
const nestedPrograms: Readonly<Record<string, string>> = {
  archiver: "archive/archiver",
  chaincode: "exporter/fabric/chaincode",
  checkpoint: "archive/checkpoint",
  keys: "lib/keys",
};

export interface Bundle {
  readonly files: readonly { readonly name: string; readonly contents: Uint8Array }[];
  /** Folders of the bundled packages, relative to the repository's root: `node_modules/yaml`. */
  readonly packages: readonly string[];
}

export interface BundleOptions {
  /** Directory with the programs' folders; absent: this repository. */
  readonly sources?: string;
  readonly plugins?: Plugin[];
  /** Expressions that are replaced by constants. */
  readonly define?: Record<string, string>;
  /** Directory in which the files will be. If given, each program has a source map that is relative to it. */
  readonly sourceMapsFor?: string;
}

/** Replaces the path of Koffi's native module, which it computes at run time, by that for the installed platform. */
export const koffi: Plugin = {
  name: "koffi",
  setup({ onLoad, onResolve }) {
    onResolve({ filter: /^koffi$/ }, () => ({ path: join(root, "node_modules/koffi/index.cjs") }));
    onLoad({ filter: /@koromix\/koffi-[\w-]+\/index\.js$/ }, ({ path }) => {
      const [, platform, arch] = basename(dirname(path)).split("-");
      return { contents: `module.exports = require("./${platform}_${arch}/koffi.node");` };
    });
  },
};

/**
 * Two modules of the Kafka client make a `require` of their own, which esbuild does not follow, so the image would lack
 * what they load (findings/platformatic-kafka-bundled.sh). Without those lines they use the bundle's.
 */
const kafka: Plugin = {
  name: "kafka",
  setup: ({ onLoad }) =>
    onLoad({ filter: /@platformatic\/kafka\/dist\/(ajv|protocol\/murmur2)\.js$/ }, ({ path }) => ({
      contents: readFileSync(path, "utf8").replace(/^ *(let require;|.*= createRequire\(.*)$/gm, ""),
    })),
};

/** Leaves out the parts of `@kubernetes/client-node` that no program calls: see `operator/kube/client-library.ts`. */
export const withoutGeneratedClients: Plugin = {
  name: "without generated clients",
  setup({ onLoad, onResolve }) {
    onResolve({ filter: /^(\.\/gen\/index\.js|undici)$/ }, ({ path, importer }) => {
      const source = replacementOf(path, importer);
      return source === undefined ? undefined : { path, namespace: "empty", pluginData: source };
    });
    onLoad({ filter: /./, namespace: "empty" }, ({ pluginData }) => ({ contents: pluginData }));
  },
};

/**
 * The gateway's verifier of signed headers is a file of its own, so that other gateways do not hold libxml2's text in
 * memory. Inlined, its dynamic import would also never resolve: libxml2-wasm has import cycles and a top-level await.
 */
const verifier = { in: "gateway/iso20022/signature/verify.ts", out: "verify-signature" };
const separateVerifier: Plugin = {
  name: "verifier",
  setup: ({ onResolve }) =>
    onResolve({ filter: /\/signature\/verify\.ts$/ }, ({ kind }) =>
      kind === "dynamic-import" ? { path: `./${verifier.out}.mjs`, external: true } : undefined,
    ),
};

/** Copies the script of the gateway's reference page, which is read only when someone opens it. */
const rapidoc: Plugin = {
  name: "rapidoc",
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /\/rapidoc-url\.ts$/ }, () => ({
      path: join(root, "node_modules/rapidoc/dist/rapidoc-min.js"),
    }));
    onLoad({ filter: /\/rapidoc-min\.js$/ }, ({ path }) => ({ contents: readFileSync(path), loader: "file" }));
  },
};

/** `programs` are folders with a `main.ts`. The same sources give the same bytes. Throws when a build fails. */
export async function bundlePrograms(
  programs: readonly string[],
  { sources = root, plugins = [], define = {}, sourceMapsFor }: BundleOptions = {},
): Promise<Bundle> {
  const outdir = sourceMapsFor ?? join(root, "dist");
  const { outputFiles, metafile } = await build({
    absWorkingDir: root,
    entryPoints: programs.flatMap((program) => [
      { in: join(sources, nestedPrograms[program] ?? program, "main.ts"), out: program },
      ...(program === "gateway" ? [{ ...verifier, in: join(sources, verifier.in) }] : []),
    ]),
    nodePaths: [join(root, "node_modules")],
    outdir,
    outExtension: { ".js": ".mjs" },
    bundle: true,
    platform: "node",
    format: "esm",
    target: "node26",
    write: false,
    metafile: true,
    sourcemap: sourceMapsFor !== undefined,
    sourcesContent: false,
    logLevel: "silent",
    plugins: [koffi, kafka, withoutGeneratedClients, separateVerifier, rapidoc, ...plugins],
    define,
    // The default entry of the Kafka client's helpers reads its WebAssembly from a file of the package.
    alias: { "@platformatic/wasm-utils": "@platformatic/wasm-utils/bundled" },
    // Fabric's client loads it only for keys in an HSM.
    external: ["pkcs11js"],
    loader: { ".node": "copy" },
    assetNames: "[name]",
    // CommonJS dependencies expect `require`, `__dirname` and `__filename`. Node writes its compile cache, if it has
    // one, only at an orderly exit: a program that is going to be killed must do that itself.
    banner: {
      js: `import { createRequire as require_, flushCompileCache as flush_ } from "node:module";
flush_();
const require = require_(import.meta.url), { dirname: __dirname, filename: __filename } = import.meta;`,
    },
  });
  return {
    files: outputFiles.map((file) => ({
      name: relative(outdir, file.path),
      contents: file.path.endsWith(".mjs") ? escapeComments(file.text) : file.contents,
    })),
    packages: packagesOf(metafile),
  };
}

/**
 * Escapes characters beyond ASCII in comments, as esbuild does in strings. With a single one of them, Node decodes a
 * program slowly, and keeps its text in memory with two bytes for each character.
 */
function escapeComments(program: string): Uint8Array {
  const inComment = /[\u0080-\uffff](?<=(?:\/\/|^ *\(?\*[ !]).*)/gm;
  const escaped = (character: string) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
  return Buffer.from(program.replace(inComment, escaped));
}

/** Returns the folders of the bundled packages, relative to the repository's root. */
export function packagesOf({ inputs }: Metafile): readonly string[] {
  const folders = Object.keys(inputs).flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []);
  return [...new Set(folders)].sort();
}

/** Writes each program to `NAME.mjs` in an existing directory, with the native modules that it loads, durably. */
export async function bundleInto(
  directory: string,
  programs: readonly string[],
  options: BundleOptions = {},
): Promise<void> {
  const { files } = await bundlePrograms(programs, options);
  for (const { name, contents } of files) writeFileSync(join(directory, name), contents, { flush: true });
}
