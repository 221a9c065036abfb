import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Plugin } from "esbuild";
import { type Image, referenceOf } from "../../../tools/image/config.ts";
import { buildImageLayers } from "../../../tools/image/layers.ts";
import { buildImageArchive } from "../../../tools/image/oci-archive.ts";
import type { AnyCluster } from "./cluster.ts";

/** Builds an image from these sources, as `plugins` change them, and loads it into every node under `name`. */
export async function loadImage(
  { plane, load }: AnyCluster,
  image: Image,
  name = referenceOf(image),
  plugins: Plugin[] = [],
): Promise<void> {
  const archive = join(plane.directory, "image.tar");
  writeFileSync(archive, buildImageArchive(image, await buildImageLayers(image, { plugins }), name).bytes);
  await load(archive);
  rmSync(archive);
}
