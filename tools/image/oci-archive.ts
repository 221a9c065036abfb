/** Writes an OCI image as one file, for registries and container tools. The same files give the same bytes. */
import { createHash } from "node:crypto";
import { zstdCompressSync } from "node:zlib";
import { buildTar } from "../../lib/tar.ts";
import { configOf, type Image, type ImageFile, type Layers, layerNames, referenceOf } from "./config.ts";

export interface ImageArchive {
  readonly bytes: Uint8Array;
  /** Digest of the manifest, `sha256:…`, by which registries identify the image. */
  readonly digest: string;
  /** Compressed size of each layer, in order: the bytes that a node pulls. */
  readonly sizes: readonly number[];
}

interface Blob {
  readonly mediaType: string;
  readonly digest: string;
  readonly size: number;
}

interface ArchiveOptions {
  /** The image's name on nodes that load the file. */
  readonly name: string;
  readonly config: { readonly User: string; readonly Entrypoint: readonly string[] };
}

const architectures: Readonly<Record<string, string>> = { x64: "amd64" };
/** This machine's architecture, named as container tools do. */
export const architecture = architectures[process.arch] ?? process.arch;

export const archiveNameOf = (image: Image) => `${referenceOf(image).replace(":", "-")}-${architecture}.oci.tar`;

/** Archives one of our own images. */
export function buildImageArchive(image: Image, layers: Layers, name = referenceOf(image)): ImageArchive {
  return buildOciArchive(layers, { name, config: configOf(image) });
}

export function buildOciArchive(layers: Layers, { name, config: wanted }: ArchiveOptions): ImageArchive {
  const blobs = new Map<string, ImageFile>();
  const blob = (type: string, contents: Uint8Array): Blob => {
    const digest = digestOf(contents);
    blobs.set(digest, file(pathOf(digest), contents));
    return { mediaType: `application/vnd.oci.image.${type}`, digest, size: contents.length };
  };
  const diffs = layerNames.filter((name) => layers[name].length > 0).map((name) => buildTar(layers[name]));
  const packed = diffs.map((diff) => blob("layer.v1.tar+zstd", zstdCompressSync(diff)));
  const rootfs = { type: "layers", diff_ids: diffs.map(digestOf) };
  const config = blob("config.v1+json", json({ architecture, os: "linux", config: wanted, rootfs }));
  const { mediaType, ...manifest } = blob("manifest.v1+json", json({ schemaVersion: 2, config, layers: packed }));
  const annotations = {
    "org.opencontainers.image.ref.name": name,
    // containerd uses this name when a node loads the image, and invents one otherwise.
    "io.containerd.image.name": name.includes("/") ? name : `docker.io/library/${name}`,
  };
  const bytes = buildTar([
    file("oci-layout", json({ imageLayoutVersion: "1.0.0" })),
    file("index.json", json({ schemaVersion: 2, manifests: [{ mediaType, ...manifest, annotations }] })),
    // `docker load` reads this file.
    file(
      "manifest.json",
      json([{ Config: pathOf(config.digest), RepoTags: [name], Layers: packed.map(({ digest }) => pathOf(digest)) }]),
    ),
    ...blobs.values(),
  ]);
  return { bytes, digest: manifest.digest, sizes: packed.map(({ size }) => size) };
}

const file = (path: string, contents: Uint8Array): ImageFile => ({ path, contents, executable: false });
const json = (value: unknown) => Buffer.from(JSON.stringify(value));
const digestOf = (contents: Uint8Array) => `sha256:${createHash("sha256").update(contents).digest("hex")}`;
const pathOf = (digest: string) => `blobs/${digest.replace(":", "/")}`;
