/** `npm run image`. It needs no container tool, and the same sources and machine give the same digests. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseScriptArguments } from "../../lib/script-arguments.ts";
import { root } from "./bundle.ts";
import { images, layerNames } from "./config.ts";
import { buildImageLayers } from "./layers.ts";
import { findHostProblem } from "./node-and-shared-libraries.ts";
import { archiveNameOf, buildImageArchive } from "./oci-archive.ts";

const help = `npm run image -- [--prover] [DIRECTORY]

Builds both images into DIRECTORY (default: dist), as OCI archives. Needs Linux; the Dockerfile does not.

  --prover  add the netting prover to the extensions, which needs Go`;

const { values, positionals } = parseScriptArguments(help, {
  allowPositionals: true,
  options: { prover: { type: "boolean", default: false } },
});
const problem = findHostProblem();
if (problem !== undefined) {
  console.error(problem);
  process.exit(1);
}
const out = resolve(positionals[0] ?? join(root, "dist"));
mkdirSync(out, { recursive: true });

const mebibytes = (size: number) => `${(size / 2 ** 20).toFixed(1)} MiB`;
for (const image of images) {
  const { bytes, digest, sizes } = buildImageArchive(
    image,
    await buildImageLayers(image, { withProver: values.prover }),
  );
  const archive = join(out, archiveNameOf(image));
  writeFileSync(archive, bytes);
  const parts = layerNames.map((name, index) => `${name} ${mebibytes(sizes[index] ?? 0)}`).join(", ");
  console.log(`${archive}\n${digest}\n${mebibytes(bytes.length)}: ${parts}`);
}
