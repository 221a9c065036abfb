/** The image's configuration, for its OCI manifest and the generated Dockerfile. */
import packageJson from "../../package.json" with { type: "json" };

const { version, description, license } = packageJson;

/** Name in manifests; without a registry, it is the name after loading the image. */
export const imageName = `${packageJson.name}:${version}`;

/** Folders of the build context, one a layer. The first changes least: most releases change only the programs. */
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
export const imageConfig = {
  User: "65532:65532",
  // Some clusters assign a user without an entry in passwd, who has no other home.
  Env: ["PATH=/usr/local/bin", "HOME=/"],
  Entrypoint: ["node"],
  WorkingDir: "/",
  Labels: {
    "org.opencontainers.image.title": packageJson.name,
    "org.opencontainers.image.description": description,
    "org.opencontainers.image.version": version,
    "org.opencontainers.image.licenses": license,
  },
} as const;

export function renderDockerfile(): string {
  const { User, Env, Entrypoint, WorkingDir, Labels } = imageConfig;
  const labels = Object.entries(Labels).map(([name, value]) => `LABEL ${name}=${JSON.stringify(value)}`);
  return `# Made by \`npm run generate\` from tools/image/config.ts. Its context is dist/image, made by \`npm run image\`.
FROM scratch
${layerNames.map((name) => `COPY ${name}/ /`).join("\n")}
${Env.map((variable) => `ENV ${variable}`).join("\n")}
USER ${User}
WORKDIR ${WorkingDir}
ENTRYPOINT ${JSON.stringify(Entrypoint)}
${labels.join("\n")}
`;
}
