/** A page's files, bundled from their sources at its first visit. The plugin's build does it in advance. */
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
const directories = { console: pageDirectory, desk: join(import.meta.dirname, "../desk/page") };
export type PageName = keyof typeof directories;

/** What `locked.html` says of each page, as HTML. */
const lockedTexts = {
  console: { risk: "It shows every bank's balances", command: "<code>npm start</code> or <code>swarm console</code>" },
  desk: { risk: "It can move a bank's money", command: "<code>swarm desk</code>" },
};

/** Finds packages from the sources, wherever the bundle of this program is. */
const packages = createRequire(pageDirectory);

/** Returns the assets by path. They come only from this package and its dependencies; the page loads nothing else. */
export function buildAssets(page: PageName): ReadonlyMap<string, Asset> {
  const plotStyle = packages.resolve("uplot/dist/uPlot.min.css");
  const read = (name: string, from: PageName = page) => readFileSync(join(directories[from], name), "utf8");
  // The desk adds to the console's style.
  const below = page === "console" ? readFileSync(plotStyle, "utf8") : read("style.css", "console");
  const style = `${below}\n${read("style.css")}`;
  const { risk, command } = lockedTexts[page];
  const locked = read("locked.html", "console")
    .replace("{{page}}", page)
    .replace("{{risk}}", risk)
    .replace("{{command}}", command);
  return new Map<string, Asset>([
    ["/", { type: "text/html; charset=utf-8", content: read("index.html") }],
    ["/locked.html", { type: "text/html; charset=utf-8", content: locked }],
    ["/style.css", { type: "text/css; charset=utf-8", content: style }],
    ["/main.js", { type: "text/javascript; charset=utf-8", content: bundleScript(directories[page]) }],
    ["/icon.svg", { type: "image/svg+xml", content: read("icon.svg", "console") }],
  ]);
}

function bundleScript(directory: string): string {
  const { buildSync, stop }: typeof import("esbuild") = packages("esbuild");
  const { outputFiles } = buildSync({
    entryPoints: [join(directory, "main.ts")],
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
