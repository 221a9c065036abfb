/** The two images: their names, programs and configuration. The Dockerfile has a target of each name. */
import packageJson from "../../package.json" with { type: "json" };

const { name, version, description, license } = packageJson;

export interface Image {
  /** Its repository, without a registry. */
  readonly name: string;
  readonly description: string;
  /** Each becomes `/app/PROGRAM.mjs`. The others start `keys`, for keys in devices. */
  readonly programs: readonly string[];
}

export const mainImage: Image = {
  name,
  description,
  programs: ["operator", "validator", "gateway", "checkpoint", "archiver", "keys"],
};

/** Apart, so that the clients of Kafka, PostgreSQL and Fabric are in no pod that holds a validator's keys. */
export const extensionsImage: Image = {
  name: `${name}-extensions`,
  description: "The exporter, the Fabric chaincode and the netting agent of Validator Swarm",
  programs: ["exporter", "chaincode", "netting", "keys"],
};

export const images = [mainImage, extensionsImage] as const;

/** Name in manifests; without a registry, it is the name after loading the image. */
export const referenceOf = (image: Image) => `${image.name}:${version}`;
export const imageName = referenceOf(mainImage);

/** The first layer changes least: most releases change only the programs. */
export const layerNames = ["runtime", "programs"] as const;
export type LayerName = (typeof layerNames)[number];

export interface ImageFile {
  /** Path from the image's root, without a leading slash. */
  readonly path: string;
  readonly contents: Uint8Array;
  readonly executable: boolean;
}
export type Layers = Readonly<Record<LayerName, readonly ImageFile[]>>;

/** `config` of the OCI image specification. Pods can override user and command. */
export const configOf = (image: Image) => ({
  User: "65532:65532",
  // Some clusters assign a user without an entry in passwd, who has no other home.
  Env: ["PATH=/usr/local/bin", "HOME=/"],
  Entrypoint: ["node"],
  WorkingDir: "/",
  Labels: {
    "org.opencontainers.image.title": image.name,
    "org.opencontainers.image.description": image.description,
    "org.opencontainers.image.version": version,
    "org.opencontainers.image.licenses": license,
  },
});
