/**
 * The programs of the devnet and of test swarms as one file each, which starts in a third of the time that its sources
 * take. They are built once for each content of the sources.
 */
import { join } from "node:path";
import { openEntry } from "./program-cache/entries.ts";
import { digestOf, readOnlyFrom, readSources } from "./program-cache/sources.ts";

/** The pods' programs, the one that they start for keys in devices, and the devnet's own. */
const names = ["validator", "gateway", "checkpoint", "archiver", "exporter", "netting", "keys", "devnet"] as const;
/** Files by program. That of a pod has its container's name. */
export type Programs = Readonly<Record<(typeof names)[number], string>>;

const root = join(import.meta.dirname, "..");
const folders = [
  "lib",
  "examples",
  "protocol",
  "client",
  "validator",
  "archive",
  "gateway",
  "exporter",
  "netting",
  "operator",
];
const packages = ["package.json", "package-lock.json", "node_modules/.package-lock.json"];
/** Everything that the programs contain, and what decides how they are bundled. */
const inputs = [...folders, "cli", "devnet", ...packages, "tsconfig.json", "tools/image/bundle.ts"];

export const programCache = join(root, ".cache/bundles");

/**
 * Returns files that stay as long as this process runs. Calls `onBuild` if they must be built first, which takes
 * seconds. Rejects with esbuild's error, or with the system's when the cache cannot be written.
 */
export async function bundledPrograms(onBuild = () => {}): Promise<Programs> {
  const sources = readSources(root, inputs);
  const directory = await openEntry(programCache, digestOf(sources), async (draft) => {
    onBuild();
    const { bundleInto } = await import("../tools/image/bundle.ts");
    await bundleInto(draft, names, { plugins: [readOnlyFrom(sources, root)], sourceMapsFor: draft });
  });
  return Object.fromEntries(names.map((name) => [name, join(directory, `${name}.mjs`)])) as Programs;
}
