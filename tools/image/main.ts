/** `npm run image`. It needs no container tool, and the same sources and machine give the same digest. */
import { chmodSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { parseScriptArguments } from "../../lib/script-arguments.ts";
import { root } from "./bundle.ts";
import { imageName, layerNames, renderDockerfile } from "./config.ts";
import { buildImageLayers } from "./layers.ts";
import { architecture, buildOciArchive } from "./oci-archive.ts";

const help = `npm run image -- [--prover] [DIRECTORY]

Builds the image into DIRECTORY (default: dist), as an OCI archive and as the context of a Dockerfile.

  --prover  add the netting prover, which needs Go`;

const { values, positionals } = parseScriptArguments(help, {
  allowPositionals: true,
  options: { prover: { type: "boolean" } },
});
const [directory = join(root, "dist")] = positionals;
const out = resolve(directory);

const layers = await buildImageLayers([], values.prover);
const context = join(out, "image");
rmSync(context, { recursive: true, force: true });
mkdirSync(context, { recursive: true });
writeFileSync(join(context, "Dockerfile"), renderDockerfile());
for (const layer of layerNames)
  for (const { path, contents, executable } of layers[layer]) {
    const file = join(context, layer, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, contents);
    // Set explicitly, because users other than the owner read the files in the image, whatever the umask here.
    chmodSync(file, executable ? 0o755 : 0o644);
  }

const { bytes, digest, sizes } = buildOciArchive(layers);
const archive = join(out, `${imageName.replace(":", "-")}-${architecture}.oci.tar`);
writeFileSync(archive, bytes);

const mebibytes = (size: number) => `${(size / 2 ** 20).toFixed(1)} MiB`;
const parts = layerNames.map((name, index) => `${name} ${mebibytes(sizes[index] ?? 0)}`).join(", ");
console.log(`${archive}\n${digest}\n${mebibytes(bytes.length)}: ${parts}`);
