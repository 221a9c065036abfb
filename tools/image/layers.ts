/** Content of the image: Node with its libraries, the programs, a bill of materials, and the licences. */
import type { Plugin } from "esbuild";
import { billOfMaterials } from "./bill-of-materials.ts";
import { bundle } from "./bundle.ts";
import type { Layers } from "./config.ts";
import { licences } from "./licences.ts";
import { runtime } from "./runtime.ts";

/** Folders with a `main.ts`. The last program is started by the others, for keys in devices. */
export const programs = ["operator", "validator", "gateway", "checkpoint", "keys"];

/** `plugins` are for building another release from these sources. */
export async function imageLayers(plugins: Plugin[] = []): Promise<Layers> {
  const { files, libraries } = runtime();
  const { files: bundled, packages } = await bundle(programs, { plugins });
  const lists = {
    "validator-swarm.cdx.json": billOfMaterials(packages, libraries),
    "LICENSES.txt": licences(packages, libraries),
  };
  return {
    runtime: files,
    programs: [...bundled, ...Object.entries(lists).map(([name, text]) => ({ name, contents: Buffer.from(text) }))]
      .map(({ name, contents }) => ({ path: `app/${name}`, contents, executable: false }))
      .sort((a, b) => (a.path < b.path ? -1 : 1)),
  };
}
