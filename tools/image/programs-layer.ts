/** `/app` of an image. Nothing here loads a native module, so the installed ones may be of another architecture. */
import type { Plugin } from "esbuild";
import { bundlePrograms } from "./bundle.ts";
import type { Image, ImageFile } from "./config.ts";
import { collectLicences } from "./licences.ts";
import { buildSbom, type Contents } from "./sbom.ts";

/** Returns the programs, and the bill of materials and the licences of them and of `runtime`. */
export async function buildProgramsLayer(
  image: Image,
  runtime: Omit<Contents, "packages">,
  plugins: Plugin[] = [],
): Promise<readonly ImageFile[]> {
  const { files, packages } = await bundlePrograms(image.programs, { plugins });
  const contents = { ...runtime, packages };
  const lists = [
    {
      name: `${image.name}.cdx.json`,
      contents: Buffer.from(buildSbom({ type: "container", name: image.name }, contents)),
    },
    { name: "LICENSES.txt", contents: Buffer.from(collectLicences(contents)) },
  ];
  return [...files, ...lists]
    .map(({ name, contents }) => ({ path: `app/${name}`, contents, executable: false }))
    .sort((a, b) => (a.path < b.path ? -1 : 1));
}
