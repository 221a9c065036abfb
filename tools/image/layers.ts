/** Content of an image that is built on this machine: its Node with the libraries, and the programs. */
import type { Plugin } from "esbuild";
import type { Image, Layers } from "./config.ts";
import { collectRuntime, packagedNode } from "./node-and-shared-libraries.ts";
import { buildProgramsLayer } from "./programs-layer.ts";
import { collectProver } from "./prover.ts";

export interface LayerOptions {
  /** For building another release from these sources. */
  readonly plugins?: Plugin[];
  /** Adds the prover, if the image has the netting agent. Needs Go. */
  readonly withProver?: boolean;
}

export async function buildImageLayers(image: Image, { plugins, withProver }: LayerOptions = {}): Promise<Layers> {
  const prover = withProver && image.programs.includes("netting") ? await collectProver() : undefined;
  const { files, libraries } = collectRuntime();
  const runtime = { node: packagedNode, libraries, goModules: prover?.modules ?? [] };
  return {
    runtime: prover ? [...files, prover.file] : files,
    programs: await buildProgramsLayer(image, runtime, plugins),
  };
}
