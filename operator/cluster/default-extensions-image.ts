import packageJson from "../../package.json" with { type: "json" };

/** The extensions image of this release, without a registry. */
export const defaultExtensionsImage = `${packageJson.name}-extensions:${packageJson.version}`;
