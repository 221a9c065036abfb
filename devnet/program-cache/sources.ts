/** The sources of programs as they are at one moment, so that bundles contain exactly what their digest covers. */
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { dirname, extname, join, relative } from "node:path";
import type { Loader, Plugin } from "esbuild";

/** Contents by absolute path, in a fixed order. */
export type Sources = ReadonlyMap<string, Buffer>;

const loaders: Readonly<Record<string, Loader>> = { ".ts": "ts", ".js": "js", ".json": "json" };
/** Names of files and folders that no program contains, or that the lock file stands for. */
const ignored = /^\.|^(testing|node_modules)$|\.(test|bench|d)\.ts$/;

/** Reads files, and the code in folders. `paths` are relative to `root`. Throws when one is missing. */
export function readSources(root: string, paths: readonly string[]): Sources {
  const files = paths
    .map((path) => join(root, path))
    .flatMap((path) => (statSync(path).isDirectory() ? listCode(path) : [path]));
  return new Map(files.sort().map((file) => [file, readFileSync(file)]));
}

function listCode(folder: string): readonly string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    if (ignored.test(entry.name)) return [];
    const path = join(folder, entry.name);
    if (entry.isDirectory()) return listCode(path);
    return extname(path) in loaders ? [path] : [];
  });
}

/** Returns 16 hexadecimal digits that cover every path and content, and the Node that runs them. */
export function digestOf(sources: Sources, node = `${process.version} ${process.platform} ${process.arch}`): string {
  const hash = createHash("sha256").update(node);
  for (const [path, content] of sources) hash.update(`\0${path}\0${content.length}\0`).update(content);
  return hash.digest("hex").slice(0, 16);
}

/**
 * Makes esbuild read `sources` instead of files that an editor may be saving. A build fails if it needs another file
 * outside the packages, because a change of that file would go unnoticed.
 */
export const readOnlyFrom = (sources: Sources, root: string): Plugin => ({
  name: "sources",
  setup({ onLoad }) {
    onLoad({ filter: /./ }, ({ path }) => {
      const name = relative(root, path);
      if (name.includes("node_modules")) return undefined;
      const text = sources.get(path)?.toString();
      if (text === undefined) return { errors: [{ text: `${name} is not among the sources that the digest covers` }] };
      // The devnet finds manifests and its page beside its sources, not beside its bundle.
      const contents = text.replaceAll("import.meta.dirname", JSON.stringify(dirname(path)));
      return { contents, loader: loaders[extname(path)] ?? "js" };
    });
  },
});
