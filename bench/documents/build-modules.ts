/** Loads the devnet and the operator of a build, so that each build's pods are configured by its own operator. */
import { existsSync } from "node:fs";
import { join } from "node:path";

/** For each function: its file, and its file and name in builds before the folder `devnet`, where they differ. */
const locations = {
  openEmbeddedCluster: ["devnet/embedded-cluster.ts", "machine/world.ts", "openWorld"],
  createDevelopmentKeys: ["devnet/development-keys.ts", "machine/development-keys.ts", "developmentKeys"],
  createValidatorClients: ["operator/observe/validator-clients.ts", "operator/observe/follow.ts", "createValidators"],
  bundleInto: ["tools/image/bundle.ts", "image/bundle.ts"],
  createCertificates: ["operator/certificates/swarm-certificates.ts"],
  startOperator: ["operator/controller.ts"],
} as const;

export type BuildModules = Pick<
  typeof import("../../devnet/embedded-cluster.ts") &
    typeof import("../../devnet/development-keys.ts") &
    typeof import("../../operator/observe/validator-clients.ts") &
    typeof import("../../tools/image/bundle.ts") &
    typeof import("../../operator/certificates/swarm-certificates.ts") &
    typeof import("../../operator/controller.ts"),
  keyof typeof locations
>;

export const isEarlyBuild = (root: string): boolean => !existsSync(join(root, "devnet"));

export async function loadBuild(root: string): Promise<BuildModules> {
  const isEarly = isEarlyBuild(root);
  const entries = Object.entries(locations).map(async ([name, [file, earlyFile = file, earlyName = name]]) => [
    name,
    (await import(join(root, isEarly ? earlyFile : file)))[isEarly ? earlyName : name],
  ]);
  const build = Object.fromEntries(await Promise.all(entries));
  if (!isEarly) return build;
  return {
    ...build,
    async openEmbeddedCluster(options) {
      const opened = await build.openEmbeddedCluster(options);
      return { ...opened, cluster: opened.world };
    },
    startOperator(options) {
      const gatewayPorts = (name: string) => options.platform.gatewayPorts(name, {});
      const operator = build.startOperator({ ...options, platform: { ...options.platform, gatewayPorts } });
      return { ...operator, enqueue: operator.wake };
    },
  };
}
