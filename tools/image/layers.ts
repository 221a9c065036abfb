/** Content of the image: Node with its libraries, the programs, a bill of materials, and the licences. */
import type { Plugin } from "esbuild";
import { bundlePrograms } from "./bundle.ts";
import type { Layers } from "./config.ts";
import { collectLicences } from "./licences.ts";
import { collectRuntime } from "./node-and-shared-libraries.ts";
import { collectProver } from "./prover.ts";
import { buildSbom } from "./sbom.ts";

/** Folders with a `main.ts`. The last program is started by the others, for keys in devices. */
export const programs = [
  "operator",
  "validator",
  "gateway",
  "checkpoint",
  "archiver",
  "exporter",
  "netting",
  "chaincode",
  "keys",
];

/** `plugins` are for building another release from these sources. `withProver` needs Go. */
export async function buildImageLayers(plugins: Plugin[] = [], withProver = false): Promise<Layers> {
  const prover = withProver ? await collectProver() : undefined;
  const { files, libraries } = collectRuntime();
  const { files: bundled, packages } = await bundlePrograms(programs, { plugins });
  const lists = {
    "validator-swarm.cdx.json": buildSbom(packages, libraries, undefined, prover?.modules),
    "LICENSES.txt": collectLicences(packages, libraries, prover?.modules),
  };
  return {
    runtime: prover ? [...files, prover.file] : files,
    programs: [...bundled, ...Object.entries(lists).map(([name, text]) => ({ name, contents: Buffer.from(text) }))]
      .map(({ name, contents }) => ({ path: `app/${name}`, contents, executable: false }))
      .sort((a, b) => (a.path < b.path ? -1 : 1)),
  };
}
