/**
 * `KubeConfig` of the client library, which holds the API server's address and the user's credentials. The import skips
 * about a thousand generated classes that are not used here; a command then starts in a third of the time.
 */
import { registerHooks } from "node:module";

const hooks = registerHooks({
  resolve: (specifier, context, next) =>
    specifier === "./gen/index.js" && context.parentURL?.endsWith("/client-node/dist/config.js")
      ? next(new URL("./client-node-reexports.ts", import.meta.url).href, context)
      : next(specifier, context),
});
const { KubeConfig } = await import("@kubernetes/client-node/dist/config.js");
hooks.deregister();

type KubeConfig = InstanceType<typeof KubeConfig>;

export { KubeConfig };
