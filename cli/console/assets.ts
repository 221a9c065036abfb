/** The page's files, bundled at its first visit from the sources in this folder. The plugin's build does it in advance. */
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";

export interface Asset {
  readonly type: string;
  readonly content: string;
}

/** The folders of the packages that the page contains. */
export const pagePackages = ["node_modules/uplot"];

const pageDirectory = join(import.meta.dirname, "page");
/** Finds packages from the sources, wherever the bundle of this program is. */
const packages = createRequire(pageDirectory);

/** Returns the assets by path. They come only from this package and its dependencies; the page loads nothing else. */
export function buildAssets(): ReadonlyMap<string, Asset> {
  const plotStyle = packages.resolve("uplot/dist/uPlot.min.css");
  const read = (name: string) => readFileSync(join(pageDirectory, name), "utf8");
  const style = `${readFileSync(plotStyle, "utf8")}\n${read("style.css")}`;
  return new Map<string, Asset>([
    ["/", { type: "text/html; charset=utf-8", content: read("index.html") }],
    ["/locked.html", { type: "text/html; charset=utf-8", content: read("locked.html") }],
    ["/style.css", { type: "text/css; charset=utf-8", content: style }],
    ["/main.js", { type: "text/javascript; charset=utf-8", content: bundleScript() }],
    ["/icon.svg", { type: "image/svg+xml", content: read("icon.svg") }],
  ]);
}

function bundleScript(): string {
  const { buildSync, stop }: typeof import("esbuild") = packages("esbuild");
  const { outputFiles } = buildSync({
    entryPoints: [join(pageDirectory, "main.ts")],
    bundle: true,
    format: "esm",
    target: "es2023",
    minify: true,
    write: false,
    logLevel: "silent",
  });
  // Otherwise esbuild's thread and process keep their memory.
  void stop();
  const [output] = outputFiles;
  if (output === undefined) throw new Error("the page's bundle is empty");
  return output.text;
}
